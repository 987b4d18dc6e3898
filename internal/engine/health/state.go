package health

import (
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
)

// Drain announces that a resource is about to stop on a node, or to be demoted there if PromotedOnly is true.
type Drain struct {
	Resource     string `json:"resource"`
	PromotedOnly bool   `json:"promoted_only,omitempty"`
}

// DrainOrder is the DC's list of all drains on one node. It replaces the previous order. It expires with its view,
// so that a lost DC leaves nothing behind.
type DrainOrder struct {
	View   uint64  `json:"view"`
	Drains []Drain `json:"drains"`
}

// Membership is a node's standing in the cluster at the moment of a request.
type Membership struct {
	View uint64 // number of the installed view
	// Term numbers the node's leases, starting at 1. It increases whenever the node loses its lease.
	Term       int
	HoldsLease bool
	// NeedsLease is true if the node must give up its managed resources when it is partitioned.
	NeedsLease bool
}

// State holds the roles of the primitives that one node runs. The zero value is ready to use. It is not safe for
// concurrent use.
type State struct {
	// parts holds the primitives that are active or have an operation in flight, by their ID in the operation history.
	parts map[Part]map[string]primitiveState
	// confirmedTerms holds, by primitive, the latest term in which the cluster has completed its recovery. Until then,
	// another node may have taken over a primitive that this node activated in an earlier term.
	confirmedTerms map[string]int
	// resumedTerm is the term of a lease that has outlasted a restart of the daemon, or 0. It confirms all primitives.
	resumedTerm int
	order       DrainOrder
}

type primitiveState struct {
	// role is RoleStarted during a promotion or demotion. An active primitive that is not promoted has RoleUnpromoted,
	// even if it is not promotable.
	role model.Role
	// awaited is the transition key of the latest operation that changes the role. Begin sets it, and the operation's
	// result clears it. The results of earlier operations are ignored meanwhile.
	awaited string
	term    int // the term of the latest start or promotion, or 0 if this daemon did not run one
	// leaving is the role that the stop or demotion in flight ends. It is cleared together with awaited.
	leaving model.Role
}

// Restore loads the operation record that an earlier daemon saved.
func (s *State) Restore(record []lrm.Entry) {
	for _, e := range record {
		if e.Last == nil || e.InFlight != nil && lrm.ChangesState(e.InFlight.Op.Operation) {
			continue
		}
		s.Finish(*e.Last)
		if e.Failure != nil {
			s.Finish(*e.Failure)
		}
	}
}

// Begin records an operation. Call it before the operation is queued.
func (s *State) Begin(op ophistory.Op, term int) {
	p := s.get(op)
	switch op.Operation {
	case ophistory.Start, ophistory.MigrateFrom:
		p.role, p.leaving, p.term = model.RoleStopped, model.RoleStopped, term
	case ophistory.Stop, ophistory.MigrateTo:
		p.role, p.leaving = model.RoleStopped, p.role
	case ophistory.Promote:
		p.role, p.leaving, p.term = min(p.role, model.RoleStarted), model.RoleStopped, term
	case ophistory.Demote:
		p.role, p.leaving = min(p.role, model.RoleStarted), p.role
	default:
		return
	}
	p.awaited = op.TransitionKey
	s.set(op, p)
}

// Finish records a result that the node reports to the cluster.
func (s *State) Finish(r ophistory.Result) {
	p := s.get(r.Op)
	switch {
	case r.Record != nil, r.Status == cib.ExecPending, r.Op.Operation == ophistory.Notify,
		r.Op.Operation == ophistory.Cancel:
		return
	case p.awaited != "" && p.awaited != r.Op.TransitionKey:
		return
	case r.Status != cib.ExecCancelled:
		p.role = roleAfter(r, p.role)
	}
	p.awaited, p.leaving = "", model.RoleStopped
	s.set(r.Op, p)
}

// roleAfter returns the role of a primitive after an operation. A primitive that has failed counts as stopped.
func roleAfter(r ophistory.Result, before model.Role) model.Role {
	switch r.RC { // a degraded resource still provides its service
	case ophistory.RCDegraded:
		r.RC = ophistory.RCOK
	case ophistory.RCDegradedProm:
		r.RC = ophistory.RCPromoted
	}
	isActive := r.Status == cib.ExecDone && (r.RC == ophistory.RCOK || r.RC == ophistory.RCPromoted)
	if !isActive || r.Failed() && !r.Op.Probe() {
		return model.RoleStopped
	}
	switch r.Op.Operation {
	case ophistory.Stop, ophistory.MigrateTo, ophistory.Delete:
		return model.RoleStopped
	case ophistory.Promote:
		return model.RolePromoted
	case ophistory.Start, ophistory.MigrateFrom, ophistory.Demote, ophistory.Monitor:
		if r.RC == ophistory.RCPromoted {
			return model.RolePromoted
		}
		return model.RoleUnpromoted
	}
	return max(before, model.RoleStarted) // for example, a reload
}

