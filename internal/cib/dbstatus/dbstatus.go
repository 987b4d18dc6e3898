// Package dbstatus defines the transient node attribute in which an instance of ocf:gpcs:postgresql publishes its status.
// The value is a list of NAME=VALUE words and an optional note. This package interprets only the state, so that the
// controller can describe a change without importing the agent. It does no I/O.
package dbstatus

import (
	"cmp"
	"strings"
)

const (
	// AttributePrefix precedes the ID of the primitive in the name of the attribute.
	AttributePrefix = "gpcs-postgresql-"
	// NonceAttributePrefix precedes the ID of the primitive in the name of a second attribute. It has the nonce of the
	// latest record that the node knows, and outlives a stop of the instance.
	NonceAttributePrefix = "gpcs-nonce-"
	// PauseAttributePrefix precedes the ID of the primitive in the name of a third attribute. It has the PgBouncers that
	// the agent has yet to resume.
	PauseAttributePrefix = "gpcs-pgbouncer-"
	// StateField is the name of the word that holds the State.
	StateField = "state"
	// NoteSeparator precedes the note, which is the rest of the value.
	NoteSeparator = " note="
)

// State is the activity of an instance.
type State string

const (
	Primary    State = "primary"
	Promoting  State = "promoting"
	Streaming  State = "streaming"  // receives WAL from the primary
	Connecting State = "connecting" // there is a primary, but the instance does not receive WAL from it yet
	Waiting    State = "waiting"    // the database has no primary
	Rewinding  State = "rewinding"
	Copying    State = "copying"
	Restarting State = "restarting" // a standby restarts on request; a primary that does keeps the state Primary
	Stuck      State = "stuck"      // the last attempt to rejoin has failed, and will be repeated
)

// StateOf returns the state in a value of the attribute, or "" if it has none. It does not validate the other words.
func StateOf(value string) (s State) {
	value, _, _ = strings.Cut(value, NoteSeparator)
	for word := range strings.FieldsSeq(value) {
		if state, ok := strings.CutPrefix(word, StateField+"="); ok {
			s = State(state)
		}
	}
	return s
}

var phrases = map[State]string{
	Primary:    "is the primary",
	Promoting:  "is being promoted",
	Streaming:  "is streaming from the primary",
	Connecting: "is connecting to the primary",
	Waiting:    "is waiting for a primary",
	Rewinding:  "is rewinding to the primary's timeline",
	Copying:    "is copying the primary's data",
	Restarting: "is restarting",
	Stuck:      "cannot rejoin",
}

// Phrase returns the predicate of a sentence about an instance in this state.
func (s State) Phrase() string { return cmp.Or(phrases[s], "has no replication state") }
