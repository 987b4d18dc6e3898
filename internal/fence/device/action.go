package device

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/fence"
)

// A job's action is one of the cluster's actions: off, on or reboot. The agent's action is the name that the agent
// receives. The two differ if the agent lacks an action, or if pcmk_ACTION_action renames it.

// execute runs the off, on or reboot of a job.
func (h *handle) execute(ctx context.Context, j Job) fence.Reply {
	if !h.mayAct(j) {
		return invariantReply
	}
	support := h.rebootSupport(ctx)
	endsReboot := j.Action == fence.On && j.Reboot
	isUnfencing := j.Action == fence.On && !j.Reboot
	switch {
	case endsReboot && !support.maySwitchOn:
		return h.leaveOff(j, support)
	case isUnfencing && h.mustRunOnOtherNode(ctx, j.Target):
		reason := fmt.Sprintf("agent %s can unfence only the node that runs it", h.device.Agent)
		return fence.Reply{Unavailable: true, Reason: reason}
	}
	action := h.chooseAction(ctx, j, support)
	reply := h.runAndVerify(ctx, j, h.device.Action(action))
	reply.RanReboot = j.MayReboot && action == fence.Reboot
	reply.StaysOff = reply.OK && action == fence.Off && support.isKnownToStayOff()
	return reply
}

// rebootSupport describes the part that a device can take in a reboot.
type rebootSupport struct {
	// metadataErr is set if the agent's metadata cannot be read. The other fields are then false, so a node is rebooted
	// as configured, but is not switched on by a separate action.
	metadataErr error
	// lacksReboot is true if the agent has no reboot action; see Runner.canReboot.
	lacksReboot bool
	// maySwitchOn is true if a reboot may end with the agent's on action.
	maySwitchOn bool
}

func (s rebootSupport) isKnownToStayOff() bool { return s.metadataErr == nil && !s.maySwitchOn }

func (h *handle) rebootSupport(ctx context.Context) rebootSupport {
	r, d := h.runner, h.device
	switch canReboot, err := r.canReboot(ctx, d); {
	case err != nil:
		return rebootSupport{metadataErr: err}
	case !canReboot:
		return rebootSupport{lacksReboot: true}
	}
	return rebootSupport{maySwitchOn: r.supports(ctx, d, fence.On) && !r.reservesOnForUnfencing(ctx, d)}
}

// chooseAction returns the cluster action that fulfills a job with this agent. Off and reboot both fence the target, so
// one replaces the other if the agent requires that.
func (h *handle) chooseAction(ctx context.Context, j Job, support rebootSupport) string {
	// The job is the off of a reboot. That split is safe only if the agent's own reboot is the same sequence. Otherwise
	// off may be a slow shutdown, or on may reconnect a node that has not restarted; see usesOnOff.
	if j.MayReboot && !support.lacksReboot && !h.splitsReboot(ctx) {
		return fence.Reboot
	}
	switch j.Action {
	case fence.Off:
		if !h.runner.supports(ctx, h.device, fence.Off) {
			return fence.Reboot
		}
	case fence.Reboot:
		agentAction := h.device.Action(fence.Reboot)
		isMissing := agentAction == fence.Reboot && support.lacksReboot
		// The administrator has mapped reboot to off, or the agent has no reboot. Either way, the target stays off.
		if agentAction == fence.Off || isMissing {
			return fence.Off
		}
	}
	return j.Action
}

// runAndVerify runs one of the agent's own actions. If the agent's status is known to follow the power, it then waits
// for the new state. Any other agent is trusted, as in Pacemaker.
func (h *handle) runAndVerify(ctx context.Context, j Job, agentAction string) fence.Reply {
	if agentAction == fence.Reboot && h.emulatesReboot(j.Target) {
		return h.rebootByOffOn(ctx, j)
	}
	reply := h.runWithRetries(ctx, j, agentAction)
	if !reply.OK || !h.statusFollowsPower(ctx) {
		return reply
	}
	switch {
	case agentAction == fence.Off:
		return h.verifyOff(ctx, j)
	case agentAction == fence.On && j.Reboot:
		return h.awaitPowerOn(ctx, j)
	}
	return reply
}

// statusFollowsPower reports whether the agent's status is known to change as soon as off or on has taken effect.
func (h *handle) statusFollowsPower(ctx context.Context) bool {
	return h.isBuiltInIPMI() || h.usesOnOff(ctx)
}

