package device

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/fence"
)

// verifyOff polls the machine's status until it is off. An installed agent has already waited for that itself, so only
// a status of "on" can overrule it. If its status cannot be read, the reply is successful but not verified.
func (u *handle) verifyOff(ctx context.Context, j Job) fence.Reply {
	ctx, cancel := u.powerTimeout(ctx)
	defer cancel()
	reason := ""
	for pause := firstPause; ; pause = min(2*pause, statusPause) {
		res := u.call(ctx, fence.Status, j.Target)
		switch {
		case res.code == exitOff:
			return fence.Reply{OK: true, Verified: true}
		case res.ok():
			reason = "the device reports that the machine is still on"
		case reason == "" && u.session == nil:
			u.r.log.Warn("cannot verify that the node is off; relying on the fence agent", "device", u.d.ID, "target", j.Target, "reason", res.reason)
			return fence.Reply{OK: true}
		case reason == "" || ctx.Err() == nil: // after a timeout, keep the more specific earlier reason
			reason = "cannot read the machine's status after switching it off: " + res.reason
		}
		if res.loginRefused || !sleep(ctx, max(pause, statusSleep(u.d))) {
			return fence.Reply{Reason: reason}
		}
	}
}

// queryPower runs a Status job.
func (u *handle) queryPower(ctx context.Context, j Job) (reply fence.Reply) {
	if u.purpose = forPowerQuery; j.IsReading {
		u.purpose = forReading
	}
	if u.backsOff() {
		return fence.Reply{Yielded: true, Reason: "the power status was not queried, because the device recently failed on this node"}
	}
	ctx, err := u.acquire(ctx)
	if err != nil {
		return fence.Reply{Yielded: true, Reason: "the device is busy with other actions"}
	}
	isTarget := true
	if j.NeedsHostCheck {
		isTarget, reply = u.checkTarget(ctx, j)
	}
	if isTarget {
		reply = u.checkPower(ctx, j)
	}
	reply.Yielded = !reply.OK && errors.Is(ctx.Err(), context.Canceled)
	return reply
}

// checkPower checks whether the target is off. Only an agent that can reboot controls power. For other agents, "off"
// means that the target is disconnected from its storage or network.
func (u *handle) checkPower(ctx context.Context, j Job) fence.Reply {
	if reboots, err := u.r.canReboot(ctx, u.d); err != nil || !reboots || !u.r.supports(ctx, u.d, fence.Status) {
		return fence.Reply{Reason: "the device does not report the power status"}
	}
	switch res := u.runReadOnly(ctx, fence.Status, j.Target); res.code {
	case exitOK:
		return fence.Reply{OK: true}
	case exitOff:
		u.r.log.Info("fence device reports that the node is off", "device", u.d.ID, "target", j.Target)
		return fence.Reply{OK: true, PoweredOff: true}
	default:
		return fence.Reply{Reason: res.reason}
	}
}

// powerTimeout applies the power_timeout parameter to ctx if the built-in agent is used and disable_timeout is
// explicitly false. As for installed agents, disable_timeout defaults to true in a cluster.
func (u *handle) powerTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if off := u.d.Params["disable_timeout"]; u.session != nil && off != "" && !builtin.FenceTrue(off) {
		if timeout := (ipmiParams{u.d}).duration("power_timeout"); timeout > 0 {
			return context.WithTimeout(ctx, timeout)
		}
	}
	return context.WithCancel(ctx)
}

// powerOnRetryInterval is how long to wait for a machine to power on before repeating the on action.
const powerOnRetryInterval = 5 * time.Second

