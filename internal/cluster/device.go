package cluster

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qdevice/conn"
	"gpcs/internal/cluster/quorum"
)

// Device holds the settings of a quorum device of model net from corosync.conf.
type Device struct {
	// Config holds the device's own settings. Cluster fills in the fields that describe the cluster and its nodes.
	qdevice.Config
	Commands conn.Commands
}

// device is this node's quorum device client. Only the loop may use it, except for status.
type device struct {
	client *conn.Client
	// core is nil if no quorum device is configured or its client is stopped.
	core *qdevice.Core
	// steps queues the calls to core that stepDevice has yet to complete. It is empty outside stepDevice.
	steps []func(now time.Duration) []qdevice.Effect
	// trialEnd is the time, measured from boot, until which quorum is computed without a newly added device.
	// startDeviceTrial sets it, and applyVotes resets it to 0.
	trialEnd time.Duration
	// status is the status after the last step, or nil if core is nil. Any goroutine may read it.
	status atomic.Pointer[qdevice.Status]
}

// openDevice starts the quorum device client and returns a function that stops it.
func (c *Cluster) openDevice(ctx context.Context) func() {
	c.device.client = conn.New(ctx, c.opt.Machine, c.opt.Root, c.opt.Log, func(n conn.Event) {
		c.inbox.Put(func() {
			if core := c.device.core; core != nil {
				c.stepDevice(func(now time.Duration) []qdevice.Effect { return n(core, now) })
			}
		})
	})
	c.configureDevice()
	return c.device.client.Close
}

// startDeviceTrial reports whether the members would lose quorum if a new quorum device were counted before it has
// given its vote. In that case, it starts a trial period in which the previous votes stay in effect. The period ends
// when the device votes, or after its sync timeout.
func (c *Cluster) startDeviceTrial() bool {
	v, q, m := c.core.View(), c.config.quorum(), c.core.Memory()
	m.Expected = q.ResetExpected()
	quorate := func(device bool) bool { return q.Evaluate(v.IDs(), m, device, quorum.Override{}).Quorate }
	if v == nil || !v.Quorum.Quorate || quorate(false) || !quorate(true) {
		return false
	}
	if c.device.trialEnd == 0 {
		c.device.trialEnd = c.opt.Machine.SinceBoot() + c.config.Device.Sync
	}
	return true
}

// configureDevice applies the configured quorum device settings, and reports whether a device is in use.
func (c *Cluster) configureDevice() bool {
	c.setWarning("device configured", c.config.DeviceError)
	d := c.config.Device
	if d == nil || c.config.DeviceStopped {
		c.leaveDevice()
		return false
	}
	cfg := d.Config
	cfg.Cluster, cfg.Self, cfg.Nodes, cfg.Version = c.config.Name, c.self.ID, slices.Sorted(slices.Values(c.config.ids())), c.config.Version
	cfg.Votes, cfg.Token, cfg.Tolerance, cfg.Tick = c.config.DeviceVotes, c.config.Token, c.mesh.Tolerance(), membership.TickLength
	c.device.client.Commands = d.Commands
	if core := c.device.core; core != nil {
		c.stepDevice(func(now time.Duration) []qdevice.Effect { return core.Configure(now, cfg) })
		return true
	}
	c.device.core = qdevice.New(c.opt.Machine.SinceBoot(), cfg, c.leaseFile.Expiry)
	c.tickDevice()
	if v := c.core.View(); v != nil {
		c.notifyDevice(v)
	}
	return true
}

// leaveDevice disconnects from the qnetd server and gives up its vote.
func (c *Cluster) leaveDevice() {
	if c.device.core == nil {
		return
	}
	c.stepDevice(c.device.core.Leave)
	c.device.core = nil
	c.device.status.Store(nil)
	c.setWarning("device", "")
	c.applyEffects(c.core.StepView(membership.Device{}, time.Now()))
}

// tickDevice runs the timers of the quorum device client, and ends an expired trial period.
func (c *Cluster) tickDevice() {
	if c.device.core == nil {
		return
	}
	if c.device.trialEnd > 0 && c.opt.Machine.SinceBoot() >= c.device.trialEnd {
		c.applyVotes()
	}
	c.device.core.SetProbing(c.opt.Machine.SinceBoot(), c.core.IsPeerLeaving())
	if due := c.device.core.Tick(c.opt.Machine.SinceBoot()); len(due) > 0 {
		c.stepDevice(func(time.Duration) []qdevice.Effect { return due })
	}
}

// notifyDevice informs the quorum device client that a view was installed.
func (c *Cluster) notifyDevice(v *membership.View) {
	if core := c.device.core; core != nil {
		c.stepDevice(func(now time.Duration) []qdevice.Effect {
			core.SetStandby(qdevice.AllInStandby(c.Document(), v.IDs()))
			return core.Entered(now, v)
		})
	}
}

// stepDevice runs one step of the quorum device core and executes its effects in order. If an effect causes another
// call of stepDevice, that step is queued until the current one has finished.
func (c *Cluster) stepDevice(step func(now time.Duration) []qdevice.Effect) {
	d := &c.device
	if d.steps = append(d.steps, step); len(d.steps) > 1 {
		return // the outer call runs this step
	}
	for ; len(d.steps) > 0; d.steps = d.steps[1:] {
		for _, e := range d.steps[0](c.opt.Machine.SinceBoot()) {
			switch e := e.(type) {
			case qdevice.Vote:
				c.applyEffects(c.core.StepView(e.Device, time.Now()))
				if e.Votes && d.trialEnd > 0 {
					c.applyVotes()
				}
			case qdevice.Warning:
				c.setDeviceWarning(e.Text)
			default:
				d.client.Do(e)
			}
		}
	}
	status := d.core.Status(c.opt.Machine.SinceBoot(), time.Now())
	if status.State == qdevice.Connected {
		status.Address = d.client.ServerAddress()
	}
	d.status.Store(&status)
}

func (c *Cluster) setDeviceWarning(text string) {
	text = report.Capitalize(text) // the status shows the text as a sentence
	switch {
	case c.warnings["device"] == text:
		return
	case text != "":
		c.opt.Log.Warn("no vote from the quorum device", "why", text)
	default:
		c.opt.Log.Info("quorum device vote restored")
	}
	c.setWarning("device", text)
	c.publish()
}
