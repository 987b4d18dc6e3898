// Package attr contains the decision logic for node attributes, as in pacemaker-attrd. It performs no I/O.
//
// Held implements dampening (see attrd_updater(8)): it delays writing an attribute until no further change has arrived
// for the dampening interval. If all nodes detect the same condition one after another, for example unreachable ping
// hosts, the scheduler then sees all new values at once. It does not move resources to a node whose value is about to
// drop too. Delayed changes exist only in the DC's memory, and applied values are in the CIB.
//
// Private holds the attributes that are not in the CIB.
package attr

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/txn"
)

// Held holds the dampened changes whose delay has not expired. The zero value is ready for use.
type Held struct {
	waiting map[string]*group // by attribute name
}

// group holds the pending changes of one attribute on all nodes. They are applied together when the delay expires.
type group struct {
	due     time.Time
	changes map[string]txn.Request // by node id
}

// Add records a change, which must have Dampen set. present is the attribute's value in the CIB, or nil if it is not
// set. A change to the current or already pending value does not extend the delay. A change without a delay only
// discards the pending change for the same attribute and node, and the caller applies it.
func (h *Held) Add(now time.Time, r txn.Request, present *string) {
	d := r.Dampen
	g := h.waiting[d.Attribute]
	if d.Milliseconds <= 0 {
		if g != nil {
			delete(g.changes, d.Node)
		}
		return
	}
	if g != nil {
		if held, ok := g.changes[d.Node]; ok {
			if equalValues(held.Dampen.Value, d.Value) {
				return
			}
			present = held.Dampen.Value
		}
	}
	if equalValues(present, d.Value) {
		return
	}
	if g == nil {
		g = &group{changes: map[string]txn.Request{}}
		if h.waiting == nil {
			h.waiting = map[string]*group{}
		}
		h.waiting[d.Attribute] = g
	}
	g.changes[d.Node] = r
	g.due = now.Add(time.Duration(d.Milliseconds) * time.Millisecond)
}

func equalValues(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

// Due removes and returns the changes whose delay has expired. It merges the changes of one attribute into one request,
// except that requests subject to ACLs stay separate. It drops changes for node IDs for which member returns false.
func (h *Held) Due(now time.Time, member func(node string) bool) []txn.Request {
	var due []txn.Request
	for name, g := range h.waiting {
		if g.due.After(now) {
			continue
		}
		delete(h.waiting, name)
		due = append(due, g.requests(member)...)
	}
	slices.SortFunc(due, func(a, b txn.Request) int { return strings.Compare(a.ID, b.ID) })
	return due
}

func (g *group) requests(member func(string) bool) []txn.Request {
	var merged *txn.Request
	var all []txn.Request
	for node, r := range g.changes {
		if !member(node) {
			continue
		}
		r.Dampen = nil
		switch {
		case r.As != nil:
			all = append(all, r)
		case merged == nil:
			merged = &r
		default:
			merged.Ops = append(slices.Clip(merged.Ops), r.Ops...)
		}
	}
	if merged != nil {
		all = append(all, *merged)
	}
	return all
}

// Next returns the time at which the next change is due. ok is false if no change is pending.
func (h *Held) Next() (at time.Time, ok bool) {
	for _, g := range h.waiting {
		if !ok || g.due.Before(at) {
			at, ok = g.due, true
		}
	}
	return at, ok
}