// PartOf returns the part on which an operation acts.
func PartOf(op ophistory.Op) Part { return Part{Guest: op.Node, Primitive: model.BaseName(op.Rsc.ID)} }

func (s *State) get(op ophistory.Op) primitiveState { return s.parts[PartOf(op)][op.Rsc.ID] }

func (s *State) set(op ophistory.Op, p primitiveState) {
	part := PartOf(op)
	if p.role < model.RoleStarted && op.Rsc.RemoteConnection() { // the guest's state is unknown without a connection
		maps.DeleteFunc(s.parts, func(other Part, _ map[string]primitiveState) bool { return other.Guest == op.Rsc.ID })
	}
	if p.role < model.RoleStarted && p.awaited == "" {
		if delete(s.parts[part], op.Rsc.ID); len(s.parts[part]) == 0 {
			delete(s.parts, part)
		}
		return
	}
	if s.parts == nil {
		s.parts = map[Part]map[string]primitiveState{}
	}
	if s.parts[part] == nil {
		s.parts[part] = map[string]primitiveState{}
	}
	s.parts[part][op.Rsc.ID] = p
}

// Resume records that the lease of a term has outlasted a restart of the daemon, so that no other node has taken over.
func (s *State) Resume(term int) { s.resumedTerm = term }

// Confirm records that the cluster had no work left for some primitives during a term. It has therefore stopped or
// demoted each of their instances on this node that another node had replaced.
func (s *State) Confirm(term int, primitives []string) {
	if s.confirmedTerms == nil {
		s.confirmedTerms = map[string]int{}
	}
	for _, id := range primitives {
		s.confirmedTerms[id] = term
	}
}

// Confirmed reports whether Confirm or Resume has covered a primitive in the given term.
func (s *State) Confirmed(term int, primitive string) bool {
	return s.resumedTerm == term || s.confirmedTerms[primitive] == term
}

// SetDrains applies an order from the DC, unless it has an order from a later view.
func (s *State) SetDrains(order DrainOrder) {
	if order.View >= s.order.View {
		s.order = order
	}
}

// Drains returns the drains that apply in a view.
func (s *State) Drains(view uint64) []Drain {
	if s.order.View < view {
		return nil
	}
	return s.order.Drains
}

// Verdict is the response to a load balancer.
type Verdict int

const (
	// Down means that the node does not provide the service.
	Down Verdict = iota
	// Draining means that the node takes no new connections, but that the open ones may finish. It lasts from the DC's
	// order until the planned stop or demotion has ended, unless the resource or the node fails meanwhile.
	Draining
	// Up means that a load balancer may send requests to the node.
	Up
)

// Check returns the verdict for a resource on this node. role is as in Probe.
func (s *State) Check(e Endpoint, role model.Role, m Membership) Verdict {
	needsLease := m.NeedsLease && e.Managed
	if needsLease && !m.HoldsLease || role != model.RoleStarted && !e.Promotable {
		return Down
	}
	isDraining := s.isDraining(e, role, m)
	allHave := func(parts []Part, role model.Role) bool {
		matches := func(has model.Role) bool { return has == role || role == model.RoleStarted && has > role }
		return !slices.ContainsFunc(parts, func(part Part) bool {
			for _, p := range s.parts[part] {
				isCurrent := !needsLease || p.term == m.Term || s.Confirmed(m.Term, part.Primitive)
				if isCurrent && (matches(p.role) || isDraining && matches(p.leaving)) {
					return false
				}
			}
			return true
		})
	}
	switch {
	case !slices.ContainsFunc(e.Instances, func(i Instance) bool {
		return len(i.Service) > 0 && allHave(i.Service, role) && allHave(i.Support, model.RoleStarted)
	}):
		return Down
	case isDraining:
		return Draining
	}
	return Up
}

func (s *State) isDraining(e Endpoint, role model.Role, m Membership) bool {
	return s.order.View >= m.View && slices.ContainsFunc(s.order.Drains, func(d Drain) bool {
		return d.Resource == e.Resource && (!d.PromotedOnly || role == model.RolePromoted)
	})
}
