package fence

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// A node that is silent may only be paused, so it stays a member for one tolerance. Meanwhile, the cluster asks the
// power devices for the node's status. If they report that the node is off, the wait ends, and the first fencing level
// runs without delays.
//
// The off action is not a second proof, because the agents' common library skips it if the status is "off". A device's
// "off" therefore counts only if all of the following hold:
//
//   - Its agent reports "off" only for a machine without power, or an administrator vouches for that.
//   - It has reported "on" for the node's current daemon, with its current parameters.
//   - All devices of the first level agree. Without levels, all devices of the node agree.

// agentsWithReliableOff lists the agents that, by their source, report neither a paused nor an unknown machine as off.
var agentsWithReliableOff = []string{
	"fence_aws", "fence_azure_arm", "fence_gce", "fence_idrac", "fence_ilo", "fence_ilo2", "fence_ilo3", "fence_ilo4",
	"fence_ilo5", "fence_imm", "fence_ipmilan", "fence_ipmilanplus", "fence_kubevirt", "fence_openstack", "fence_pve",
	"fence_redfish",
}

// MayControlPower reports whether, judging by its configuration, the device can be a power switch. The member that runs
// a query also checks the agent's metadata.
func (d Device) MayControlPower() bool {
	return !d.Unfences && !ByDisk(d.Agent) && !d.isWatchdog()
}

// OffMeansNoPower reports whether a status of "off" from the device is known to mean that the machine has no power.
func (d Device) OffMeansNoPower() bool {
	switch {
	case !d.MayControlPower():
		return false
	case d.TrustPowerStatus != "": // the administrator has decided
		return value.True(d.TrustPowerStatus)
	case d.widensOff():
		return false
	case d.Action(Status) != Status: // only the agent's own status action is known to be reliable
		return false
	}
	return slices.Contains(agentsWithReliableOff, d.Agent)
}

// widensOff reports whether the device has a parameter with which "off" also describes a missing machine, or one whose
// network is blocked.
func (d Device) widensOff() bool {
	for name := range d.Params {
		switch strings.ReplaceAll(name, "-", "_") {
		case "missing_as_off", "network_fencing":
			return true
		}
	}
	return false
}

// ChecksPower reports whether the cluster asks fence devices for the power status. now is in seconds since 1970.
func ChecksPower(doc *cib.Document, now int64) bool {
	properties := option.Read(doc, now)
	isEnabled := properties.Flag("fencing-enabled") && properties.Flag(option.FencingPowerCheck)
	return isEnabled && !properties.Flag("maintenance-mode")
}

// PowerState is what a device reports about a member.
type PowerState string

// Power states.
const (
	PowerOn       PowerState = "on"
	PowerOff      PowerState = "off"
	PowerUnknown  PowerState = "unknown"  // the query has failed since the device last reported "on"
	PowerUnlisted PowerState = "unlisted" // the device does not control the node
)

// PowerReading is the status that a device has reported for a node while that node was a healthy member.
type PowerReading struct {
	Device      string     `json:"device"`
	Config      string     `json:"config"` // ConfigOf the device on the member that asked
	Target      string     `json:"target"`
	Incarnation uint64     `json:"incarnation"` // the target's daemon
	State       PowerState `json:"state"`
}

// StatusJob returns the job that asks a device for the status of target, in a single attempt.
func StatusJob(d Device, target string, timeoutMS int64) Job {
	return Job{
		Device:         d,
		Action:         Status,
		Target:         target,
		NeedsHostCheck: d.CanFence(target) == Ask,
		TimeoutMS:      timeoutMS,
		Retries:        1,
	}
}

