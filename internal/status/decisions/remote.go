package decisions

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
)

// This file explains causes that involve remote nodes, guest nodes and bundles. The state of a connection resource
// explains why its node is unavailable, and the state of a host resource explains why its guest node is unavailable.

// incompatibleNode reports whether r can never run on a node of n's kind, regardless of constraints. Explanations omit
// such nodes.
func incompatibleNode(r *model.Resource, n *model.Node) bool {
	if inContainer(r) {
		return !n.BundleOnly || n.Connection == nil || bundleOf(n.Connection) != bundleOf(r)
	}
	if n.Kind == model.Member {
		return false
	}
	if b := bundleOf(r); n.Kind == model.GuestNode && b != nil && b.InnerClone != nil {
		return true // guest nodes cannot be nested
	}
	return n.BundleOnly || r.IsRemoteConnection || r.IsFenceDevice || r.GuestName != ""
}

// bundleOf returns the bundle that contains r, or nil.
func bundleOf(r *model.Resource) *model.Resource {
	for ; r != nil; r = r.Parent {
		if r.Kind == model.Bundle {
			return r
		}
	}
	return nil
}

// inContainer reports whether r runs inside the containers of a bundle.
func inContainer(r *model.Resource) bool {
	b := bundleOf(r)
	return b != nil && r.Top() == b.InnerClone
}

// configuredID returns the ID by which pcs commands refer to r. For an implicit resource, this is the ID of the bundle
// or guest resource that it belongs to.
func configuredID(r *model.Resource) string {
	switch b := bundleOf(r); {
	case b != nil && !inContainer(r):
		return b.ID
	case r.ContainedBy != nil:
		return r.ContainedBy.ConfiguredID()
	}
	return r.ConfiguredID()
}

// hostOf returns the resource that must be running before r can be reached. This is the container of a bundled
// resource, or the guest resource of a guest node's connection. For other resources, it returns nil.
func hostOf(r *model.Resource) *model.Resource {
	if b := bundleOf(r); b != nil && inContainer(r) {
		for _, rep := range b.Replicas {
			if rep.Inner == r || slices.Contains(rep.Inner.Children, r) {
				return rep.Container
			}
		}
	}
	if r.IsRemoteConnection {
		return r.ContainedBy
	}
	return nil
}

// hostStopped returns a cause, with its underlying causes, if the host of r is stopped.
func (e *explainer) hostStopped(r *model.Resource) *Cause {
	host := hostOf(r)
	if host == nil || active(host) {
		return nil
	}
	what := "its host "
	if bundleOf(host) != nil {
		what = "its container "
	}
	return &Cause{Text: what + host.ID + " is stopped", From: e.chainOf(host.ID), Kind: Container, Subject: host.ID}
}

// connectionState describes the state of the remote connection resource r. The resource counts as active from the
// beginning of its start operation, so being active does not imply being connected.
func (e *explainer) connectionState(r *model.Resource) string {
	n := e.c.Node(r.ID)
	switch {
	case len(r.RunningOn) > 0 && r.PendingTask == "start":
		return "is not connected, " + r.RunningOn[0].Name + " is trying to connect"
	case len(r.RunningOn) == 0 || r.Failed || n == nil || !n.Online:
		return "is not connected"
	}
	return "is connected through " + r.RunningOn[0].Name
}

// addFencing adds the scheduled or last fencing of the remote or guest node n to the explanation of its connection.
func (e *explainer) addFencing(chain *Chain, n *model.Node) {
	chain.Details = append(chain.Details, e.fencingDetails(n)...)
	for _, d := range e.result.Summary {
		// The name of a guest node is followed by its resource.
		if name, _, _ := strings.Cut(d.Resource, " "); !d.Fences() || name != n.Name {
			continue
		}
		plan := fmt.Sprintf("%s would be fenced (%s)", n.Name, d.FenceAction)
		if d.Cause != nil {
			plan += ", because " + d.Cause.String()
		}
		chain.Plans = slices.Insert(chain.Plans, 0, plan)
		if n.Kind == model.RemoteNode {
			text, undo := e.fencingStatus(n)
			chain.Causes = slices.Insert(chain.Causes, 0, Cause{Kind: NodeFailed, Subject: n.Name, Text: text, Undo: undo})
		}
	}
}

