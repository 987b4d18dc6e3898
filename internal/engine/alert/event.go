package alert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// Kind is the type of an event. Agents receive it as CRM_alert_kind.
type Kind string

// The kinds of events.
const (
	Node      Kind = "node"
	Fencing   Kind = "fencing"
	Resource  Kind = "resource"
	Attribute Kind = "attribute"
)

// Var is an environment variable for an agent. Name does not include the CRM_alert_ prefix.
type Var struct{ Name, Value string }

// Event is a cluster event that can be reported to alert agents.
type Event struct {
	ID   string // ID of the fencing record; set only for fencing events
	Kind Kind
	Vars []Var
	// Attribute is the name of the node attribute that changed.
	Attribute string
	// Cause, if not nil, returns a description of what led to the event. It may block briefly.
	Cause func() string
}

// NodeChanged returns the event for a node that has joined or was lost.
func NodeChanged(name, id string, member bool) Event {
	state := "lost"
	if member {
		state = "member"
	}
	return Event{Kind: Node, Vars: []Var{{"node", name}, {"nodeid", id}, {"desc", state}}}
}

// remoteID is the node ID reported for remote and guest nodes, which are identified only by name.
const remoteID = "0"

// Remotes detects remote and guest nodes that have connected or were lost since the previous CIB.
type Remotes struct {
	joined map[string]bool
	states []*cib.Element // the node_state elements from which the joined field was computed
	// inherited lists the nodes that were connected for the previous daemon, until a CIB says whether they still are.
	inherited []string
}

// ResumeRemotes continues from a saved result of Remotes.Online.
func ResumeRemotes(online []string) Remotes { return Remotes{inherited: online} }

// Online returns the sorted names of the connected nodes.
func (r *Remotes) Online() []string {
	online := slices.Clone(r.inherited)
	for name, isJoined := range r.joined {
		if isJoined {
			online = append(online, name)
		}
	}
	slices.Sort(online)
	return online
}

// Changed returns the events that have occurred since the previous call. The first call returns none.
func (r *Remotes) Changed(doc *cib.Document) []Event {
	before := r.states
	if r.states = cib.NodeStates(doc); r.joined != nil && len(r.inherited) == 0 && slices.EqualFunc(before, r.states, sameRemoteState) {
		return nil
	}
	now := make(map[string]bool, len(r.joined))
	var events []Event
	for _, e := range r.states {
		if !cib.IsRemoteState(e) {
			continue
		}
		name := cib.NodeName(e)
		now[name] = cib.RecordedUp(e)
		wasJoined := r.joined[name]
		if i := slices.Index(r.inherited, name); i >= 0 && (now[name] || cib.RecordedDown(e)) {
			r.inherited, wasJoined = slices.Delete(r.inherited, i, i+1), true
		}
		if (r.joined != nil || wasJoined) && now[name] != wasJoined {
			events = append(events, NodeChanged(name, remoteID, now[name]))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.joined)) {
		if _, hasState := now[name]; r.joined[name] && !hasState { // the node was disconnected before its probes
			events = append(events, NodeChanged(name, remoteID, false))
		}
	}
	r.inherited = slices.DeleteFunc(r.inherited, func(name string) bool {
		isLost := isStoppedEverywhere(doc, name) || !remotenode.Configured(doc)(name)
		if isLost {
			events = append(events, NodeChanged(name, remoteID, false))
		}
		return isLost
	})
	r.joined = now
	return events
}

// isStoppedEverywhere reports whether all members have found that a connection is closed. If it was closed while no DC ran, its
// node has no recorded state.
func isStoppedEverywhere(doc *cib.Document, connection string) (isStopped bool) {
	for _, e := range cib.NodeStates(doc) {
		if cib.IsRemoteState(e) || !cib.RecordedUp(e) {
			continue
		}
		if history := cib.History(doc, cib.ID(e), connection); history == nil || !cib.Stopped(history) {
			return false
		}
		isStopped = true
	}
	return isStopped
}

