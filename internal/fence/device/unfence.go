package device

import (
	"context"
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
		return false, fence.Reply{Unavailable: true, NoMetadata: true, Reason: "cannot read the agent's metadata: " + err.Error()}
	case !on.Automatic:
		return false, fence.Reply{Unfit: true, Reason: "the agent is not required for unfencing"}
	}
	return true, fence.Reply{}
}

// unfencesOnlyItself reports whether the agent's on action must run on the target. It returns true if that cannot be
// determined.
func (r *Runner) unfencesOnlyItself(ctx context.Context, d fence.Device) bool {
	on, err := r.onAction(ctx, d.Agent)
	return err != nil || on.OnTarget
}

// reservesOnForUnfencing reports whether the agent's on action is meant to run when the target joins, or on the target
// itself. A reboot must not run it: the node would regain its access before it has rejoined.
func (r *Runner) reservesOnForUnfencing(ctx context.Context, d fence.Device) bool {
	if _, builtIn := r.builtIn(d, ""); builtIn {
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

// isCutOff reports whether the device's status for a node is off. If the status is unknown, the fencing ledger alone decides
// whether the node keeps its resources.
func (u *handle) isCutOff(ctx context.Context, node string) bool {
	if !u.r.supports(ctx, u.d, fence.Status) {
		return false
	}
	res := u.runReadOnly(ctx, fence.Status, node)
	if !res.ok() && res.code != exitOff {
		u.r.log.Warn("cannot check whether the node was cut off; relying on the fencing ledger", "device", u.d.ID, "target", node,
			"reason", res.reason)
	}
	return res.code == exitOff
}

// lacksDisk reports whether a node is cut off from one of several listed disks of a SCSI device. The agents' status is "on" while
// any one disk has the node's key.
func (u *handle) lacksDisk(ctx context.Context, node string) bool {
	disks := strings.FieldsFunc(u.d.Params[fence.DisksParameter], func(c rune) bool { return c == ',' || unicode.IsSpace(c) })
	return slices.Contains(fence.SCSIAgents, u.d.Agent) && len(disks) > 1 && slices.ContainsFunc(disks, func(disk string) bool {
		single := *u
		single.d.Params = maps.Clone(u.d.Params)
		single.d.Params[fence.DisksParameter] = disk
		return single.isCutOff(ctx, node)
	})
}

// hasLocalState reports whether the agent can work without another unfencing. The unfencing of a SCSI agent writes files that
// a reboot removes. Its monitor fails without them, and so does a fencing.
func (u *handle) hasLocalState(ctx context.Context) bool {
	return !slices.Contains(fence.SCSIAgents, u.d.Agent) || u.runReadOnly(ctx, "monitor", "").ok()
}
