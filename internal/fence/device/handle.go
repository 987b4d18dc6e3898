package device

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device/ipmi"
)

// handle holds the state of a device during one job, monitor, query or test, which can run several actions. Only one
// goroutine uses it.
type handle struct {
	runner  *Runner
	device  fence.Device // with its secrets
	purpose purpose
	// targetID is the node ID of the target, or 0 if the target is not a cluster node or there is none.
	targetID uint32
	// session is the IPMI session of the built-in agent, or nil for other agents. newHandle sets it.
	session *session
	// release frees the device. acquire sets it, and close calls and clears it.
	release func()
	// succeeded holds the agent's actions that have succeeded. call adds to it. Only assertions read it.
	succeeded map[string]bool
}

// noTarget is the target of an action that concerns no node, such as monitor or list.
const noTarget = ""

// newHandle returns a handle for d, whose secrets must have been resolved. target may be noTarget.
func (r *Runner) newHandle(d fence.Device, target string, p purpose) *handle {
	h := &handle{runner: r, device: d, purpose: p, succeeded: map[string]bool{}}
	bmc, isBuiltIn := r.builtInIPMI(d, target)
	if !isBuiltIn {
		return h
	}
	h.session = &session{bmc: bmc, suites: &r.suites}
	if r.Identities != nil {
		h.session.check = func(ctx context.Context, c *ipmi.Client) error { return h.checkIdentity(ctx, c, target) }
	}
	return h
}

// isBuiltInIPMI reports whether the built-in IPMI agent runs the device's actions.
func (h *handle) isBuiltInIPMI() bool { return h.session != nil }

// builtInIPMI returns the BMC settings of a device that the built-in IPMI agent should run. An installed agent is
// preferred for IPMI 1.5 and for a device that uses an action which is not built in, such as diag.
func (r *Runner) builtInIPMI(d fence.Device, target string) (bmcSettings, bool) {
	bmc, ok := parseIPMI(d, target)
	if !ok {
		return bmcSettings{}, false
	}
	prefersInstalled := bmc.Version == ipmi.V15 || needsOtherIPMIAction(d)
	if prefersInstalled && r.isInstalled(d) {
		return bmcSettings{}, false
	}
	return bmc, true
}

// usesBuiltInIPMI reports whether the built-in IPMI agent runs a device.
func (r *Runner) usesBuiltInIPMI(d fence.Device) bool {
	_, ok := r.builtInIPMI(d, noTarget)
	return ok
}

// needsOtherIPMIAction reports whether pcmk_ACTION_action names an action that the built-in IPMI agent lacks.
func needsOtherIPMIAction(d fence.Device) bool {
	for _, action := range []string{fence.Reboot, fence.Off, fence.On, fence.Status, "monitor"} {
		if !slices.Contains(ipmiActions, d.Action(action)) {
			return true
		}
	}
	return false
}

func (r *Runner) isInstalled(d fence.Device) bool {
	_, err := r.agentPath(d)
	return err == nil
}

// close ends the session and then frees the device, so that the next use finds a free session on the BMC. It may be
// called more than once.
func (h *handle) close() {
	if h.session != nil {
		h.session.close()
	}
	if h.release != nil {
		h.release()
		h.release = nil
	}
}

// finishGrace is how long an installed agent may continue an optional action that has been canceled. A killed agent
// cannot log out, and its session can then block the device for a minute.
const finishGrace = time.Second

// call runs one action of the agent on target, which may be noTarget. Secrets are masked in the result's reason.
func (h *handle) call(ctx context.Context, action, target string) result {
	var res result
	switch {
	case h.isBuiltInIPMI():
		res = h.callIPMI(ctx, action)
	case h.purpose.isOptional() && ctx.Err() == nil:
		res = h.callWithGrace(ctx, action, target)
	default:
		res = h.runner.run(ctx, h.withNodeID(ctx, target), action, target)
	}
	if res.ok() {
		h.succeeded[action] = true
	}
	h.updateBackoff(ctx, res, action)
	if res.hasStatus() && h.identifiesBMCAfterCall() { // only after the agent's own login has worked
		_ = h.identifyBMC(ctx, target) // the plans use the recorded result
	}
	res.reason = h.device.Hide(res.reason)
	return res
}

// runReadOnly runs a cluster action that changes nothing, with the device's timeout and retries for that action.
func (h *handle) runReadOnly(ctx context.Context, action, target string) result {
	if ms := h.device.TimeoutMS(0, action); ms > 0 {
		limited, cancel := context.WithTimeout(ctx, time.Duration(ms)*time.Millisecond)
		defer cancel()
		ctx = limited
	}
	attempts := h.device.Retries(action)
	if h.purpose.isOptional() { // each failed login brings the account closer to being locked
		attempts = 1
	}
	for attempt := 1; ; attempt++ {
		res := h.call(ctx, h.device.Action(action), target)
		reportsOff := action == fence.Status && res.code == exitOff
		if res.ok() || reportsOff {
			return res
		}
		if attempt >= attempts || !ctxtime.Sleep(ctx, retryPause) {
			return res
		}
	}
}

// callIPMI runs one action of the built-in IPMI agent, and logs it if the device's parameters ask for verbose output.
func (h *handle) callIPMI(ctx context.Context, action string) result {
	res := h.session.call(ctx, action)
	level := h.device.Params["verbose_level"]
	hasVerboseLevel := level != "" && level != "0"
	if hasVerboseLevel || builtin.FenceTrue(h.device.Params["verbose"]) {
		h.runner.log.Info("IPMI action completed",
			"device", h.device.ID, "op", action, "code", res.code, "reason", h.device.Hide(res.reason))
	}
	return res
}

// callWithGrace runs an installed agent, and lets it continue for finishGrace after ctx has ended.
func (h *handle) callWithGrace(ctx context.Context, action, target string) result {
	lingering, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(finishGrace, cancel) })
	defer stop()
	return h.runner.run(lingering, h.withNodeID(lingering, target), action, target)
}

// identifiesBMCAfterCall reports whether this use also reads the GUID of the device's BMC, in a separate session.
func (h *handle) identifiesBMCAfterCall() bool {
	switch {
	case h.isBuiltInIPMI(): // it reads the GUID after each login
		return false
	case h.purpose == forReading: // a monitor has no target, so only a reading reaches a BMC that depends on the target
		return !h.device.ControlsOneMachine()
	}
	return h.purpose == forMonitor
}

// withNodeID returns the device with the target's node ID in the parameter nodeid, if the agent has that parameter and
// the configuration does not set it.
func (h *handle) withNodeID(ctx context.Context, target string) fence.Device {
	d := h.device
	if target == "" || h.targetID == 0 || d.Params["nodeid"] != "" {
		return d
	}
	if m, err := h.runner.metadata(ctx, d.Agent); err == nil && m.Parameter("nodeid") != nil {
		d.Params = map[string]string{} // the original map is shared
		maps.Copy(d.Params, h.device.Params)
		d.Params["nodeid"] = strconv.FormatUint(uint64(h.targetID), 10)
	}
	return d
}
