package attr

import (
	"cmp"
	"maps"
	"time"

	"gpcs/internal/cib/txn"
)

// writeGrace is how long after its delay a change may take to reach a node's copy of the CIB.
const writeGrace = 5 * time.Second

// Pending tracks on every node the changes that the DC holds back; see Held. A query returns them, as in
// pacemaker-attrd. The zero value is ready for use.
type Pending struct {
	changes map[pendingKey]*pendingChange
}

type pendingKey struct{ node, name string }

// pendingChange is pending until the CIB no longer has the value before. If that has not happened by expiresAt, the
// change was lost with the DC.
type pendingChange struct {
	value, before *string
	expiresAt     time.Time
}

// Add records a change with or without a delay, and reports whether that altered the pending changes. present is the
// attribute's value in the CIB, or nil if it is not set.
func (p *Pending) Add(now time.Time, d txn.Dampen, present *string) bool {
	maps.DeleteFunc(p.changes, func(_ pendingKey, c *pendingChange) bool { return !now.Before(c.expiresAt) })
	key := pendingKey{d.Node, d.Attribute}
	old := p.changes[key]
	switch {
	case d.Milliseconds <= 0 || equalValues(d.Value, present):
		delete(p.changes, key)
		return old != nil
	case old != nil && equalValues(old.value, d.Value) && equalValues(old.before, present):
		return false
	case p.changes == nil:
		p.changes = map[pendingKey]*pendingChange{}
	}
	p.changes[key] = &pendingChange{value: d.Value, before: present}
	for other, c := range p.changes {
		if other.name == d.Attribute { // the DC restarts the delay for all nodes
			c.expiresAt = now.Add(time.Duration(d.Milliseconds)*time.Millisecond + writeGrace)
		}
	}
	return true
}

// PendingPrefix is the name prefix of the private attribute that holds another attribute's value during its delay.
const PendingPrefix = "#pending-"

// AddTo adds the changes that are still pending to the private attributes of the nodes. It replaces the inner maps
// instead of modifying them. A deleted attribute has the empty value. present returns a value in the CIB.
func (p *Pending) AddTo(byNode map[string]map[string]string, now time.Time, present func(node, name string) *string) {
	for key, c := range p.changes {
		if now.Before(c.expiresAt) && equalValues(c.before, present(key.node, key.name)) {
			byNode[key.node] = withValue(byNode[key.node], PendingPrefix+key.name, cmp.Or(c.value, new(string)))
		}
	}
}
