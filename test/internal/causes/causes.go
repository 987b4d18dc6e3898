// Package causes compares the causes that a cluster's history states with the faults that a test has injected.
package causes

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/fence"
	"gpcs/internal/history"
)

// Fault is an injected fault. It can explain events from Begun until the cluster has recovered.
type Fault struct {
	Begun, Recovered time.Time
	// Nodes were silenced. They may lose their Peers, from which they were cut.
	Nodes, Peers []string
	// Operation of Resource was made to fail on Node.
	Resource, Operation, Node string
}

// Truth describes the injected faults and the configuration of a test.
type Truth struct {
	Faults []Fault
	// Connections lists the resources that connect to remote and guest nodes. Any fault of a node can break them.
	Connections []string
	// Dependents lists, by resource, the other resources that its recovery stops.
	Dependents map[string][]string
	// MayStop reports whether an administrator's command line can stop or move a resource.
	MayStop func(command, resource string) bool
}

// Tally counts incidents: fencings, and event groups in which an outage began.
type Tally struct {
	Right, Unknown int
	Wrong          []string
}

func (t Tally) String() string {
	return fmt.Sprintf("%d right, %d unknown, %d wrong", t.Right, t.Unknown, len(t.Wrong))
}

// Add adds the counts of another tally.
func (t *Tally) Add(other Tally) {
	t.Right, t.Unknown, t.Wrong = t.Right+other.Right, t.Unknown+other.Unknown, append(t.Wrong, other.Wrong...)
}

// HasTooManyUnknown reports whether 5% or more of the causes are unknown. A small sample proves nothing.
func (t Tally) HasTooManyUnknown() bool {
	total := t.Right + t.Unknown + len(t.Wrong)
	return total >= 200 && t.Unknown*20 >= total
}

type verdict int

const (
	right verdict = iota
	unknown
	wrong
)

func rightIf(isRight bool) verdict {
	if isRight {
		return right
	}
	return wrong
}

func (t *Tally) add(v verdict, r *history.Record, statement string) {
	switch v {
	case right:
		t.Right++
	case unknown:
		t.Unknown++
	default:
		t.Wrong = append(t.Wrong, fmt.Sprintf("wrong cause at %s: %s (%s)", time.UnixMilli(r.At).UTC().Format("15:04:05.000"), statement, r.ID))
	}
}

// Judge checks the stated cause of each fencing and outage in a history.
func (t Truth) Judge(h *history.History) (tally Tally) {
	devices := map[string]bool{}
	for _, r := range h.Records {
		if r.Kind == history.Action && r.Fences {
			devices[r.Resource] = true
		}
	}
	outages := map[string][]history.Outage{} // by the record that shows their beginning
	for _, o := range h.Outages("") {
		if !devices[o.Resource] { // the views show no outages of fence devices
			outages[o.Cause] = append(outages[o.Cause], o)
		}
	}
	for _, group := range h.EventGroups() {
		worst, statement := verdict(-1), ""
		group.Each(func(r *history.Record) {
			if isFencing(r) {
				tally.add(t.judgeFencing(h, r), r, r.Text)
			}
			for _, o := range outages[r.ID] {
				if v := t.judgeOutage(h, &group, r, o); v > worst {
					worst, statement = v, fmt.Sprintf("%s was down on %s after %q", o.Resource, o.Node, group.Title())
				}
			}
		})
		if statement != "" {
			tally.add(worst, group.Root, statement)
		}
	}
	return tally
}

func isFencing(r *history.Record) bool {
	return r.Kind == history.Fencing && r.State == fence.Success && r.Act != fence.On && r.Act != fence.Leave
}

// injected reports whether a fault that satisfies match can explain an event.
func (t Truth) injected(r *history.Record, match func(Fault) bool) bool {
	return slices.ContainsFunc(t.Faults, func(f Fault) bool {
		return f.Begun.UnixMilli() <= r.At && r.At <= f.Recovered.UnixMilli() && match(f)
	})
}

