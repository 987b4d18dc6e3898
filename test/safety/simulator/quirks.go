package simulator

import (
	"encoding/json"
	"strings"

	"gpcs/internal/engine/fencer"
	"gpcs/internal/fence"
	"gpcs/test/safety/oracle"
)

// quirk is a way in which a real device or its agent misreports the power of a machine. Pacemaker is safe with each
// quirk as it is simulated here, so gpcs must be safe too.
type quirk int

const (
	noQuirk quirk = iota
	// namesUnusedOutlet and namesSpareMachine are configuration mistakes. The status is always "off".
	namesUnusedOutlet
	namesSpareMachine
	// pauseReadsAsOff is the behaviour of fence_lpar during a live migration, and of fence_vmware_rest.
	pauseReadsAsOff
	// With knowsFirstHypervisor and knowsSecondHypervisor, a machine on the other hypervisor is "off" and cannot be
	// fenced, as with fence_xvm.
	knowsFirstHypervisor
	knowsSecondHypervisor
	// failsWhileStopping is the behaviour of the agents for clouds: all actions fail in a transitional state.
	failsWhileStopping
)

// verifies reports whether gpcs reboots with this device by off, status and on. It runs any other agent's own reboot.
func (d *device) verifies() bool { return d.quirk == noQuirk && d.feed != storageFeed }

// failsFor reports whether the device cannot switch target now.
func (d *device) failsFor(target *host) bool {
	return d.quirk == knowsFirstHypervisor && target.hypervisor != 0 || d.quirk == knowsSecondHypervisor && target.hypervisor != 1 ||
		d.quirk == failsWhileStopping && target.w.now < target.stoppingUntil
}

// status returns the result of the agent's status action.
func (d *device) status(target *host) (off, ok bool) {
	switch d.quirk {
	case namesUnusedOutlet, namesSpareMachine:
		return true, true
	case pauseReadsAsOff:
		return target.stalled || !d.isOn(target), true
	case knowsFirstHypervisor, knowsSecondHypervisor:
		return d.failsFor(target) || !d.isOn(target), true
	}
	return !d.isOn(target), !d.failsFor(target)
}

// skipsPowerOff reports whether the agent succeeds without switching a running machine off. The agents' common library
// does that if the status is "off".
//
// No cluster manager survives that in a fencing that is necessary, and the oracle reports a needless one. A device therefore skips
// the power-off only if it is a second level, and the first level was not tried.
func (f *fenceState) skipsPowerOff(d *device, target *host) bool {
	at, tried := f.bmcTriedAt[target]
	return d.quirk == namesUnusedOutlet && d.isOn(target) && (!tried || f.w.now-at > 2*fencingAllowance)
}

// noteJob records an attempt to fence a machine with its BMC.
func (f *fenceState) noteJob(j fence.Job) {
	if strings.HasPrefix(j.Device.ID, "board-") && takesDown(j) {
		f.bmcTriedAt[f.w.hostNamed(j.Target)] = f.w.now
	}
}

// noteOrder calls noteJob for a job that is sent to another node, and that may never arrive.
func (f *fenceState) noteOrder(s fencer.Send) {
	var m struct{ Order fence.Job }
	if f.layout == bmcsThenWrongOutlet && json.Unmarshal(s.Payload, &m) == nil {
		f.noteJob(m.Order)
	}
}

// reportsPowerOff reports whether the devices' status may end the tolerance for h.
func (f *fenceState) reportsPowerOff(h *host) bool {
	switch f.layout {
	case sharedBMCs, oneBMCEach, bmcsThenFeeds, bmcsThenWrongOutlet, nativeReboot:
		return true
	case wrongBMC:
		return h.index != 0
	}
	return false
}

// setStorageAccess cuts a machine off from its storage, or unfences it.
func (f *fenceState) setStorageAccess(h *host, on bool) {
	if on != h.cutOff {
		return
	}
	f.w.logf("fabric: %s on=%v", h.name, on)
	if h.cutOff = !on; on {
		h.report(oracle.StorageOn)
		return
	}
	f.w.stats.Fenced++
	h.report(oracle.StorageOff)
}
