// Package snapshot remembers the parts of the status that a node cannot derive from its operation record or from probes. The
// DC erases a node's transient attributes when it loses that node, and the whole status is lost if gpcsd restarts on all nodes.
// The status of a live peer always takes precedence.
//
// A snapshot holds:
//
//   - This node's transient attributes, on which its agents rely.
//   - The tickets and the unfinished notifications. The booth daemon and the announced agents keep running during a restart.
//   - The transient attributes of remote and guest nodes, and the resources that may be active there.
package snapshot

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// Snapshot is one node's snapshot. Create one with Parse. It is not safe for concurrent use.
type Snapshot struct {
	// own, tickets and notifications are elements of a CIB, or nil.
	own, tickets, notifications *cib.Element
	remotes                     map[string]*remote // by node name
}

// Parse returns the snapshot whose method XML has returned saved. It ignores unknown elements.
func Parse(saved *cib.Element) *Snapshot {
	s := &Snapshot{own: cib.TransientSets(saved), tickets: saved.SelectElement("tickets"),
		notifications: saved.SelectElement(notification.Tag), remotes: map[string]*remote{}}
	for _, state := range saved.SelectElements("node_state") {
		s.remotes[cib.ID(state)] = parseRemote(state)
	}
	return s
}

// XML returns the snapshot for the next daemon.
func (s *Snapshot) XML() *cib.Element {
	saved := cib.NewElement("snapshot")
	for _, e := range []*cib.Element{s.own, s.tickets, s.notifications} {
		if e != nil {
			saved.AddChild(e.Copy())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.remotes)) {
		if r := s.remotes[name]; r.sets != nil || len(r.marks) > 0 {
			saved.AddChild(r.element(name))
		}
	}
	return saved
}

// Status returns the elements with which a new daemon's status section begins, at the Unix time now.
func (s *Snapshot) Status(now int64) (elements []*cib.Element) {
	if s.tickets != nil {
		elements = append(elements, cib.ExpireTickets(s.tickets, now))
	}
	if s.notifications != nil {
		elements = append(elements, s.notifications)
	}
	return elements
}

// HasJoined reports whether a CIB shows that a node has submitted its operation record in the given membership. A CIB with a
// different membership ID is outdated, or comes from a DC that had lost the node.
func HasJoined(doc *cib.Document, nodeID, membershipID string) bool {
	state := cib.NodeState(doc, nodeID)
	return state != nil && cib.ControllerOnline(state) && cib.Incarnation(state) == membershipID && !ophistory.RecordAwaited(state)
}

// Update processes the newest CIB, and reports whether the result of XML may have changed. The other parameters describe
// this node.
func (s *Snapshot) Update(doc *cib.Document, nodeID, membershipID string) (isChanged bool) {
	own, tickets, notifications := s.own, cib.Tickets(doc), notification.Section(doc)
	if HasJoined(doc, nodeID, membershipID) {
		own = cib.TransientSets(cib.NodeState(doc, nodeID))
	}
	isChanged = own != s.own || tickets != s.tickets || notifications != s.notifications
	s.own, s.tickets, s.notifications = own, tickets, notifications
	return s.updateRemotes(doc) || isChanged
}

// HadAccess reports whether this node's attributes show that it has been unfenced.
func (s *Snapshot) HadAccess() bool {
	return slices.ContainsFunc(cib.OwnPairs(s.own, cib.InstanceAttributes), func(pair *cib.Element) bool {
		return cib.Name(pair) == ophistory.UnfencedAttribute || cib.Name(pair) == ophistory.KeptResourcesAttribute
	})
}

// JoinChanges returns the operations that restore the status when this node joins, at the Unix time now. They must follow the
// operation record in the same request, so that the scheduler never sees a promoted instance without its score. runID is as in
// ophistory.RunAttribute.
func (s *Snapshot) JoinChanges(doc *cib.Document, nodeID, runID string, now int64) []cib.Op {
	state := cib.NodeState(doc, nodeID)
	if state == nil || !ophistory.RecordAwaited(state) {
		return nil
	}
	ops := s.markChanges(doc, now)
	switch ophistory.RunOf(state) {
	case runID:
		return ops
	case "":
		return append(ops, restoreAttributes(s.own, cib.TransientSets(state), nodeID)...)
	}
	return append(ops, restoreAttributes(s.own, nil, nodeID)...) // the record deletes the attributes of another run
}

// restoreAttributes returns the operations that set the attributes which are in saved, but not in present. Both may be nil.
func restoreAttributes(saved, present *cib.Element, node string) []cib.Op {
	if saved == nil {
		return nil
	}
	isPresent := map[string]bool{"shutdown": true} // a shutdown request is never restored
	for _, pair := range cib.OwnPairs(present, cib.InstanceAttributes) {
		isPresent[cib.Name(pair)] = true
	}
	restored := cib.NewElement("transient_attributes", "id", node)
	for _, set := range saved.SelectElements("instance_attributes") {
		kept := cib.NewElement("instance_attributes", "id", cib.ID(set))
		for _, pair := range cib.Pairs(set) {
			// A saved verdict may be outdated, and a running check publishes its verdict again by itself.
			name := cib.Name(pair)
			if !isPresent[name] && !ophistory.IsInternalAttribute(name) && !strings.HasPrefix(name, option.CheckAttributePrefix) {
				kept.AddChild(pair.Copy())
			}
		}
		if len(kept.Child) > 0 {
			restored.AddChild(kept)
		}
	}
	if len(restored.Child) == 0 {
		return nil
	}
	state := cib.NewElement("node_state", "id", node)
	state.AddChild(restored)
	return []cib.Op{cib.ModifyStatus(state)}
}
