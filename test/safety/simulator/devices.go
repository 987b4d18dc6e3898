package simulator

import (
	"fmt"
	"slices"
	"time"
)

// fenceState holds the simulated fence devices and the bookkeeping for the fencing invariants.
type fenceState struct {
	w             *world
	hosts         []string // names of the machines that the devices can control
	devices       []*device
	dropReplies   bool      // if true, responses to fencing jobs are dropped
	runningAgents int       // number of running fence agents
	sbd           *sbdSetup // if not nil, SBD replaces the power devices
	scenario

	unattended bool // if true, only the cluster powers machines on

	owners      map[string]ownership
	isRequested map[string]bool       // by target: the administrator has requested a fencing
	actions     map[*host][]time.Time // by target: when a device has executed an off or a reboot
	departed    map[*host]departedFile
	bmcTriedAt  map[*host]time.Duration // when the fencing of each target with its BMC was last ordered
	flights     []*flight
	jobs        []string // the device of each job that was to take a machine down
}

// device is a fence device. It controls the BMCs of machines, one of their two power feeds, or their access to storage.
type device struct {
	id, agent       string
	feed            int // index of the power feed, bmcFeed or storageFeed
	quirk           quirk
	vouched         bool // the administrator states that a status of "off" means no power
	refuses         bool
	lies            bool // reports success without powering off
	slow            time.Duration
	unreachableFrom map[*host]bool
}

func (f *fenceState) device(id string) *device {
	for _, d := range f.devices {
		if d.id == id {
			return d
		}
	}
	panic("no device " + id)
}

// reachable reports whether an agent on the node from can use the device for target. A BMC is reachable only while its
// machine has supply power. As with SCSI reservations, a node without access to the storage cannot cut off another.
func (d *device) reachable(from, target *host) bool {
	return !d.unreachableFrom[from] && !d.refuses && (d.feed != bmcFeed || target.hasSupply()) && (!from.cutOff || from == target)
}

func (d *device) isOn(target *host) bool {
	switch d.feed {
	case bmcFeed:
		return target.chassis && target.hasSupply()
	case storageFeed:
		return !target.cutOff
	}
	return target.feeds[d.feed]
}

// Values of device.feed for the devices that are not power switches.
const (
	bmcFeed     = -1
	storageFeed = -2
)

func (f *fenceState) setPower(d *device, target *host, on bool) {
	if d.feed == storageFeed {
		f.setStorageAccess(target, on)
		return
	}
	was := target.power
	if d.feed >= 0 {
		target.feeds[d.feed] = on
	} else {
		target.chassis = on
	}
	f.w.logf("%s: %s on=%v", d.id, target.name, on)
	switch {
	case was && !target.shouldRun():
		f.w.stats.Fenced++
		target.applyPower()
	case !was && target.shouldRun():
		f.w.after(f.w.between(token/2, 3*token), target.applyPower)
	}
	if !on {
		f.w.after(f.w.between(12*token, maxPowerOnDelay), func() { f.restorePower(d, target) })
	}
}

// maxPowerOnDelay is the maximum time after which the administrator looks at a machine that was powered off.
const maxPowerOnDelay = 20 * token

// restorePower simulates an administrator who powers a machine on if the cluster has not done so. It waits while the
// machine is being fenced.
func (f *fenceState) restorePower(d *device, target *host) {
	if f.unattended {
		return
	}
	if f.inProgress(target) {
		f.w.after(f.w.between(token, 4*token), func() { f.restorePower(d, target) })
		return
	}
	if !d.isOn(target) {
		f.setPower(d, target, true)
	}
}

// inProgress reports whether any node is fencing target. The simulator must not change its power state meanwhile.
func (f *fenceState) inProgress(target *host) bool {
	return f != nil && slices.ContainsFunc(f.w.hosts, func(h *host) bool { return h.d != nil && h.d.engine.fencing.core.Fencing(target.name) })
}

// hasSupply reports whether the mains and at least one of the two power feeds are on.
func (h *host) hasSupply() bool { return h.mains && (h.feeds[0] || h.feeds[1]) }

func (h *host) shouldRun() bool { return h.hasSupply() && h.chassis }

// applyPower powers the machine on or off according to its supply and its power switch.
func (h *host) applyPower() {
	switch {
	case h.shouldRun():
		h.powerOn()
	case h.power:
		h.powerOff()
	}
}

// setMains connects or disconnects the mains. Faults use the mains; fence devices use the feeds and the switch.
func (h *host) setMains(in bool) {
	h.mains = in
	h.applyPower()
}

func (h *host) resetPowerSwitches() {
	h.mains, h.chassis, h.feeds = true, true, [2]bool{true, true}
}

func (h *host) idText() string { return fmt.Sprint(h.id) }
