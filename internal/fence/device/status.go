package device

import (
	"context"
	"errors"
	"strconv"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/fence"
)

// verifyOff polls the machine's status until it is off. An installed agent has already waited for that itself, so only
// a status of "on" can overrule it. If its status cannot be read, the reply is successful but not verified. The
// built-in IPMI agent has only sent a command, so it succeeds only with a status of "off".
func (h *handle) verifyOff(ctx context.Context, j Job) fence.Reply {
	ctx, cancel := h.powerTimeout(ctx)
	defer cancel()
	var reason string
	for polls := 0; ; polls++ {
		res := h.call(ctx, fence.Status, j.Target)
		switch {
		case res.code == exitOff:
			return fence.Reply{OK: true, Verified: true}
		case res.ok():
			reason = "the device reports that the machine is still on"
		case polls == 0 && !h.isBuiltInIPMI(): // a later poll follows a status of "on"
			h.runner.log.Warn("cannot verify that the node is off; relying on the fence agent",
				"device", h.device.ID, "target", j.Target, "reason", res.reason)
			return fence.Reply{OK: true}
		case polls == 0 || ctx.Err() == nil: // after a timeout, keep the more specific earlier reason
			reason = "cannot read the machine's status after switching it off: " + res.reason
		}
		if res.loginRefused { // another login could lock the account
			return fence.Reply{Reason: reason}
		}
		if !ctxtime.Sleep(ctx, h.pollInterval(polls)) {
			return fence.Reply{Reason: reason}
		}
	}
}

// pollInterval returns the pause after a status poll, given the number of earlier polls. The parameter
// stonith_status_sleep sets a minimum.
func (h *handle) pollInterval(earlierPolls int) time.Duration {
	const maxDoublings = 5 // enough to reach maxPollInterval, and few enough to avoid an overflow
	interval := min(minPollInterval<<min(earlierPolls, maxDoublings), maxPollInterval)
	return max(interval, durationParam(h.device, "stonith_status_sleep", 0))
}

// queryPower runs a Status job. Reply.Yielded tells the fencer that a failure says nothing about the device.
func (h *handle) queryPower(ctx context.Context, j Job) fence.Reply {
	if h.backsOff() {
		const reason = "the power status was not queried, because the device recently failed on this node"
		return fence.Reply{Yielded: true, Reason: reason}
	}
	ctx, err := h.acquire(ctx)
	if err != nil {
		return fence.Reply{Yielded: true, Reason: "the device is busy with other actions"}
	}
	reply := h.readPower(ctx, j)
	reply.Yielded = !reply.OK && errors.Is(ctx.Err(), context.Canceled)
	return reply
}

// readPower reads whether the target is off. Only an agent that can reboot controls power. For other agents, "off"
// means that the target is disconnected from its storage or network.
func (h *handle) readPower(ctx context.Context, j Job) fence.Reply {
	if j.NeedsHostCheck {
		if ok, refusal := h.checkTarget(ctx, j); !ok {
			return refusal
		}
	}
	canReboot, err := h.runner.canReboot(ctx, h.device)
	controlsPower := err == nil && canReboot
	if !controlsPower || !h.runner.supports(ctx, h.device, fence.Status) {
		return fence.Reply{Reason: "the device does not report the power status"}
	}
	switch res := h.runReadOnly(ctx, fence.Status, j.Target); res.code {
	case exitOK:
		return fence.Reply{OK: true}
	case exitOff:
		h.runner.log.Info("fence device reports that the node is off", "device", h.device.ID, "target", j.Target)
		return fence.Reply{OK: true, PoweredOff: true}
	default:
		return fence.Reply{Reason: res.reason}
	}
}

// powerTimeout applies the power_timeout parameter to ctx if the built-in agent is used and disable_timeout is
// explicitly false. As for installed agents, disable_timeout defaults to true in a cluster.
func (h *handle) powerTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	disableTimeout := h.device.Params["disable_timeout"]
	hasOwnTimeouts := disableTimeout != "" && !builtin.FenceTrue(disableTimeout)
	if h.isBuiltInIPMI() && hasOwnTimeouts {
		if timeout := (ipmiParams{h.device}).duration("power_timeout"); timeout > 0 {
			return context.WithTimeout(ctx, timeout)
		}
	}
	return context.WithCancel(ctx)
}

// powerOnRetryInterval is how long to wait for a machine to power on before repeating the on action.
const powerOnRetryInterval = 5 * time.Second

// awaitPowerOn polls until the machine is on. While it stays off, awaitPowerOn repeats the on action, up to retry_on
// times if that parameter is set. It returns success if the status cannot be read, because no recovery depends on it.
func (h *handle) awaitPowerOn(ctx context.Context, j Job) fence.Reply {
	retriesLeft, err := strconv.Atoi(builtin.FenceValue(h.device.Params["retry_on"]))
	hasRetryLimit := err == nil
	lastAttempt := time.Now()
	for polls := 0; ; polls++ {
		if res := h.call(ctx, fence.Status, j.Target); res.code != exitOff {
			return fence.Reply{OK: true, Verified: res.ok()}
		}
		if time.Since(lastAttempt) >= powerOnRetryInterval {
			if hasRetryLimit && retriesLeft <= 0 {
				break
			}
			retriesLeft--
			h.call(ctx, fence.On, j.Target) // the next poll shows the result
			lastAttempt = time.Now()
		}
		if !ctxtime.Sleep(ctx, h.pollInterval(polls)) {
			break
		}
	}
	return fence.Reply{Reason: "the machine stays off after the on action"}
}
