package cib

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// UnconfirmedTag is the element of the status section that holds an Unconfirmed.
const UnconfirmedTag = "unconfirmed"

// Unconfirmed are changes of the configuration that the cluster takes back unless a person
// confirms them in time. It comes and goes with a new epoch, so that it is on the disks of
// the members as the changes are.
type Unconfirmed struct {
	Changes []string      // their ids in the history, c42
	Within  time.Duration // that the person has
	Until   time.Time     // by the clock of the node that was asked
	Command string        // that made them, without secrets
	// Failed says why they could not be taken back; "" = that was not tried.
	Failed string
}

// Unconfirmed returns what has to be confirmed, nil if nothing has.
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
	return &Unconfirmed{Changes: strings.Fields(e.SelectAttrValue("changes", "")), Within: time.Duration(number("within")) * time.Second,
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

// guardUnconfirmed restores old's record of unconfirmed changes unless r may replace it.
//
// The cluster rolls the listed changes back as hacluster, so a request can list only the change that it makes itself,
// in addition to those that are still pending. This also discards a stale record in a restored CIB.
func (d *Document) guardUnconfirmed(old *Document, r Request) {
	u, was := d.Unconfirmed(), old.Unconfirmed()
	if u == nil {
		return
	}
	if was != nil && slices.Equal(u.Changes, was.Changes) {
		if r.As != nil && !slices.Equal(u.attributes(), was.attributes()) { // only the cluster updates a record
			d.SetUnconfirmed(was)
		}
		return
	}
	own := []string{fmt.Sprintf("c%d", old.Version().Epoch+1)}
	extends := was != nil && was.Failed == "" && slices.Equal(u.Changes, slices.Concat(was.Changes, own))
	if config, _ := changed(old, d); !config || !extends && !slices.Equal(u.Changes, own) {
		d.SetUnconfirmed(was)
	}
}

// String is how texts call them: "Change 42 (pcs node standby node1)".
func (u *Unconfirmed) String() string {
	word := "Change "
	if len(u.Changes) > 1 {
		word = "Changes "
	}
	return word + u.Numbers(", ") + " (" + u.Command + ")"
}

// Numbers are the changes as people type them.
func (u *Unconfirmed) Numbers(between string) string {
	return strings.ReplaceAll(strings.Join(u.Changes, between), "c", "")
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

// newEpoch has a change of the status kept on disk.
var newEpoch = Op{Kind: Modify, XML: `<cib epoch="epoch++"/>`}

// Settled are the operations after which nothing has to be confirmed.
func Settled() []Op {
	return []Op{{Kind: Delete, Path: "/cib/status/" + UnconfirmedTag}, newEpoch}
}

// Stays are the operations that note why the changes could not be taken back.
func (u Unconfirmed) Stays(why string) []Op {
	u.Failed = why
	return []Op{{Kind: Modify, Path: "/cib/status", XML: string(Print(u.element()))}, newEpoch}
}