// PowerQueries returns the status queries that must all report "off" to end the target's tolerance. It returns nil if
// the answer of any of the devices would not count. readings are those of the target's current daemon. PowerQueries
// does not start the plan.
func (p *Plan) PowerQueries(readings []PowerReading) []Run {
	var queries []Run
	for _, d := range p.devicesThatMustAgree() {
		m, hasExecutor := p.executor(d)
		d = p.deviceOn(m, d)
		isTrusted := d.OffMeansNoPower() && hasReported(readings, d, PowerOn)
		switch {
		case hasExecutor && isTrusted:
			queries = append(queries, Run{Node: m, Job: StatusJob(d, p.req.Target, p.req.TimeoutMS)})
		case !p.hasTopology && hasReported(readings, d, PowerUnlisted):
			// The device does not control the target, and no level requires it.
		default:
			return nil
		}
	}
	return queries
}

// devicesThatMustAgree returns the devices of the first level. Without a topology, it returns all devices of the
// target. The watchdog is then only the last resort, and not a device. One device is not enough, because the node may
// have another power feed.
func (p *Plan) devicesThatMustAgree() []Device {
	if p.hasTopology && len(p.levels) > 0 {
		return p.levels[0]
	}
	return slices.DeleteFunc(slices.Concat(p.levels...), Device.isWatchdog)
}

// hasReported reports whether d, with its current parameters, has given one of the readings with the given state.
func hasReported(readings []PowerReading, d Device, state PowerState) bool {
	return slices.ContainsFunc(readings, func(r PowerReading) bool {
		return r.Device == d.ID && r.State == state && r.Config == ConfigOf(d)
	})
}

// useSeenOff lets the first level run at once if its devices have reported that the target is off. Without a topology,
// the devices that were not asked do not control the target, so they go last.
func (p *Plan) useSeenOff() {
	if !p.isTakingDown() {
		return
	}
	isUnreported := func(d Device) bool { return !slices.Contains(p.req.SeenOff, d.ID) }
	at := slices.IndexFunc(p.levels, func(level []Device) bool { return !slices.ContainsFunc(level, isUnreported) })
	if at < 0 {
		return
	}
	if at > 0 && p.hasTopology { // configured levels keep their order
		return
	}
	p.levels = slices.Concat(p.levels[at:], p.levels[:at])
	p.seenOff = true
}

// postponeRefutedLevels moves the levels to the end in which a BMC has reported the running target as off. That BMC
// probably controls another machine, and would succeed at once without an effect.
func (p *Plan) postponeRefutedLevels() {
	if p.isUnfencing() {
		return
	}
	var trusted, refuted [][]Device
	for _, level := range p.levels {
		if slices.ContainsFunc(level, p.isRefutedBMC) {
			refuted = append(refuted, level)
		} else {
			trusted = append(trusted, level)
		}
	}
	p.levels = append(trusted, refuted...)
}

// isRefutedBMC reports whether d is a BMC that has reported the running target as off, with the parameters that it has
// on any executor.
func (p *Plan) isRefutedBMC(d Device) bool {
	return d.HasBMCAgent() && slices.ContainsFunc(p.req.Members, func(m Member) bool {
		return hasReported(p.req.Readings, p.deviceOn(m, d), PowerOff)
	})
}

// withoutDelay returns a copy of the device without the agent's delay parameter.
func (d Device) withoutDelay() Device {
	d.Params = maps.Clone(d.Params)
	delete(d.Params, "delay")
	return d
}

// LiveNodesReportedOff returns the healthy members that a device reports as off. The agent would succeed without
// fencing them. That is not true of fence_xvm and fence_virt, whose actions fail for a guest on another hypervisor.
func LiveNodesReportedOff(d Device, readings []PowerReading) (nodes []string) {
	servesOneHypervisor := d.Agent == "fence_xvm" || d.Agent == "fence_virt"
	for _, r := range readings {
		if r.Device != d.ID || r.State != PowerOff {
			continue
		}
		isOn := func(other PowerReading) bool { return other.Target == r.Target && other.State == PowerOn }
		isOnOtherHypervisor := servesOneHypervisor && slices.ContainsFunc(readings, isOn)
		if !isOnOtherHypervisor {
			nodes = append(nodes, r.Target)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
