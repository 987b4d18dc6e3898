package explain

import (
	"fmt"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// notManaged returns the reason why the cluster takes no action on r, such as maintenance mode or a blocking failure.
// It returns nil if the cluster manages r normally.
func (e *explainer) notManaged(r *model.Resource) *Cause {
	switch {
	case e.c.Config.Maintenance:
		return &Cause{Text: "the cluster is in maintenance mode and does not manage resources", Undo: "pcs property set maintenance-mode=false"}
	case r.Blocked && len(r.RunningOn) > 1:
		return &Cause{Text: fmt.Sprintf("it is active on %s at the same time, and multiple-active=%s prevents recovery", strings.Join(activeNodes([]*model.Resource{r}), " and "),
			r.Meta.Get("multiple-active")), Undo: "stop it manually on all but one node, then run: pcs resource refresh " + configuredID(r)}
	case r.Blocked:
		cause := &Cause{Text: "it is blocked by a failure from which the cluster is not allowed to recover", Undo: "pcs resource cleanup " + configuredID(r)}
		if f := e.lastFailure(r, nil); f != nil {
			cause.Text += ": " + e.describeFailure(f)
		}
		return cause
	case !r.Managed && len(r.RunningOn) > 0 && r.RunningOn[0].Maintenance:
		return &Cause{Where: r.RunningOn[0].Name, Text: "the node is in maintenance mode", Undo: "pcs node unmaintenance " + r.RunningOn[0].Name,
			Kind: causeNodeState}
	case r.Maintenance:
		return e.setBy(r, "maintenance", "false", "is in maintenance mode and is not managed", func(id string) string { return "pcs resource meta " + id + " maintenance=" })
	case !r.Managed:
		return e.setBy(r, "is-managed", "true", "is unmanaged, so the cluster does not start or stop it", func(id string) string { return "pcs resource manage " + id })
	}
	return nil
}

// setBy returns a cause that names where the meta attribute option is set: on r, on an ancestor or in the resource
// defaults. state describes the effect, and normal is the value that cancels it. undo returns the command that resets
// the option on a given resource.
func (e *explainer) setBy(r *model.Resource, option, normal, state string, undo func(id string) string) *Cause {
	for k := r; k != nil; k = k.Parent {
		switch {
		case e.c.OwnMeta(k).Get(option) == "":
		case k == r:
			return &Cause{Text: "it " + state, Undo: e.resetCommand(k, option, normal, undo(k.ConfiguredID()))}
		default:
			return &Cause{Text: fmt.Sprintf("its parent %s %s", k.ConfiguredID(), state), Undo: e.resetCommand(k, option, normal, undo(k.ConfiguredID()))}
		}
	}
	return &Cause{Text: fmt.Sprintf("it %s (%s=%s in the resource defaults)", state, option, r.Meta.Get(option)), Undo: "pcs resource defaults update " + option + "="}
}

// resetCommand returns the command that restores the normal value of a meta attribute. If r sets the attribute
// directly, it returns the undo argument. If the value comes from a template or a shared set, the command overrides the
// value on r instead.
func (e *explainer) resetCommand(r *model.Resource, option, normal, undo string) string {
	for _, own := range cib.OwnPairs(cib.FindResource(e.doc, r.ConfiguredID(), r.XML.Tag), cib.MetaAttributes) {
		if cib.Name(own) == option {
			return undo
		}
	}
	return fmt.Sprintf("pcs resource meta %s %s=%s", r.ConfiguredID(), option, normal)
}

// propertyName returns the newer name of a cluster property if the CIB uses it, because that name takes precedence.
// Otherwise, it returns the older name.
func (e *explainer) propertyName(older, newer string) string {
	if cib.ContainsPair(e.doc.Find("crm_config"), newer) {
		return newer
	}
	return older
}

// noQuorum returns a cause if this partition has no quorum and no-quorum-policy is not "ignore". consequence completes
// the sentence "this partition has no quorum, so it ...".
func (e *explainer) noQuorum(consequence string) *Cause {
	if e.c.Quorate || e.c.Config.NoQuorumPolicy == model.QuorumIgnore {
		return nil
	}
	cause := &Cause{Text: "this partition has no quorum, so it " + consequence, Undo: "pcs quorum status shows which votes are missing"}
	var missing []string
	for _, n := range e.c.Nodes {
		if n.Kind == model.Member && !n.Online {
			missing = append(missing, n.Name)
		}
	}
	if missing != nil {
		cause.Text += "; offline nodes: " + strings.Join(missing, ", ")
		cause.Undo = "pcs cluster start " + strings.Join(missing, " ")
	}
	switch {
	case e.votes.WaitForAll && missing != nil:
		cause.Text = "no resources start until all nodes have joined at least once since the cluster started (wait_for_all); offline nodes: " + strings.Join(missing, ", ")
		cause.Undo += ", or, if those nodes are running: pcs doctor"
	case e.votes.DeviceRefused:
		cause.Text += "; the quorum device does not vote for this partition"
		cause.Undo += ", or check the device: pcs quorum device status"
	}
	return cause
}

// shutdownLocked returns a cause if r is locked to a node that was shut down and is still offline.
func (e *explainer) shutdownLocked(r *model.Resource) *Cause {
	if r.LockNode == nil || r.LockNode.Online {
		return nil
	}
	n, until := r.LockNode.Name, ""
	if limit := e.c.Config.ShutdownLockLimit; limit > 0 {
		until = ", until " + e.formatTime(r.LockTime+limit)
	}
	return &Cause{Text: fmt.Sprintf("it is locked to %s, which was shut down (shutdown-lock=true)%s", n, until),
		Undo: fmt.Sprintf("pcs cluster start %s, or, to run it elsewhere: pcs resource refresh %s node=%s", n, r.ConfiguredID(), n)}
}