// explainsLoss reports whether a fault kept the members of a view from hearing a node.
func (t Truth) explainsLoss(view *history.Record, node string) bool {
	isMember := func(name string) bool { return slices.Contains(view.Members.Members, name) }
	hasGone := func(name string) bool { return slices.Contains(view.Gone, name) }
	return t.injected(view, func(f Fault) bool {
		if slices.Contains(f.Nodes, node) {
			return true
		}
		// A cut splits the cluster, and a third node may end up on either side.
		return slices.ContainsFunc(f.Nodes, isMember) && slices.ContainsFunc(f.Peers, hasGone) ||
			slices.ContainsFunc(f.Peers, isMember) && slices.ContainsFunc(f.Nodes, hasGone) && slices.Contains(view.Heard, node)
	})
}

func (t Truth) explainsFailure(r *history.Record, resource, operation, node string) bool {
	if slices.Contains(t.Connections, resource) {
		return t.injected(r, func(f Fault) bool { return len(f.Nodes) > 0 })
	}
	return t.injected(r, func(f Fault) bool { return f.Resource == resource && f.Operation == operation && f.Node == node })
}

func (t Truth) judgeFencing(h *history.History, r *history.Record) verdict {
	c := r.Because
	switch {
	case c == nil:
		return unknown
	case c.Node != r.Target:
		return wrong
	case c.Is(cause.OperationFailed):
		return rightIf(t.explainsFailure(r, c.Resource, c.Operation, c.Node))
	case c.Is(cause.ConnectionLost), c.Is(cause.NodeUnseen) && slices.Contains(t.Connections, c.Node): // also after all members have restarted
		return rightIf(slices.Contains(t.Connections, c.Node) && t.explainsFailure(r, c.Node, "", ""))
	case !c.Is(cause.NodeLost) && !c.Is(cause.NodeUnseen) && !c.Is(cause.NotJoined):
		return wrong
	}
	if at := slices.IndexFunc(h.Records, func(v history.Record) bool { return v.ID == r.View }); at >= 0 && slices.Contains(h.Records[at].Gone, c.Node) {
		return rightIf(t.explainsLoss(&h.Records[at], c.Node))
	}
	return rightIf(t.injected(r, func(f Fault) bool { return slices.Contains(f.Nodes, c.Node) || slices.Contains(f.Peers, c.Node) }))
}

// judgeOutage judges the root of the group as the cause of an outage. began is the record that shows its beginning.
func (t Truth) judgeOutage(h *history.History, group *history.EventGroup, began *history.Record, o history.Outage) verdict {
	root := group.Root
	isByNodeFault := began.IsFault() && began.Kind != history.Action
	switch _, lost := root.FaultSubjects(); {
	case began.Kind == history.Action && began.Vanished:
		return rightIf(t.injected(began, func(f Fault) bool { return slices.Contains(f.Nodes, began.Node) }))
	case root.Edit != nil: // a command explains only the stops that it has asked for
		return rightIf(t.MayStop(root.Command, o.Resource) && !isByNodeFault)
	case isFencing(root):
		return t.judgeFencing(h, root)
	case root.Kind == history.View && len(lost) > 0:
		return rightIf(!slices.ContainsFunc(lost, func(node string) bool { return !t.explainsLoss(root, node) }))
	case root.Kind == history.View: // resources move to a node that joins, or stop when another one leaves
		return rightIf(!isByNodeFault && (began.Kind != history.Action || began.OK || began.Interval == 0))
	case root.Kind == history.Action && root.IsFault():
		failed := root.Resource
		if cib.ExecStatus(root.Status) == cib.ExecNotConnected && root.Via != "" {
			failed = root.Node
		}
		isAffected := o.Resource == failed || slices.Contains(t.Dependents[failed], o.Resource) || slices.Contains(t.Connections, failed) ||
			group.Has(func(r *history.Record) bool {
				return r.Kind == history.Fencing && r.Because.Is(cause.OperationFailed) && r.Because.Resource == failed
			})
		return rightIf(isAffected && t.explainsFailure(root, failed, root.Operation, root.Node))
	}
	return unknown
}
