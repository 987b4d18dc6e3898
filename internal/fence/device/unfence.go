package device

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/fence"
)

// AutomaticAgents reports for each agent whether its on action has automatic="1". An unfencing must succeed on all
// devices of such an agent. An agent whose metadata cannot be read has no entry.
func (r *Runner) AutomaticAgents(ctx context.Context, agents []string) map[string]bool {
	automatic := map[string]bool{}
	for _, agent := range agents {
		if on, err := r.onAction(ctx, agent); err == nil {
			automatic[agent] = on.Automatic
		} else if ctx.Err() == nil {
			r.log.Warn("cannot determine whether a fence agent is required for unfencing", "agent", agent, "err", err)
		}
	}
	return automatic
}

// checkAutomatic implements Job.OnlyIfAutomatic. If the job must not run, it returns false and the reply.
func (r *Runner) checkAutomatic(ctx context.Context, agent string) (bool, fence.Reply) {
	ctx, cancel := context.WithTimeout(ctx, fence.MetadataTimeout)
	defer cancel()
	switch on, err := r.onAction(ctx, agent); {
	case err != nil:
		r.log.Warn("cannot determine whether a fence agent is required for unfencing", "agent", agent, "err", err)
		reason := "cannot read the agent's metadata: " + err.Error()
		return false, fence.Reply{Unavailable: true, NoMetadata: true, Reason: reason}
	case !on.Automatic:
		return false, fence.Reply{Unfit: true, Reason: "the agent is not required for unfencing"}
	}
	return true, fence.Reply{}
}

// mustRunOnOtherNode reports whether only the target itself can run its unfencing, and this node is not the target. If
// the agent's metadata cannot be read, it assumes that the on action is marked on_target.
func (h *handle) mustRunOnOtherNode(ctx context.Context, target string) bool {
	node := h.runner.Node
	switch {
	case node == target, node == "": // a remote node has no name to compare
		return false
	case h.device.Unfences: // a plan sends the unfencing with such a device only to its target
		return false
	}
	on, err := h.runner.onAction(ctx, h.device.Agent)
	return err != nil || on.OnTarget
}

// reservesOnForUnfencing reports whether the agent's on action is meant to run when the target joins, or on the target
// itself. A reboot must not run it: the node would regain its access before it has rejoined.
func (r *Runner) reservesOnForUnfencing(ctx context.Context, d fence.Device) bool {
	if r.usesBuiltInIPMI(d) {
		return false
	}
	on, _ := r.onAction(ctx, d.Agent) // canReboot reports the error
	return on.Automatic || on.OnTarget
}

// onAction returns the description of an agent's on action, or the zero Action if there is none.
func (r *Runner) onAction(ctx context.Context, agent string) (metadata.Action, error) {
	m, err := r.metadata(ctx, agent)
	if i := slices.IndexFunc(m.Actions, func(a metadata.Action) bool { return a.Name == fence.On }); i >= 0 {
		return m.Actions[i], err
	}
	return metadata.Action{}, err
}

// checkAccess implements Job.OnlyIfOn for a node that has kept its resources. If the node has been cut off, it returns
// false and the reply. An unfencing would let those resources write to storage that other nodes may have used since.
func (h *handle) checkAccess(ctx context.Context, j Job) (bool, fence.Reply) {
	isCutOff := h.isCutOff(ctx, j.Target)
	if !isCutOff && j.CheckOnly {
		isCutOff = h.lacksDisk(ctx, j.Target)
	}
	switch {
	case isCutOff:
		const reason = "the device reports the node as off although the node has kept its resources, " +
			"so the node stops them first"
		return false, fence.Reply{CutOff: true, Reason: reason}
	case errors.Is(ctx.Err(), context.Canceled): // this must not pass for a status that cannot be read
		return false, fence.Reply{NotRun: true, Reason: "the check of the node's access was interrupted"}
	}
	return true, fence.Reply{}
}

// isCutOff reports whether the device's status for a node is off. If the status is unknown, the fencing ledger alone
// decides whether the node keeps its resources.
func (h *handle) isCutOff(ctx context.Context, node string) bool {
	if !h.runner.supports(ctx, h.device, fence.Status) {
		return false
	}
	res := h.runReadOnly(ctx, fence.Status, node)
	if !res.hasStatus() {
		h.runner.log.Warn("cannot check whether the node was cut off; relying on the fencing ledger",
			"device", h.device.ID, "target", node, "reason", res.reason)
	}
	return res.code == exitOff
}

// lacksDisk reports whether a node is cut off from one of several listed disks of a SCSI device. The agents' status is
// "on" while any one disk has the node's key, so each disk is queried separately.
func (h *handle) lacksDisk(ctx context.Context, node string) bool {
	isSeparator := func(c rune) bool { return c == ',' || unicode.IsSpace(c) }
	disks := strings.FieldsFunc(h.device.Params[fence.DisksParameter], isSeparator)
	if !h.isSCSI() || len(disks) <= 1 {
		return false
	}
	return slices.ContainsFunc(disks, func(disk string) bool {
		single := *h
		single.device.Params = maps.Clone(h.device.Params)
		single.device.Params[fence.DisksParameter] = disk
		return single.isCutOff(ctx, node)
	})
}

func (h *handle) isSCSI() bool { return slices.Contains(fence.SCSIAgents, h.device.Agent) }

// hasLocalState reports whether the agent can work without another unfencing. The unfencing of a SCSI agent writes
// files that a reboot removes. Its monitor fails without them, and so does a fencing. It runs that monitor to find out.
func (h *handle) hasLocalState(ctx context.Context) bool {
	return !h.isSCSI() || h.runReadOnly(ctx, "monitor", noTarget).ok()
}
