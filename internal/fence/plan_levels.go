package fence

import (
	"fmt"
	"slices"
)

// chooseLevels sets p.levels. It leaves them empty if nothing can fulfill the request.
func (p *Plan) chooseLevels() {
	// A configured fence_watchdog device is never run; see watchdog_device.go.
	devices := slices.DeleteFunc(slices.Clone(p.devices.On(AnyNode)), Device.isWatchdog)
	if len(p.req.SwitchOn) > 0 {
		p.resumeReboot(devices)
		return
	}
	if p.chooseUnfencingLevel(devices) {
		return
	}
	if p.req.Device != "" { // the only device that the request allows cannot unfence the target
		return
	}
	if topology := Levels(p.doc, p.req.Target); len(topology) > 0 {
		p.useTopology(topology, devices)
	} else {
		p.useEachDevice(devices)
	}
}

// useTopology selects the usable ones of the configured levels. The reasons against the others become failures.
func (p *Plan) useTopology(topology [][]string, devices []Device) {
	p.hasTopology = true
	for _, ids := range topology {
		if level, err := p.resolveLevel(ids, devices); err != nil {
			p.failures = append(p.failures, err.Error())
		} else {
			p.levels = append(p.levels, level)
		}
	}
}

// useEachDevice makes each device that can fence the target a level. The target's watchdog is the last level.
func (p *Plan) useEachDevice(devices []Device) {
	for _, d := range devices {
		if p.canFence(d) && !p.isUnread(d) {
			p.levels = append(p.levels, []Device{d})
		}
	}
	if p.watchdogRefusal() == "" {
		p.levels = append(p.levels, []Device{watchdogPseudoDevice()})
	}
}

// resolveLevel returns the devices of a topology level, or the reason why the level cannot be used. A level needs all
// of its devices, so one that is unusable rules out the level.
func (p *Plan) resolveLevel(ids []string, devices []Device) ([]Device, error) {
	var level []Device
	for _, id := range ids {
		d, err := p.resolveDevice(id, devices)
		if err != nil {
			return nil, err
		}
		level = append(level, d)
	}
	return level, nil
}

// resolveDevice returns the device that an ID in the fencing topology stands for, or the reason why it cannot be used.
func (p *Plan) resolveDevice(id string, devices []Device) (Device, error) {
	const unusable = "device %s of the fencing topology cannot be used: %s"
	if d, isEnabled := findDevice(devices, id); isEnabled {
		if p.isUnread(d) {
			return Device{}, fmt.Errorf(unusable, id, DisarmedReason)
		}
		// Rules may give the device the right BMC on some member.
		if reason := d.WrongMachine(p.req.Target); reason != "" && !p.canFence(d) {
			return Device{}, fmt.Errorf("a fencing level cannot be used: %s", reason)
		}
		return d, nil
	}
	if !p.devices.isWatchdog(id) {
		return Device{}, fmt.Errorf("device %s of the fencing topology does not exist or is disabled", id)
	}
	if refusal := p.watchdogRefusal(); refusal != "" {
		return Device{}, fmt.Errorf(unusable, id, refusal)
	}
	return watchdogPseudoDevice(), nil
}

// resumeReboot sets up a plan that only powers the target on. It skips unfencing devices, because the target unfences
// itself after it has joined.
func (p *Plan) resumeReboot(devices []Device) {
	p.poweringOn = true
	var level []Device
	for _, id := range p.req.SwitchOn {
		if d, isEnabled := findDevice(devices, id); isEnabled && !d.staysOff() {
			level = append(level, d)
		}
	}
	p.levels = [][]Device{level}
}

// explainNoLevel returns the failure of a plan that has no usable level. It mentions the watchdog only if the
// administrator has set up self-fencing.
func (p *Plan) explainNoLevel() string {
	reason := "no usable fence device is configured for " + p.req.Target
	hasSelfFencing := ByWatchdogs(p.doc, p.req.Now) || len(p.devices.watchdogIDs) > 0 ||
		slices.ContainsFunc(p.devices.On(AnyNode), p.isUnread)
	if refusal := p.watchdogRefusal(); !p.isUnfencing() && hasSelfFencing && refusal != "" {
		reason += ", and " + refusal
	}
	// With a topology, useTopology has already recorded the wrong BMCs.
	if wrong := p.devices.WrongMachine(p.doc, p.req.Target); wrong != "" && !p.hasTopology {
		reason += ": " + wrong
	}
	return reason
}
