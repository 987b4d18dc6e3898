package device

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/agent/catalog"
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

func (j Job) valid() bool { return j.IsValid == nil || j.IsValid() }

// The interval between status polls doubles from firstPause to statusPause. Many machines power off immediately, but a
// slow BMC should not be polled constantly.
const (
	firstPause  = 10 * time.Millisecond
	statusPause = 250 * time.Millisecond
)

// Fence executes a job whose DelayMS has already passed. If requested, it first checks that the device can fence the
// target. It then runs the action and, if the agent allows, verifies the result. It returns within the job's timeout, plus
// the time to end the session.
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
	var err error
	if j.Device, err = r.withSecrets(j.Device); err != nil {
		return fence.Reply{NotRun: true, Reason: err.Error()}
	}
	u := r.newHandle(j.Device, j.Target, forFencing)
	defer u.close()
	u.targetID = j.TargetID
	if j.Action == fence.Status {
		return u.queryPower(ctx, j)
	}
	if delay := u.preActionDelay(ctx, j); !sleep(ctx, delay) {
		return fence.Reply{Reason: fmt.Sprintf("the device's own delay (%v) exceeds the action's timeout", delay)}
	}
	if ctx, err = u.acquire(ctx); err != nil {
		return fence.Reply{Reason: "timed out while the device was busy with other actions"}
	}
	if u.session == nil && r.Identities != nil && j.Device.ReportsGUID() && !r.Identities.HasBMC(j.Device.ID, j.Device.BMCFor(j.Target)) {
		if err := u.identifyBMC(ctx, j.Target); err != nil {
			return fence.Reply{Reason: j.Device.Hide(err.Error())}
		}
	}
	if !j.valid() {
		return staleReply
	}
	if j.NeedsHostCheck {
		if ok, refusal := u.checkTarget(ctx, j); !ok {
			return refusal
		}
	}
	switch {
	case j.OnlyIfOn && (u.isCutOff(ctx, j.Target) || j.CheckOnly && u.lacksDisk(ctx, j.Target)):
		return fence.Reply{CutOff: true, Reason: "the device reports the node as off although the node has kept its resources, so the node stops them first"}
	case j.OnlyIfOn && errors.Is(ctx.Err(), context.Canceled):
		return fence.Reply{NotRun: true, Reason: "the check of the node's access was interrupted"}
	case j.CheckOnly:
		return fence.Reply{OK: true, Unchanged: true, IsUnprepared: !u.hasLocalState(ctx)}
	}
	start := time.Now()
	reply := u.execute(ctx, j)
	reply.TimedOut = !reply.OK && errors.Is(ctx.Err(), context.DeadlineExceeded)
	r.log.Info("fence action completed", "device", j.Device.ID, "op", j.Action, "target", j.Target, "ok", reply.OK,
		"verified", reply.Verified, "reason", reply.Reason, "ms", time.Since(start).Milliseconds())
	return reply
}

// preActionDelay returns how long to wait before the action. Before off or reboot, that is the delay parameter of the
// built-in IPMI agent; installed agents apply it themselves. Before the on step of a reboot, it is power_wait, because
// a power supply that is still shutting down ignores "on".
func (u *handle) preActionDelay(ctx context.Context, j Job) time.Duration {
	switch {
	case j.Action == fence.Status, j.Action == fence.On && !j.Reboot, j.Action != fence.On && u.session == nil:
		return 0
	case j.Action != fence.On:
		return u.session.bmc.delay
	case u.session != nil:
		return u.session.bmc.powerWait
	}
	fallback := time.Duration(0)
	if m, err := u.r.metadata(ctx, u.d.Agent); err == nil && m.Parameter("power_wait") != nil {
		fallback = parseDuration(m.Parameter("power_wait").Default, 0)
	}
	return durationParam(u.d, "power_wait", fallback)
}

// withSecrets returns d with its cibsecret placeholders replaced by the values stored on this node.
func (r *Runner) withSecrets(d fence.Device) (fence.Device, error) {
	params := maps.Clone(d.Params)
	for name, value := range params {
		plain, err := catalog.Finder{Root: r.root}.Secret(d.ID, name, value)
		if err != nil {
			return d, err
		}
		params[name] = plain
		if plain != value {
			d.Stashed = append(slices.Clip(d.Stashed), plain)
		}
	}
	d.Params = params
	return d, nil
}

// sleep pauses for d. It returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