// emulatesReboot reports whether the built-in IPMI agent reboots target with separate commands for off and on. A node
// that reboots itself uses a power cycle instead, because it could not send the second command.
func (h *handle) emulatesReboot(target string) bool {
	return h.isBuiltInIPMI() && !h.session.bmc.cycle && target != h.runner.Node
}

// rebootByOffOn is the built-in IPMI agent's reboot for method=onoff. As with fence_ipmilan, it succeeds once the
// machine was off, even if the machine does not start.
func (h *handle) rebootByOffOn(ctx context.Context, j Job) fence.Reply {
	reply := h.runAndVerify(ctx, j, fence.Off)
	if !reply.OK || !ctxtime.Sleep(ctx, h.session.bmc.powerWait) {
		return reply
	}
	if res := h.call(ctx, fence.On, j.Target); !res.ok() {
		h.runner.log.Warn("failed to power on a fenced node",
			"device", h.device.ID, "target", j.Target, "reason", res.reason)
	}
	return reply
}

// usesOnOff reports whether the agent itself reboots with the sequence off, status, on. An agent declares that with the
// parameter method, whose value is onoff unless the device or the metadata gives another.
//
// Nothing else in the metadata tells what reboot does. It can be a reset while off is a slow shutdown, it can recreate
// a guest that off destroys, and it can isolate a node that on would reconnect without a restart.
func (h *handle) usesOnOff(ctx context.Context) bool {
	if h.isBuiltInIPMI() {
		return !h.session.bmc.cycle
	}
	m, err := h.runner.metadata(ctx, h.device.Agent)
	if err != nil {
		return false
	}
	parameter := m.Parameter("method")
	if parameter == nil {
		return false
	}
	method := cmp.Or(h.device.Params["method"], parameter.Default, methodOnOff)
	return strings.EqualFold(method, methodOnOff) && h.runner.hasAction(ctx, h.device, fence.Status)
}

// splitsReboot reports whether the cluster's off and on have the same effect as the agent's reboot. Recovery can then
// begin as soon as the machine is off.
func (h *handle) splitsReboot(ctx context.Context) bool {
	if !h.usesOnOff(ctx) {
		return false
	}
	for _, action := range []string{fence.Off, fence.On} {
		isRenamed := h.device.Action(action) != action // the agent's reboot would not run the other action
		if isRenamed || !h.runner.hasAction(ctx, h.device, action) {
			return false
		}
	}
	return !h.runner.reservesOnForUnfencing(ctx, h.device)
}

// canReboot reports whether the device's agent has a reboot action. An agent without one disconnects a node from its
// storage or network. Reconnecting a node that was not rebooted would let it write to data that other nodes now use. If
// the metadata cannot be read, canReboot returns an error, and the caller must not switch the node on.
func (r *Runner) canReboot(ctx context.Context, d fence.Device) (bool, error) {
	if r.usesBuiltInIPMI(d) {
		return true, nil
	}
	m, err := r.metadata(ctx, d.Agent)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(m.Actions, func(a metadata.Action) bool { return a.Name == fence.Reboot }), nil
}

// leaveOff returns the reply to the on step of a reboot if the device must not switch the target on.
func (h *handle) leaveOff(j Job, support rebootSupport) fence.Reply {
	if err := support.metadataErr; err != nil {
		reason := fmt.Sprintf("cannot determine whether agent %s supports reboot: %v", h.device.Agent, err)
		return fence.Reply{Reason: reason}
	}
	h.runner.log.Info("node stays off: the fence agent lacks the reboot or on action, or uses on for unfencing",
		"device", h.device.ID, "target", j.Target)
	return fence.Reply{OK: true, StaysOff: true}
}

// runWithRetries repeats an action until it succeeds, the job becomes invalid, or its attempts or time are used up.
func (h *handle) runWithRetries(ctx context.Context, j Job, agentAction string) fence.Reply {
	var last result
	for try := range max(1, j.Retries) {
		if try > 0 && !ctxtime.Sleep(ctx, retryPause) {
			break
		}
		if !j.isValid() { // also before the first attempt, because the host check can take long
			return staleReply
		}
		last = h.call(ctx, agentAction, j.Target)
		if last.ok() {
			return fence.Reply{OK: true}
		}
	}
	return fence.Reply{Unavailable: last.notInstalled, Reason: last.reason}
}
