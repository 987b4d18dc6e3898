package decisions

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
)

// resourceDefaults is the subject of a cause that comes from the resource defaults.
const resourceDefaults = "resource defaults"

// notManaged returns the reason why the cluster takes no action on r, such as maintenance mode or a blocking failure.
// It returns nil if the cluster manages r normally.
func (e *explainer) notManaged(r *model.Resource) *Cause {
	switch keeper := e.keeperOf(r); {
	case keeper != nil && !r.Managed:
		return e.leftRunning(keeper)
	case e.c.Config.Maintenance && !r.Blocked:
		return &Cause{Kind: Unmanaged, Subject: "maintenance-mode", Undo: turnOff("maintenance-mode"),
			Text: "the cluster is in maintenance mode and does not manage resources"}
	case r.Blocked && len(r.RunningOn) > 1:
		return &Cause{Kind: Failure, Subject: r.ConfiguredID(),
			Text: fmt.Sprintf("it is active on %s at the same time, and multiple-active=%s prevents recovery",
				strings.Join(activeNodes([]*model.Resource{r}), " and "), r.Meta.Get("multiple-active")),
			Undo: remedy.Advise("stop it manually on all but one node, then run: pcs resource refresh %s", configuredID(r))}
	case r.Blocked:
		cause := &Cause{Kind: Failure, Subject: r.ConfiguredID(), Undo: remedy.Run(cleanup(r)),
			Text: "it is blocked by a failure from which the cluster is not allowed to recover"}
		if f := e.lastFailure(r, nil); f != nil {
			cause.Text += ": " + e.describeFailure(f)
			if f.Entry.Task == "stop" {
				cause.Undo = remedy.After("make sure that it has stopped on "+f.Node.Name+", then run", cleanup(r))
			}
			if slices.Contains(f.Node.BlockedByBrake, r) {
				cause.Text += "; " + f.Node.Name + " is not fenced again because " + f.Node.Brake.Reason()
			}
			if f.Entry.Task == "stop" && !e.c.Config.Fencing {
				cause.Text += "; only fencing can recover from a failed stop, and fencing is disabled"
			}
		}
		return cause
	case !r.Managed && len(r.RunningOn) > 0 && r.RunningOn[0].Maintenance:
		n := r.RunningOn[0]
		return &Cause{Kind: NodeMode, Subject: n.Name, Where: n.Name, Text: "the node is in maintenance mode", Undo: e.endNodeMode(n, "maintenance")}
	case r.Maintenance:
		return e.setBy(r, "maintenance", "false", "is in maintenance mode and is not managed", func(k *model.Resource) remedy.Step {
			return remedy.Meta(k.ConfiguredID(), k.IsFenceDevice, "maintenance", "")
		})
	case !r.Managed:
		return e.setBy(r, "is-managed", "true", "is unmanaged, so the cluster does not start or stop it", func(k *model.Resource) remedy.Step {
			return remedy.Manage{Resource: k.ConfiguredID()}
		})
	}
	return nil
}

// keeperOf returns the cluster node that has left r running, by itself or in a guest, or nil.
func (e *explainer) keeperOf(r *model.Resource) *model.Node {
	for _, n := range r.RunningOn {
		if n.LeftRunning {
			return n
		}
		for _, record := range leftrunning.Absent(e.doc) {
			if len(record.In(n.Name)) > 0 {
				return e.c.Node(record.Node)
			}
		}
	}
	return nil
}

// leftRunning returns the cause that describes a node for which NodeStatus.LeftRunning is true.
func (e *explainer) leftRunning(n *model.Node) *Cause {
	return &Cause{Kind: NodeFailed, Subject: n.Name, Where: n.Name,
		Text: "the node has stopped cluster services and left its resources running",
		Undo: confirmFencing("run 'pcs cluster start "+edit.ShellQuote(n.Name)+"'", n.Name)}
}

// setBy returns a cause that names where the meta attribute option is set: on r, on an ancestor or in the resource
// defaults. state describes the effect, and normal is the value that cancels it. reset returns the command that removes
// the option from a given resource.
func (e *explainer) setBy(r *model.Resource, option, normal, state string, reset func(*model.Resource) remedy.Step) *Cause {
	for k := r; k != nil; k = k.Parent {
		if e.c.OwnMeta(k).Get(option) == "" {
			continue
		}
		text := "it " + state
		if k != r {
			text = fmt.Sprintf("its parent %s %s", k.ConfiguredID(), state)
		}
		return &Cause{Kind: Unmanaged, Subject: k.ConfiguredID(), Text: text, Undo: e.resetMeta(k, option, normal, reset(k))}
	}
	return &Cause{Kind: Unmanaged, Subject: resourceDefaults, Undo: remedy.RunOrPreview(remedy.SetDefault{Name: option}),
		Text: fmt.Sprintf("it %s (%s=%s in the resource defaults)", state, option, r.Meta.Get(option))}
}

// noQuorum returns a cause if this partition has no quorum and no-quorum-policy is not "ignore". consequence completes
// the sentence "this partition has no quorum, so it ...".
func (e *explainer) noQuorum(consequence string) *Cause {
	if e.c.Quorate || e.c.Config.NoQuorumPolicy == model.QuorumIgnore {
		return nil
	}
	cause := &Cause{Kind: NoQuorum, Text: "this partition has no quorum, so it " + consequence, Undo: missingVotes}
	var missing []string
	for _, n := range e.c.Nodes {
		if n.Kind == model.Member && !n.Online {
			missing = append(missing, n.Name)
		}
	}
	if missing != nil {
		cause.Text += "; offline nodes: " + strings.Join(missing, ", ")
		cause.Undo = remedy.Start(e.c, missing...).Or(missingVotes)
	}
	switch {
	case e.votes.WaitForAll && missing != nil:
		cause.Text = "no resources start until all nodes have joined at least once since the cluster started (wait_for_all); offline nodes: " +
			strings.Join(missing, ", ") + "; if those nodes are running, 'pcs doctor' shows why they cannot join"
	case e.votes.AwaitsPeer:
		cause.Text += "; this node left the cluster while the quorum device was down, so it has no quorum without its peer, see 'pcs status'"
	case e.votes.DeviceRefused:
		cause.Text += "; the quorum device does not vote for this partition, see 'pcs quorum device status'"
	}
	return cause
}

var missingVotes = remedy.Advise("to see which votes are missing, run: pcs quorum status")

// shutdownLocked returns a cause if r is locked to a node that was shut down and is still offline.
func (e *explainer) shutdownLocked(r *model.Resource) *Cause {
	if r.LockNode == nil || r.LockNode.Online {
		return nil
	}
	n, until := r.LockNode.Name, ""
	if limit := e.c.Config.ShutdownLockLimit; limit > 0 {
		until = ", until " + e.formatTime(r.LockTime+limit)
	}
	return &Cause{Kind: NodeStopped, Subject: n, Text: fmt.Sprintf("it is locked to %s, which was shut down (shutdown-lock=true)%s", n, until),
		Undo: remedy.Advise("pcs cluster start %s, or, to run it elsewhere: pcs resource refresh %s node=%[1]s", n, r.ConfiguredID())}
}
