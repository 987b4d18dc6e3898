// Package causes compares the causes that a cluster's history states with the faults that a test has injected.
package causes

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
	"gpcs/internal/history"
)

// Fault is an injected fault. It can explain events from Begun until the cluster has recovered.
type Fault struct {
	Begun, Recovered time.Time
	// Nodes were silenced. They may lose their Peers, from which they were cut.
	Nodes, Peers []string
	// IsRequested is true if a command has fenced or killed the nodes.
	IsRequested bool
	// Operation of Resource was made to fail on Node.
	Resource, Operation, Node string
	// Evacuates is true if the failure puts Node into standby, has on-fail=fence, or restarts a guest node.
	Evacuates bool
}

// Truth describes the injected faults and the configuration of a test.
type Truth struct {
	Faults []Fault
	// Connections lists the resources that connect to remote and guest nodes.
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

// HasTooManyUnknown reports whether 5% or more of the causes are unknown.
func (t Tally) HasTooManyUnknown() bool {
	total := t.Right + t.Unknown + len(t.Wrong)
	return t.Unknown > 0 && t.Unknown*20 >= total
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

func (t Truth) explainsFailure(h *history.History, r *history.Record, resource, operation, node string) bool {
	if slices.Contains(t.Connections, resource) {
		return t.explainsBrokenConnection(h, r, resource)
	}
	return t.injected(r, func(f Fault) bool { return f.Resource == resource && f.Operation == operation && f.Node == node })
}

// explainsBrokenConnection reports whether a fault hit a remote or guest node, or a member that held its connection.
func (t Truth) explainsBrokenConnection(h *history.History, r *history.Record, connection string) bool {
	return t.injected(r, func(f Fault) bool {
		holders := findHolders(h, connection, f.Begun.UnixMilli(), r.At)
		isHolder := func(node string) bool { return slices.Contains(holders, node) }
		isMember := func(node string) bool { return !slices.Contains(t.Connections, node) }
		return slices.Contains(f.Nodes, connection) || slices.ContainsFunc(f.Nodes, isHolder) ||
			slices.ContainsFunc(f.Nodes, isMember) && slices.ContainsFunc(f.Peers, isHolder) // either side of a cut may be excluded
	})
}

// findHolders returns the nodes that held a connection, or tried to open it, between two times in Unix milliseconds.
func findHolders(h *history.History, connection string, from, to int64) (nodes []string) {
	for _, r := range h.Records {
		if r.Kind != history.Action || r.Resource != connection || r.At > to ||
			r.Operation != ophistory.Start && r.Operation != ophistory.MigrateFrom {
			continue
		}
		if r.OK && r.At < from {
			nodes = nil
		}
		nodes = append(nodes, r.Node)
	}
	return nodes
}

// dependsOnNode reports whether the loss of a remote or guest node stops a resource: it ran there, it runs the guest, or it
// depends on such a resource.
func (t Truth) dependsOnNode(group *history.EventGroup, o history.Outage, node string) bool {
	return o.Node == node || slices.Contains(t.Dependents[o.Resource], node) || group.Has(func(r *history.Record) bool {
		return r.Kind == history.Action && r.Node == node && slices.Contains(t.Dependents[r.Resource], o.Resource)
	})
}

func (t Truth) judgeFencing(h *history.History, r *history.Record) verdict {
	c := r.Because
	switch {
	case c == nil:
		return unknown
	case c.Is(cause.Requested):
		return rightIf(t.injected(r, func(f Fault) bool { return f.IsRequested && slices.Contains(f.Nodes, r.Target) }))
	case c.Node != r.Target:
		return wrong
	case c.Is(cause.OperationFailed):
		return rightIf(t.explainsFailure(h, r, c.Resource, c.Operation, c.Node))
	case c.Is(cause.ConnectionLost), c.Is(cause.NodeUnseen) && slices.Contains(t.Connections, c.Node): // also after all members have restarted
		return rightIf(slices.Contains(t.Connections, c.Node) && t.explainsBrokenConnection(h, r, c.Node))
	case !c.Is(cause.NodeLost) && !c.Is(cause.NodeUnseen) && !c.Is(cause.NotJoined):
		return wrong
	}
	if at := slices.IndexFunc(h.Records, func(v history.Record) bool { return v.ID == r.View }); at >= 0 && slices.Contains(h.Records[at].Gone, c.Node) {
		return rightIf(t.explainsLoss(&h.Records[at], c.Node))
	}
	return rightIf(t.injected(r, func(f Fault) bool { return slices.Contains(f.Nodes, c.Node) || slices.Contains(f.Peers, c.Node) }))
}

// isFencedForFailure reports whether a group shows that a node was fenced because an operation had failed there.
func isFencedForFailure(group *history.EventGroup, node string) bool {
	return group.Has(func(r *history.Record) bool {
		return isFencing(r) && r.Target == node && r.Because.Is(cause.OperationFailed)
	})
}

// judgeOutage judges the root of the group as the cause of an outage. began is the record that shows its beginning.
func (t Truth) judgeOutage(h *history.History, group *history.EventGroup, began *history.Record, o history.Outage) verdict {
	root := group.Root
	isByNodeFault := began.IsFault() && began.Kind != history.Action
	switch _, lost := root.FaultSubjects(); {
	case began.Kind == history.Action && began.Vanished:
		return rightIf(t.injected(began, func(f Fault) bool { return slices.Contains(f.Nodes, began.Node) }))
	case root.Edit != nil && isFencedForFailure(group, o.Node): // Judge checks the cause of that fencing separately
		return right
	case root.Edit != nil: // a command explains only the stops that it has asked for
		isKilled := t.injected(began, func(f Fault) bool { return f.IsRequested && slices.Contains(f.Nodes, o.Node) })
		return rightIf(t.MayStop(root.Command, o.Resource) && (!isByNodeFault || isKilled))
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
		isAffected := o.Resource == failed || slices.Contains(t.Dependents[failed], o.Resource) ||
			group.Has(func(r *history.Record) bool { // the recovery from the first failure may have failed too
				return r.Kind == history.Action && r.IsFault() &&
					t.injected(r, func(f Fault) bool { return f.Evacuates && f.Resource == failed && f.Node == root.Node })
			}) ||
			slices.Contains(t.Connections, failed) && t.dependsOnNode(group, o, failed) ||
			group.Has(func(r *history.Record) bool {
				return r.Kind == history.Fencing && r.Because.Is(cause.OperationFailed) && r.Because.Resource == failed
			})
		return rightIf(isAffected && t.explainsFailure(h, root, failed, root.Operation, root.Node))
	}
	return unknown
}
