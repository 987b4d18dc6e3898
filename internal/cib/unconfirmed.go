package cib

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib/value"
)

// UnconfirmedTag is the tag of the status element that records unconfirmed changes.
const UnconfirmedTag = "unconfirmed"

// Unconfirmed records configuration changes that the cluster rolls back unless a user confirms them in time. The record
// is created and removed together with an epoch increment, so that the members save it to disk like the changes
// themselves.
type Unconfirmed struct {
	Changes []string      // history IDs, such as "c42"
	Within  time.Duration // time allowed for the confirmation
	Until   time.Time     // deadline, by the clock of the node that received the command
	Command string        // command that made the changes, with secrets masked
	// Failed is the reason why the rollback failed. It is empty if no rollback has been attempted.
	Failed string
}

// Unconfirmed returns the record of unconfirmed changes, or nil if there is none. d may be nil.
func (d *Document) Unconfirmed() *Unconfirmed {
	if d == nil {
		return nil
	}
	status := d.Find("status")
	if status == nil {
		return nil
	}
	e := status.SelectElement(UnconfirmedTag)
	if e == nil {
		return nil
	}
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(e.SelectAttrValue(name, "0"), 10, 64)
		return n
	}
	return &Unconfirmed{Changes: strings.Fields(e.SelectAttrValue("changes", "")), Within: value.Seconds(number("within")),
		Until: time.Unix(number("until"), 0), Command: e.SelectAttrValue("command", ""), Failed: e.SelectAttrValue("failed", "")}
}

// SetUnconfirmed replaces the record of unconfirmed changes. A nil u removes it.
func (d *Document) SetUnconfirmed(u *Unconfirmed) {
	status := d.Section("status")
	for _, old := range status.SelectElements(UnconfirmedTag) {
		status.RemoveChild(old)
	}
	if u != nil {
		status.AddChild(u.element())
	}
}

// guardUnconfirmed resets d's record of unconfirmed changes to the record in old, unless r is allowed to replace it.
//
// The cluster rolls back the listed changes as hacluster. A request may therefore add only its own change to the list
// of pending changes. The check also discards a stale record in a restored CIB.
func (d *Document) guardUnconfirmed(old *Document, r Request) {
	u, previous := d.Unconfirmed(), old.Unconfirmed()
	if u == nil {
		return
	}
	if previous != nil && slices.Equal(u.Changes, previous.Changes) {
		if r.As != nil && !slices.Equal(u.attributes(), previous.attributes()) { // only the cluster may modify an existing record
			d.SetUnconfirmed(previous)
		}
		return
	}
	own := []string{fmt.Sprintf("c%d", old.Version().Epoch+1)}
	extends := previous != nil && previous.Failed == "" && slices.Equal(u.Changes, slices.Concat(previous.Changes, own))
	if config, _ := changedSections(old, d); !config || !extends && !slices.Equal(u.Changes, own) {
		d.SetUnconfirmed(previous)
	}
}

// String describes the changes for messages, for example "Change 42 (pcs node standby node1)".
func (u *Unconfirmed) String() string {
	word := "Change "
	if len(u.Changes) > 1 {
		word = "Changes "
	}
	return word + u.Numbers(", ") + " (" + u.Command + ")"
}

// Numbers returns the change numbers as users type them, without the "c" prefix and joined by sep.
func (u *Unconfirmed) Numbers(sep string) string {
	return strings.ReplaceAll(strings.Join(u.Changes, sep), "c", "")
}

// attributes returns the names and values of the record's XML attributes.
func (u *Unconfirmed) attributes() [][2]string {
	return [][2]string{{"changes", strings.Join(u.Changes, " ")}, {"within", strconv.FormatInt(int64(u.Within/time.Second), 10)},
		{"until", strconv.FormatInt(u.Until.Unix(), 10)}, {"command", u.Command}, {"failed", u.Failed}}
}

func (u *Unconfirmed) element() *Element {
	e := NewElement(UnconfirmedTag, "id", UnconfirmedTag)
	for _, a := range u.attributes() {
		if a[1] != "" {
			e.CreateAttr(a[0], a[1])
		}
	}
	return e
}

// newEpoch increments the epoch, which causes a status change to be saved to disk.
var newEpoch = Op{Kind: Modify, XML: `<cib epoch="epoch++"/>`}

// ClearUnconfirmedOps returns the operations that remove the record of unconfirmed changes.
func ClearUnconfirmedOps() []Op {
	return []Op{{Kind: Delete, Path: "/cib/status/" + UnconfirmedTag}, newEpoch}
}

// RollbackFailedOps returns the operations that record why the changes could not be rolled back.
func (u Unconfirmed) RollbackFailedOps(reason string) []Op {
	u.Failed = reason
	return []Op{{Kind: Modify, Path: "/cib/status", XML: string(Print(u.element()))}, newEpoch}
}
