// Package unconfirmed stores, in the status section of the CIB, the changes that are rolled back unless a user confirms
// them in time.
package unconfirmed

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

// Tag is the tag of the status element that records unconfirmed changes.
const Tag = "unconfirmed"

// Record lists configuration changes that the cluster rolls back unless a user confirms them in time. The record
// is created and removed together with an epoch increment, so that the members save it to disk like the changes
// themselves.
type Record struct {
	Changes []string      // history IDs, such as "c42"
	Within  time.Duration // time allowed for the confirmation
	Until   time.Time     // deadline, by the clock of the node that received the command
	Command string        // command that made the changes, with secrets masked
	// Failed is the reason why the rollback failed. It is empty if no rollback has been attempted.
	Failed string
}

// ErrNotInHistory means that a change cannot be rolled back until another node has supplied its history.
var ErrNotInHistory = errors.New("the DC's history lacks it")

// Read returns the record of unconfirmed changes, or nil if there is none. d may be nil.
func Read(d *cib.Document) *Record {
	if d == nil {
		return nil
	}
	status := d.Find("status")
	if status == nil {
		return nil
	}
	e := status.SelectElement(Tag)
	if e == nil {
		return nil
	}
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(e.SelectAttrValue(name, "0"), 10, 64)
		return n
	}
	return &Record{Changes: strings.Fields(e.SelectAttrValue("changes", "")), Within: value.Seconds(number("within")),
		Until: time.Unix(number("until"), 0), Command: e.SelectAttrValue("command", ""), Failed: e.SelectAttrValue("failed", "")}
}

// Write replaces the record of unconfirmed changes. A nil u removes it.
func Write(d *cib.Document, u *Record) {
	status := d.Section("status")
	for _, old := range status.SelectElements(Tag) {
		status.RemoveChild(old)
	}
	if u != nil {
		status.AddChild(u.element())
	}
}

// Guard resets the record in d to the record in old, unless the request that derived d is allowed to replace it.
// restricted is true if ACLs apply to the request.
//
// The cluster rolls back the listed changes as hacluster. A request may therefore add only its own change to the list
// of pending changes. The check also discards a stale record in a restored CIB.
func Guard(d, old *cib.Document, restricted bool) {
	u, previous := Read(d), Read(old)
	if u == nil {
		return
	}
	if previous != nil && slices.Equal(u.Changes, previous.Changes) {
		if restricted && !slices.Equal(u.attributes(), previous.attributes()) { // only the cluster may modify an existing record
			Write(d, previous)
		}
		return
	}
	own := []string{fmt.Sprintf("c%d", old.Version().Epoch+1)}
	extends := previous != nil && previous.Failed == "" && slices.Equal(u.Changes, slices.Concat(previous.Changes, own))
	if !cib.ConfigurationChanged(old, d) || !extends && !slices.Equal(u.Changes, own) {
		Write(d, previous)
	}
}

// String describes the changes for messages, for example "Change 42 (pcs node standby node1)".
func (u *Record) String() string {
	word := "Change "
	if len(u.Changes) > 1 {
		word = "Changes "
	}
	return word + u.Numbers(", ") + " (" + u.Command + ")"
}

// Numbers returns the change numbers as users type them, without the "c" prefix and joined by sep.
func (u *Record) Numbers(sep string) string {
	return strings.ReplaceAll(strings.Join(u.Changes, sep), "c", "")
}

// attributes returns the names and values of the record's XML attributes.
func (u *Record) attributes() [][2]string {
	return [][2]string{{"changes", strings.Join(u.Changes, " ")}, {"within", strconv.FormatInt(int64(u.Within/time.Second), 10)},
		{"until", strconv.FormatInt(u.Until.Unix(), 10)}, {"command", u.Command}, {"failed", u.Failed}}
}

func (u *Record) element() *cib.Element {
	e := cib.NewElement(Tag, "id", Tag)
	for _, a := range u.attributes() {
		if a[1] != "" {
			e.CreateAttr(a[0], a[1])
		}
	}
	return e
}

// ClearOps returns the operations that remove the record of unconfirmed changes.
func ClearOps() []cib.Op {
	return []cib.Op{{Kind: cib.Delete, Path: "/cib/status/" + Tag}, cib.NewEpoch()}
}

// RollbackFailedOps returns the operations that record why the changes could not be rolled back.
func (u Record) RollbackFailedOps(reason string) []cib.Op {
	u.Failed = reason
	return []cib.Op{{Kind: cib.Modify, Path: "/cib/status", XML: string(cib.Print(u.element()))}, cib.NewEpoch()}
}
