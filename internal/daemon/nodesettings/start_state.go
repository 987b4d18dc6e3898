package nodesettings

import (
	"slices"
	"sync/atomic"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/internal/cluster"
)

// StandbyChange returns the CIB operation that puts a node in the start state "standby" or "online", or nil if the node
// is already in that state.
func StandbyChange(doc *cib.Document, node ophistory.Node, state string) []cib.Op {
	place := crmtools.AttributePlace{Scope: "nodes", NodeID: node.ID, NodeName: node.Name}
	old, standby := place.Find(doc, "standby"), state == "standby"
	if state == "" || standby == (old != nil && value.True(cib.PairValue(old))) {
		return nil
	}
	return []cib.Op{place.Put(doc, "standby", "", map[bool]string{false: "off", true: "on"}[standby])}
}

// Cluster is the part of cluster.Cluster that a StartState uses.
type Cluster interface {
	Document() *cib.Document
	CachedState() cluster.State
}

// Executor is the part of executor.Executor that a StartState uses.
type Executor interface {
	Joined() bool
}

// StartStateOptions configures a StartState.
type StartStateOptions struct {
	Node  ophistory.Node
	State string // Settings.StartState
	// Resumed is true if the daemon has taken over running cluster services. The start state is then not applied.
	Resumed  bool
	Cluster  Cluster
	Executor Executor
}

// StartState applies this node's start state during one run of cluster services. It is safe for concurrent use.
type StartState struct {
	opts StartStateOptions
	// pending is true while a join must apply the start state. NewStartState sets it, and Settle clears it.
	pending atomic.Bool
}

// NewStartState returns the StartState for one run of cluster services.
func NewStartState(opts StartStateOptions) *StartState {
	s := &StartState{opts: opts}
	s.pending.Store(!opts.Resumed && opts.State != "")
	return s
}

// Pending reports whether the next join applies the start state.
func (s *StartState) Pending() bool { return s.pending.Load() }

// Changes returns the CIB operation that applies this node's configured start state, if batch contains the operation
// record that the node submits when it joins. The DC waits for that record, so it starts no resource here before the
// start state is in the CIB.
func (s *StartState) Changes(doc *cib.Document, batch []ophistory.Result) []cib.Op {
	for _, r := range batch {
		if r.Record != nil && !r.Record.Update && s.Pending() {
			return StandbyChange(doc, s.opts.Node, s.opts.State)
		}
	}
	return nil
}

// Settle stops applying the start state once it is in the CIB of a partition with a majority or with all nodes. Until
// then, the state must be reapplied at every join, because the other nodes' CIB may overwrite the change. In any other
// partition with quorum, Settle stops applying the state once an administrator has changed it.
func (s *StartState) Settle() {
	if !s.Pending() || !s.opts.Executor.Joined() {
		return
	}
	view, doc := s.opts.Cluster.CachedState(), s.opts.Cluster.Document()
	own := cib.NodeState(doc, s.opts.Node.ID)
	if !cib.HasQuorum(doc) || own == nil || !cib.ControllerOnline(own) || ophistory.RecordAwaited(own) {
		return // doc may be another partition's CIB, which this node has not joined yet
	}
	complete := !slices.ContainsFunc(view.Members, func(m cluster.Member) bool { return !m.Online })
	if view.Quorum.Majority || complete || StandbyChange(doc, s.opts.Node, s.opts.State) != nil {
		s.pending.Store(false)
	}
}
