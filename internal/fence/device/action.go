package device

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/fence"
)

// execute runs the off, on or reboot of a job.
func (u *handle) execute(ctx context.Context, j Job) fence.Reply {
	r, d := u.r, j.Device
	reboots, err := r.canReboot(ctx, d)
	lacksReboot := err == nil && !reboots
	switchesOn := reboots && r.supports(ctx, d, fence.On) && !r.reservesOnForUnfencing(ctx, d)
	if j.Reboot && j.Action == fence.On && !switchesOn {
		return r.staysOff(j, err)
	}
	if j.Action == fence.On && !j.Reboot && r.Node != "" && r.Node != j.Target && !d.Unfences && r.unfencesOnlyItself(ctx, d) {
		return fence.Reply{Unavailable: true, Reason: fmt.Sprintf("agent %s can unfence only the node that runs it", d.Agent)}
	}
	action := j.Action
	switch {
	case j.MayReboot && !lacksReboot && !u.splitsReboot(ctx):
		action = fence.Reboot
	case action == fence.Off && d.Action(fence.Off) == fence.Off && !r.hasAction(ctx, d, fence.Off):
		action = fence.Reboot
	case action != fence.Reboot:
	case d.Action(fence.Reboot) == fence.Off, d.Action(fence.Reboot) == fence.Reboot && lacksReboot:
		action = fence.Off
	}
	reply := u.runAndVerify(ctx, j, d.Action(action))
	reply.RanReboot = j.MayReboot && action == fence.Reboot
	reply.StaysOff = reply.OK && action == fence.Off && err == nil && !switchesOn
	return reply
}

// runAndVerify runs one of the agent's own actions. If the agent's status is known to follow the power, it then waits
// for the new state. Any other agent is trusted, as in Pacemaker.
func (u *handle) runAndVerify(ctx context.Context, j Job, agentAction string) fence.Reply {
	if agentAction == fence.Reboot && u.session != nil && !u.session.bmc.cycle && j.Target != u.r.Node {
		return u.rebootByOffOn(ctx, j)
	}
	reply := u.runWithRetries(ctx, j, agentAction)
	switch {
	case !reply.OK || u.session == nil && !u.usesOnOff(ctx):
	case agentAction == fence.Off:
		reply = u.verifyOff(ctx, j)
	case agentAction == fence.On && j.Reboot:
		reply = u.awaitPowerOn(ctx, j)
	}
	return reply
}

// rebootByOffOn is the built-in IPMI agent's reboot for method=onoff. As with fence_ipmilan, it succeeds once the
// machine was off, even if the machine does not start.
func (u *handle) rebootByOffOn(ctx context.Context, j Job) fence.Reply {
	reply := u.runAndVerify(ctx, j, fence.Off)
	if reply.OK && sleep(ctx, u.session.bmc.powerWait) {
		if res := u.call(ctx, fence.On, j.Target); !res.ok() {
			u.r.log.Warn("failed to power on a fenced node", "device", u.d.ID, "target", j.Target, "reason", res.reason)
		}
	}
	return reply
}

// usesOnOff reports whether the agent itself reboots with the sequence off, status, on. An agent declares that with the
// parameter method, whose value is onoff unless the device or the metadata gives another. Nothing else in the metadata
// tells what reboot does: it can be a reset while off is a slow shutdown, it can recreate a guest that off destroys, and
// it can isolate a node that on would reconnect without a restart.
func (u *handle) usesOnOff(ctx context.Context) bool {
	if u.session != nil {
		return !u.session.bmc.cycle
	}
	m, err := u.r.metadata(ctx, u.d.Agent)
	if err != nil {
		return false
	}
	method := m.Parameter("method")
	return method != nil && strings.EqualFold(cmp.Or(u.d.Params["method"], method.Default, methodOnOff), methodOnOff) &&
		u.r.hasAction(ctx, u.d, fence.Status)
}

// splitsReboot reports whether the cluster's off and on have the same effect as the agent's reboot. Recovery can then
// begin as soon as the machine is off.
func (u *handle) splitsReboot(ctx context.Context) bool {
	isPlain := func(action string) bool { return u.d.Action(action) == action && u.r.hasAction(ctx, u.d, action) }
	return u.usesOnOff(ctx) && isPlain(fence.Off) && isPlain(fence.On) && !u.r.reservesOnForUnfencing(ctx, u.d)
}

// canReboot reports whether the device's agent has a reboot action. An agent without one disconnects a node from its
// storage or network. Reconnecting a node that was not rebooted would let it write to data that other nodes now use. If
// the metadata cannot be read, canReboot returns an error, and the caller must not switch the node on.
func (r *Runner) canReboot(ctx context.Context, d fence.Device) (bool, error) {
	if _, builtIn := r.builtIn(d, ""); builtIn {
		return true, nil
	}
	m, err := r.metadata(ctx, d.Agent)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(m.Actions, func(a metadata.Action) bool { return a.Name == fence.Reboot }), nil
}

// staysOff returns the reply to the on step of a reboot if the device must not switch the target on. err is the error
// from canReboot.
func (r *Runner) staysOff(j Job, err error) fence.Reply {
	if err != nil {
		return fence.Reply{Reason: fmt.Sprintf("cannot determine whether agent %s supports reboot: %v", j.Device.Agent, err)}
	}
	r.log.Info("node stays off: the fence agent lacks the reboot or on action, or uses on for unfencing", "device", j.Device.ID, "target", j.Target)
	return fence.Reply{OK: true, StaysOff: true}
}

func (u *handle) runWithRetries(ctx context.Context, j Job, agentAction string) fence.Reply {
	var last result
	for try := range max(1, j.Retries) {
		if try > 0 && !sleep(ctx, statusPause) {
			break
		}
		if !j.valid() { // also before the first attempt, because the host check can take long
			return staleReply
		}
		if last = u.call(ctx, agentAction, j.Target); last.ok() {
			return fence.Reply{OK: true}
		}
	}
	return fence.Reply{Unavailable: last.notInstalled, Reason: last.reason}
}