// reachable reports whether the cluster can run actions on n. A remote node counts as online as soon as its connection
// begins to start, but it is not reachable until the start has succeeded.
func reachable(n *model.Node) bool {
	return n.Online && !n.Unclean && (n.Connection == nil || n.Connection.PendingTask != "start")
}

// unknownStateCause explains why the state of the resources on the unreachable node n is unknown.
func (e *explainer) unknownStateCause(n *model.Node) Cause {
	cause := Cause{Where: n.Name, Text: "the node is offline", Kind: NodeFailed, Subject: n.Name}
	if n.Kind != model.Member {
		cause = *e.notConnected(n)
		if n.Kind == model.RemoteNode && !n.Unclean && !e.c.Config.Fencing {
			cause.Undo = confirmFencing("restore the connection", n.Name)
		}
	} else if n.Unclean {
		cause.Text, cause.Undo = e.fencingStatus(n)
	} else if n.LeftInMaintenance {
		cause = *e.unavailable(n)
	}
	if n.Kind == model.GuestNode && n.KeepsResources && len(n.Active) > 0 {
		if host := e.keeperOf(n.Active[0]); host != nil {
			cause = *e.leftRunning(host)
		}
	}
	cause.Text += "; until this is resolved, the resource may still be running there"
	return cause
}

// notConnected explains why the remote or guest node n is unavailable.
func (e *explainer) notConnected(n *model.Node) *Cause {
	out := &Cause{Kind: NodeFailed, Subject: n.Name, Where: n.Name, Text: "the remote node is not connected"}
	if n.Kind == model.GuestNode {
		out.Text = "the guest node is not connected"
	}
	if n.Unclean {
		out.Text += " and must be fenced first"
	}
	conn := n.Connection
	if conn == nil {
		return out
	}
	causes := e.clusterWideCauses(conn)
	if len(causes) == 0 {
		causes = e.connectionFailure(conn)
	}
	if len(causes) == 0 {
		out.Undo = remedy.Advise("find the cause with: pcs why %s", conn.ID)
		if to := e.result.Assigned(conn); to != nil {
			out.Kind, out.Text, out.Undo = NodeStopped, out.Text+": "+to.Name+" is about to connect to it", remedy.Remedy{}
		} else if elsewhere := e.nodeCauses(conn, false); len(elsewhere) > 0 && !n.Unclean && RootCause(elsewhere).Kind.IsChosen() {
			out.Kind = NodeStopped
		}
		return out
	}
	out.Text += ": " + causes[0].Text
	out.Undo, out.From = causes[0].Undo, causes[0].From
	if n.Unclean {
		out.Undo = confirmFencing("fix its fence device", n.Name)
	} else if RootCause(causes).Kind.IsChosen() {
		out.Kind = NodeStopped
	}
	return out
}

// connectionFailure describes the last failure of the disconnected remote connection r, and the time of the next
// attempt.
func (e *explainer) connectionFailure(r *model.Resource) []Cause {
	f := e.lastFailure(r, nil)
	if n := e.c.Node(r.ID); !r.IsRemoteConnection || f == nil || n != nil && reachable(n) {
		return nil
	}
	cause := Cause{Kind: Failure, Subject: r.ConfiguredID(), Text: e.describeFailure(f), Undo: remedy.Run(cleanup(r))}
	if next := time.Unix(f.Entry.LastChange, 0).Add(time.Duration(r.ReconnectMS) * time.Millisecond); next.After(e.now) &&
		len(e.plans([]*model.Resource{r})) == 0 {
		cause.Text += "; the next attempt is at " + next.In(e.now.Location()).Format("15:04:05") + " (reconnect_interval)"
	}
	return []Cause{cause}
}

// replicaLimitCause returns a cause if n already runs the maximum number of containers of r's bundle.
func (e *explainer) replicaLimitCause(r *model.Resource, n *model.Node) *Cause {
	bundle, there := bundleOf(r), 0
	if bundle == nil || inContainer(r) {
		return nil
	}
	for _, rep := range bundle.Replicas {
		if rep.Container != r && slices.Contains(rep.Container.RunningOn, n) {
			there++
		}
	}
	if there == 0 || there < bundle.CloneNodeMax {
		return nil
	}
	return &Cause{Kind: InstanceLimit, Subject: bundle.ID,
		Text: fmt.Sprintf("another container of %s already runs there (replicas-per-host=%d)", bundle.ID, bundle.CloneNodeMax)}
}
