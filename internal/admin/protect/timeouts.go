package protect

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib/edit"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
)

// This file plans the changes of the timeouts in a cluster that already has watchdogs. Three times must stay in this
// order after every step: the delay of the quorum device's vote, the watchdog timeout, and the cluster's wait. They
// therefore grow from the last to the first.

// shortDeviceTimeout is the timeout of the quorum device that --fast of release 0.5.0 has stored, together with a
// watchdog timeout of 8 s.
const shortDeviceTimeout = 4 * time.Second

// RestoreDeviceTimeout removes shortDeviceTimeout from c, and reports whether it was there.
func RestoreDeviceTimeout(c *conf.Corosync) bool {
	if deviceTimeout(c) != shortDeviceTimeout {
		return false
	}
	c.UpdateDevice(conf.DeviceChange{Options: map[string]string{"timeout": ""}})
	return true
}

// deviceTimeout returns the timeout of the quorum device, or 0 if there is no device.
func deviceTimeout(c *conf.Corosync) time.Duration {
	if c.Device() == nil {
		return 0
	}
	ms, _ := strconv.ParseUint(c.Device().Options["timeout"], 10, 31) // an invalid value selects the default
	return cmp.Or(time.Duration(ms)*time.Millisecond, conf.DefaultDeviceTimeout)
}

// planDeviceTimeout adds a step for NotFast, unless all nodes have both stored and loaded the timeout.
func (p *planner) planDeviceTimeout() error {
	if p.Speed != NotFast {
		if p.Method == ByWatchdog && deviceTimeout(p.corosync) == shortDeviceTimeout {
			p.note("The timeout of the quorum device is only %v, so a takeover after a split can take twice as long. "+
				"To restore it and the watchdog timeout, run 'pcs cluster protect --no-fast'.", shortDeviceTimeout)
		}
		return nil
	}
	for _, n := range p.Nodes {
		c, err := conf.ParseCorosync(n.Corosync)
		if err != nil {
			return err
		}
		isStored := !RestoreDeviceTimeout(c)
		isLoaded := c.Device() == nil || n.State.Device == nil || n.State.Device.Config.Timeout == deviceTimeout(c)
		if !isStored || !isLoaded {
			p.add(SetDeviceTimeout, p.names, "set the timeout of the quorum device to %v, and wait for its vote", deviceTimeout(c))
			break
		}
	}
	return nil
}

// setsWatchdogTimeout reports whether the plan also sets the timeout of the watchdogs that are already configured.
func (p *planner) setsWatchdogTimeout() bool {
	return p.Speed == NotFast || (p.Speed == Fast && p.WatchdogTimeout != 0)
}

// planTimeout adds a step if the watchdog of n has to change. It returns the timeout that the node has afterwards, which
// may be longer than the requested one if the device has rounded it.
func (p *planner) planTimeout(n Node, current time.Duration) (time.Duration, error) {
	s, wanted := n.Watchdog, cmp.Or(p.WatchdogTimeout, max(current, DefaultWatchdogTimeout))
	switch {
	case !p.setsWatchdogTimeout():
		return current, nil
	case !s.CanSetTimeout:
		return 0, fmt.Errorf("gpcsd or the watchdog process of %s is from an older release. Upgrade gpcs there if necessary, and then run "+
			"'pcs cluster stop %[1]s' and 'pcs cluster start %[1]s', which moves its resources", n.Name)
	case s.Armed == "" && wanted == current, time.Duration(s.RequestedTimeoutS)*time.Second == wanted:
		return current, nil
	}
	p.add(SetWatchdogTimeout, []string{n.Name}, "set the watchdog timeout to %v, now and at each start", wanted)
	p.Steps[len(p.Steps)-1].Arm = api.ArmRequest{TimeoutS: int(wanted / time.Second), SetTimeout: true}
	return wanted, nil
}

// planLongerWait inserts a step before the first change of a watchdog, if the cluster's wait would be too short afterwards.
func (p *planner) planLongerWait() {
	at := slices.IndexFunc(p.Steps, func(s Step) bool { return s.Kind == SetWatchdogTimeout })
	if at < 0 || fence.WaitCovers(p.CIB, p.Now.Unix(), p.longestTimeout) {
		return
	}
	pair := p.waitProperty()
	p.Steps = slices.Insert(p.Steps, at, Step{Kind: ExtendWait, Hosts: p.names, Description: "set " + pair.Name + "=" + pair.Value})
}

func (p *planner) hasStep(kind Kind) bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Kind == kind })
}

// Extend is the step ExtendWait, and changes f.CIB.
func Extend(f Facts) error {
	p, err := decide(f)
	if err != nil || !p.hasStep(ExtendWait) {
		return err
	}
	return p.set(f.CIB, edit.Pairs{p.waitProperty()})
}