// awaitPowerOn polls until the machine is on, and repeats the on action while it stays off. It returns success if the
// status cannot be read.
func (u *handle) awaitPowerOn(ctx context.Context, j Job) fence.Reply {
	retries, err := strconv.Atoi(builtin.FenceValue(u.d.Params["retry_on"]))
	limited := err == nil
	lastOn := time.Now()
	for pause := firstPause; ; pause = min(2*pause, statusPause) {
		if res := u.call(ctx, fence.Status, j.Target); res.code != exitOff {
			return fence.Reply{OK: true, Verified: res.ok()}
		}
		if time.Since(lastOn) >= powerOnRetryInterval {
			if retries--; limited && retries < 0 {
				break
			}
			u.call(ctx, fence.On, j.Target)
			lastOn = time.Now()
		}
		if !sleep(ctx, max(pause, statusSleep(u.d))) {
			break
		}
	}
	return fence.Reply{Reason: "the machine stays off after the on action"}
}

// checkTarget queries whether the device can fence the target. If not, it also returns the reply to send. Only a
// definite answer rules the device out, because a query that fails here may succeed on another member.
func (u *handle) checkTarget(ctx context.Context, j Job) (bool, fence.Reply) {
	checkCtx := ctx
	if j.HostCheckTimeoutMS > 0 {
		limited, cancel := context.WithTimeout(ctx, time.Duration(j.HostCheckTimeoutMS)*time.Millisecond)
		defer cancel()
		checkCtx = limited
	}
	switch can, listed, err := u.queryCanFence(checkCtx, j.Target); {
	case err != nil:
		return false, fence.Reply{NotRun: true, Slow: checkCtx.Err() != nil && ctx.Err() == nil,
			Reason: fmt.Sprintf("cannot query the device's targets from this node: %v", err)}
	case !can:
		return false, fence.Reply{Unfit: true, Reason: fmt.Sprintf("the device does not list the node as a target (it lists %s); "+
			"if it knows the node by another name, set pcmk_host_map", fence.Abbreviate(listed))}
	}
	return true, fence.Reply{}
}

// queryCanFence asks the agent whether it can fence target. If the list action decides, it also returns the list.
func (u *handle) queryCanFence(ctx context.Context, target string) (can bool, listed []string, err error) {
	r, d := u.r, u.d
	check := d.HostCheck()
	if check == "" {
		switch {
		case r.hasAction(ctx, d, "list"):
			check = fence.CheckDynamic
		case r.hasAction(ctx, d, fence.Status):
			check = fence.CheckStatus
		default:
			return true, nil, nil
		}
	}
	if check == fence.CheckStatus {
		if res := u.runReadOnly(ctx, fence.Status, target); res.code != exitOK && res.code != exitOff {
			return false, nil, errors.New(res.reason)
		}
		return true, nil, nil
	}
	res := u.runReadOnly(ctx, "list", "")
	if !res.ok() {
		return false, nil, errors.New(res.reason)
	}
	return fence.Listed(res.out, d.Plug(target)), u.listedNames(res), nil
}

// listedNames returns the names and aliases in the output of the list action, which has one line per machine.
func (u *handle) listedNames(res result) []string {
	return slices.DeleteFunc(fence.SplitList(u.d.Hide(res.out)), func(word string) bool {
		return strings.EqualFold(word, fence.On) || strings.EqualFold(word, fence.Off) // the power status
	})
}

// runReadOnly runs an action that changes nothing, with the device's timeout and retries for that action.
func (u *handle) runReadOnly(ctx context.Context, action, target string) (res result) {
	if ms := u.d.TimeoutMS(0, action); ms > 0 {
		limited, cancel := context.WithTimeout(ctx, time.Duration(ms)*time.Millisecond)
		defer cancel()
		ctx = limited
	}
	for tries := u.d.Retries(action); ; tries-- {
		res = u.call(ctx, u.d.Action(action), target)
		if res.ok() || action == fence.Status && res.code == exitOff || tries <= 1 || u.purpose.isOptional() || !sleep(ctx, statusPause) {
			break
		}
	}
	return res
}

// statusSleep returns the configured minimum interval between status polls, or 0 if there is none.
func statusSleep(d fence.Device) time.Duration { return durationParam(d, "stonith_status_sleep", 0) }