// sameRemoteState reports whether two node_state elements are equal in all attributes that Remotes reads.
func sameRemoteState(a, b *cib.Element) bool {
	return a == b || cib.IsRemoteState(a) == cib.IsRemoteState(b) && cib.NodeName(a) == cib.NodeName(b) && cib.RecordedUp(a) == cib.RecordedUp(b)
}

// fencingTask is the CRM_alert_task that Pacemaker reports for every fencing event. The fencing action appears only in
// the description.
const fencingTask = "st_notify_fence"

// fencingError is Pacemaker's generic error code.
const fencingError = -201

// Fenced returns the event for a completed fencing operation, whether it succeeded or failed.
func Fenced(r fence.Record) Event {
	result, code := "OK", 0
	if r.State != fence.Success {
		result, code = "Error", fencingError
		if r.Reason != "" {
			result += " (" + r.Reason + ")"
		}
	}
	by := cmp.Or(r.Delegate, "the cluster")
	desc := fmt.Sprintf("Operation %s of %s by %s for %s@%s: %s (ref=%s)", r.Action, r.Target, by, r.Client, r.Origin, result, r.ID)
	return Event{ID: r.ID, Kind: Fencing, Vars: []Var{{"node", r.Target}, {"task", fencingTask}, {"desc", desc}, {"rc", strconv.Itoa(code)}}}
}

// OperationCompleted returns the event for the result of an operation on this node, or on a remote node whose
// connection this node holds. The boolean is false for results that are not reported to agents, such as a probe with
// the expected outcome.
func OperationCompleted(node string, r ophistory.Result) (Event, bool) {
	node = cmp.Or(r.Op.Node, node)
	task, code, target := r.Op.Operation, r.RC, ophistory.TargetRC(r.Op.TransitionKey)
	switch {
	case task == ophistory.Delete, r.Status == cib.ExecPending:
		return Event{}, false
	case r.Op.Probe() && r.RC == target, r.IsRepeated:
		return Event{}, false
	case r.Status == cib.ExecCancelled && r.Op.IntervalMS == 0 && task != ophistory.Cancel: // it continues, or is repeated
		return Event{}, false
	case task == ophistory.Cancel:
		task, r.Status = r.Op.CancelTarget(), cib.ExecCancelled
	}
	execMS := r.ExecMS
	desc := r.Status.String()
	if r.Status == cib.ExecDone {
		desc = ophistory.ExitText(code)
	}
	if r.Status == cib.ExecTimeout && execMS == 0 {
		execMS = r.Op.TimeoutMS
	}
	return Event{Kind: Resource, Vars: []Var{
		{"node", node}, {"rsc", r.Op.Rsc.ID}, {"task", task}, {"interval", strconv.FormatInt(r.Op.IntervalMS, 10)},
		{"target_rc", strconv.Itoa(target)}, {"status", strconv.Itoa(int(r.Status))}, {"rc", strconv.Itoa(code)},
		{"exec_time", strconv.FormatInt(execMS, 10)}, {"desc", desc}}}, true
}

// AttributeSet returns the event for a node attribute that has a new value. value is "" if the attribute was removed.
func AttributeSet(node, id, name, value string) Event {
	return Event{Kind: Attribute, Attribute: name, Vars: []Var{
		{"node", node}, {"nodeid", id}, {"attribute_name", name}, {"attribute_value", value}}}
}

// Members detects the nodes that have joined or left between two views.
type Members struct{ online map[string]uint64 } // incarnations, by node ID

// ResumeMembers continues from a saved result of Members.Online.
func ResumeMembers(online map[string]uint64) Members { return Members{online} }

// Online returns the incarnations of the members in the previous view, by node ID.
func (m *Members) Online() map[string]uint64 { return m.online }

