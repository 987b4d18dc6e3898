package device

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device/ipmi"
)

// handle holds the state of a device during one job, monitor, query or test, which can run several actions.
type handle struct {
	r       *Runner
	d       fence.Device // with its secrets
	purpose purpose
	// targetID is the node ID of the target, or 0 if the target is not a cluster node or there is none.
	targetID uint32
	session  *session // IPMI session of the built-in agent, or nil for other agents
	release  func()   // frees the device; nil until it has been acquired
}

// newHandle returns a handle for d, whose secrets must have been resolved. target may be "".
func (r *Runner) newHandle(d fence.Device, target string, p purpose) *handle {
	u := &handle{r: r, d: d, purpose: p}
	if b, ok := r.builtIn(d, target); ok {
		u.session = &session{bmc: b, suites: &r.suites}
		if r.Identities != nil {
			u.session.check = func(ctx context.Context, c *ipmi.Client) error { return u.checkIdentity(ctx, c, target) }
		}
	}
	return u
}

// builtIn returns the BMC settings of a device that the built-in IPMI agent should run. An installed agent is preferred
// for IPMI 1.5 and for a device that uses an action which is not built in, such as diag.
func (r *Runner) builtIn(d fence.Device, target string) (bmcSettings, bool) {
	b, ok := parseIPMI(d, target)
	isMissing := func(action string) bool { return !slices.Contains(ipmiActions, d.Action(action)) }
	if ok && (b.Version == ipmi.V15 || slices.ContainsFunc([]string{fence.Reboot, fence.Off, fence.On, fence.Status, "monitor"}, isMissing)) {
		if _, err := r.agentPath(d); err == nil {
			return bmcSettings{}, false
		}
	}
	return b, ok
}

// close ends the session and then frees the device. It may be called more than once.
func (u *handle) close() {
	if u.session != nil {
		u.session.close()
	}
	if u.release != nil {
		u.release()
		u.release = nil
	}
}

// finishGrace is how long an installed agent may continue an optional action that has been canceled. A killed agent
// cannot log out, and its session can then block the device for a minute.
const finishGrace = time.Second

// call runs one action on target, which may be "". Secrets are masked in the result's reason.
func (u *handle) call(ctx context.Context, action, target string) result {
	var res result
	switch {
	case u.session != nil:
		res = u.session.call(ctx, action)
		if level := u.d.Params["verbose_level"]; builtin.FenceTrue(u.d.Params["verbose"]) || level != "" && level != "0" {
			u.r.log.Info("IPMI action completed", "device", u.d.ID, "op", action, "code", res.code, "reason", u.d.Hide(res.reason))
		}
	case u.purpose.isOptional() && ctx.Err() == nil:
		lingering, cancel := context.WithCancel(context.WithoutCancel(ctx))
		defer cancel()
		defer context.AfterFunc(ctx, func() { time.AfterFunc(finishGrace, cancel) })()
		res = u.r.run(lingering, u.withNodeID(lingering, target), action, target)
	default:
		res = u.r.run(ctx, u.withNodeID(ctx, target), action, target)
	}
	u.recordLogin(ctx, res, action)
	// A monitor has no target, so only a reading reaches a BMC that depends on the target.
	identifies := u.purpose == forMonitor || u.purpose == forReading && !u.d.ControlsOneMachine()
	if u.session == nil && identifies && (res.ok() || res.code == exitOff) {
		_ = u.identifyBMC(ctx, target) // the plans use the recorded result
	}
	res.reason = u.d.Hide(res.reason)
	return res
}

// withNodeID returns the device with the target's node ID in the parameter nodeid, if the agent has that parameter and
// the configuration does not set it.
func (u *handle) withNodeID(ctx context.Context, target string) fence.Device {
	d := u.d
	if target == "" || u.targetID == 0 || d.Params["nodeid"] != "" {
		return d
	}
	if m, err := u.r.metadata(ctx, d.Agent); err == nil && m.Parameter("nodeid") != nil {
		d.Params = map[string]string{}
		maps.Copy(d.Params, u.d.Params)
		d.Params["nodeid"] = strconv.FormatUint(uint64(u.targetID), 10)
	}
	return d
}
