package device

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/fence"
)

// Job is a fence.Job with the context that this node needs to execute it.
type Job struct {
	fence.Job
	// Reboot is true if the job is part of a reboot of the target.
	Reboot bool
	// IsValid is called before each attempt and reports whether the job is still in force. If it is nil, the job is
	// always valid. Without this check, a job from a lost DC could power off a node that the next DC has already
	// fenced and that is running again.
	IsValid func() bool
}

// staleReply is the reply to a job that is no longer valid.
var staleReply = fence.Reply{Stale: true, Reason: fence.OutdatedReason}

func (j Job) isValid() bool { return j.IsValid == nil || j.IsValid() }

// purpose returns the reason for which the job uses its device.
func (j Job) purpose() purpose {
	switch {
	case j.Action != fence.Status:
		return forFencing
	case j.IsReading:
		return forReading
	}
	return forPowerQuery
}

// The interval between status polls doubles from minPollInterval to maxPollInterval. Many machines power off
// immediately, but a slow BMC should not be polled constantly.
const (
	minPollInterval = 10 * time.Millisecond
	maxPollInterval = 250 * time.Millisecond
)

// retryPause is the time between two attempts of an action.
const retryPause = 250 * time.Millisecond

// Fence executes a job whose DelayMS has already passed. If requested, it first checks that the device can fence the
// target. It then runs the action and, if the agent allows, verifies the result. It returns within the job's timeout,
// plus the time to end the session.
//
// A Status job yields to fencing or, if it is a reading, to every other use. It fails at once during a back-off.
func (r *Runner) Fence(ctx context.Context, j Job) fence.Reply {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(j.TimeoutMS)*time.Millisecond)
	defer cancel()
	if j.OnlyIfAutomatic {
		if ok, refusal := r.checkAutomatic(ctx, j.Device.Agent); !ok {
			return refusal
		}
	}
	resolved, err := r.withSecrets(j.Device)
	if err != nil { // another member may have the secret
		return fence.Reply{NotRun: true, Reason: err.Error()}
	}
	h := r.newHandle(resolved, j.Target, j.purpose())
	defer h.close()
	h.targetID = j.TargetID
	if j.Action == fence.Status {
		return h.queryPower(ctx, j)
	}
	return h.switchTarget(ctx, j)
}

// switchTarget executes an off, on or reboot job.
func (h *handle) switchTarget(ctx context.Context, j Job) fence.Reply {
	if delay := h.preActionDelay(ctx, j); !ctxtime.Sleep(ctx, delay) {
		return fence.Reply{Reason: fmt.Sprintf("the device's own delay (%v) exceeds the action's timeout", delay)}
	}
	ctx, err := h.acquire(ctx)
	if err != nil {
		return fence.Reply{Reason: "timed out while the device was busy with other actions"}
	}
	if ok, refusal := h.checkJob(ctx, j); !ok {
		return refusal
	}
	if j.CheckOnly {
		return fence.Reply{OK: true, Unchanged: true, IsUnprepared: !h.hasLocalState(ctx)}
	}
	start := time.Now()
	reply := h.execute(ctx, j)
	if !h.isBackedByAgent(j, reply) {
		reply = invariantReply
	}
	reply.TimedOut = !reply.OK && errors.Is(ctx.Err(), context.DeadlineExceeded)
	h.runner.log.Info("fence action completed",
		"device", h.device.ID, "op", j.Action, "target", j.Target, "ok", reply.OK,
		"verified", reply.Verified, "reason", reply.Reason, "ms", time.Since(start).Milliseconds())
	return reply
}

// checkJob runs the checks that precede an off, on or reboot. If the action must not run, it returns false and the
// reply.
func (h *handle) checkJob(ctx context.Context, j Job) (bool, fence.Reply) {
	if h.needsBMCIdentity(j.Target) {
		if wrongMachine := h.identifyBMC(ctx, j.Target); wrongMachine != nil {
			return false, fence.Reply{Reason: h.device.Hide(wrongMachine.Error())}
		}
	}
	if !j.isValid() { // the DC may have changed during the delay, or while the device was busy
		return false, staleReply
	}
	if j.NeedsHostCheck {
		if ok, refusal := h.checkTarget(ctx, j); !ok {
			return false, refusal
		}
	}
	if j.OnlyIfOn {
		return h.checkAccess(ctx, j)
	}
	if j.OnlyIfNotCutOff {
		return h.checkRace(ctx)
	}
	return true, fence.Reply{}
}

// preActionDelay returns how long to wait before an off, on or reboot.
func (h *handle) preActionDelay(ctx context.Context, j Job) time.Duration {
	switch {
	case j.Action == fence.On && j.Reboot: // a power supply that is still shutting down ignores "on"
		return h.powerWait(ctx)
	case j.Action == fence.On:
		return 0
	case h.isBuiltInIPMI():
		return h.session.bmc.delay
	}
	return 0 // an installed agent applies its delay parameter itself
}

// powerWait returns the parameter power_wait, the time that the machine needs to follow a power command.
func (h *handle) powerWait(ctx context.Context) time.Duration {
	if h.isBuiltInIPMI() {
		return h.session.bmc.powerWait
	}
	var agentDefault time.Duration
	if m, err := h.runner.metadata(ctx, h.device.Agent); err == nil && m.Parameter("power_wait") != nil {
		agentDefault = parseDuration(m.Parameter("power_wait").Default, 0)
	}
	return durationParam(h.device, "power_wait", agentDefault)
}