// Changed returns the events that have occurred since the previous view, in the order of v.Nodes. In the first view,
// every member counts as having joined. A node that has rebooted without missing a view is reported first as lost
// and then as a member. A mere restart of gpcsd is not reported.
func (m *Members) Changed(v controller.View) []Event {
	now := map[string]uint64{}
	var events []Event
	for _, n := range v.Nodes {
		id := strconv.FormatUint(uint64(n.ID), 10)
		before, was := m.online[id]
		if n.Online {
			now[id] = n.Incarnation
		}
		same := was && n.Online && (before == n.Incarnation || n.Restarted)
		if was && !same {
			events = append(events, NodeChanged(n.Name, id, false))
		}
		if n.Online && !same {
			events = append(events, NodeChanged(n.Name, id, true))
		}
	}
	m.online = now
	return events
}

// Presence detects whether this node has witnessed the changes to the CIB. A node that joins adopts a CIB with changes
// that were made in its absence, and that the other nodes have already reported.
type Presence struct{ membership string } // the node's membership ID in the previous CIB; empty if it was not a member

// Continues reports whether doc and the previous CIB record the same membership of the named node.
func (p *Presence) Continues(doc *cib.Document, node string) bool {
	before := p.membership
	p.membership = ""
	if state := cib.NodeStateByName(doc, node); state != nil && cib.ControllerOnline(state) {
		p.membership = cib.Incarnation(state)
	}
	return before != "" && before == p.membership
}

// Fencings detects fencing operations that have completed since the previous CIB.
type Fencings struct {
	seen  map[string]bool
	count int
	last  string
}

// Changed returns an event for each new fencing record in doc. It ignores the records in the first CIB, and the records
// from earlier cluster runs that nodes contribute when they join.
func (f *Fencings) Changed(doc *cib.Document) []Event {
	count, last := fence.Count(doc)
	if f.seen != nil && count == f.count && last == f.last {
		return nil
	}
	first := f.seen == nil
	f.count, f.last = count, last
	if first {
		f.seen = map[string]bool{}
	}
	var events []Event
	now := map[string]bool{}
	for _, r := range fence.Records(doc) {
		now[r.ID] = true
		if !first && !f.seen[r.ID] && !r.Archived && r.Action != fence.Leave {
			events = append(events, Fenced(r))
		}
	}
	f.seen = now
	return events
}

// Attributes detects transient node attributes that have changed since the previous CIB. Permanent attributes are part
// of the configuration. As in Pacemaker, they cause no alerts.
type Attributes struct{ nodes map[string]*attributes }

type attributes struct {
	name   string
	order  []string
	values map[string]string
}

// Changed returns the attribute changes since the previous call. It reports nothing if the whole attribute section of a
// node disappears, which happens when the node is lost.
func (a *Attributes) Changed(doc *cib.Document) []Event {
	was, first := a.nodes, a.nodes == nil
	a.nodes = readTransient(doc)
	if first {
		return nil
	}
	var events []Event
	for _, e := range cib.NodeStates(doc) {
		id := cib.ID(e)
		now, before := a.nodes[id], was[id]
		if now == nil {
			continue
		}
		if cib.IsRemoteState(e) {
			id = remoteID
		}
		if before == nil {
			before = &attributes{}
		}
		for _, name := range now.order {
			if old, had := before.values[name]; !had || old != now.values[name] {
				events = append(events, AttributeSet(now.name, id, name, now.values[name]))
			}
		}
		for _, name := range before.order {
			if _, has := now.values[name]; !has {
				events = append(events, AttributeSet(now.name, id, name, ""))
			}
		}
	}
	return events
}

// readTransient returns the transient attributes by node ID. It omits nodes that have no transient_attributes element.
func readTransient(doc *cib.Document) map[string]*attributes {
	nodes := map[string]*attributes{}
	for _, e := range cib.NodeStates(doc) {
		if cib.TransientSets(e) == nil {
			continue
		}
		n := &attributes{name: cib.NodeName(e), values: map[string]string{}}
		for _, nv := range cib.Transient(e) {
			name := cib.Name(nv)
			if _, twice := n.values[name]; !twice {
				n.order = append(n.order, name)
			}
			n.values[name] = cib.PairValue(nv)
		}
		nodes[cib.ID(e)] = n
	}
	return nodes
}
