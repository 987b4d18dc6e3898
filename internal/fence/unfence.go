package fence

import (
	"fmt"
	"slices"
	"time"
)

// chooseUnfencingLevel handles an On request for a target that has devices with provides=unfencing. It puts all of them
// in a single level, which the target itself must run. It reports whether it did so.
func (p *Plan) chooseUnfencingLevel(devices []Device) bool {
	if !p.isUnfencing() {
		return false
	}
	var level []Device
	for _, d := range devices {
		if d.Unfences && p.canFence(d) {
			level = append(level, d)
		}
	}
	if level == nil {
		return false
	}
	p.levels = [][]Device{level}
	if !p.isTargetMember() {
		p.failures = append(p.failures, fmt.Sprintf("device %s unfences only the node that runs it, "+
			"and %s is not a member. The cluster unfences the node when it joins", level[0].ID, p.req.Target))
	}
	return true
}

// MetadataTimeout is how long an unfencing waits for the metadata of its agents on one node.
const MetadataTimeout = 10 * time.Second

// AwaitMetadata returns the agents whose metadata can add devices to an unfencing. If there are any, the plan waits for
// HandleMetadata, for a maximum of MetadataTimeout. Call AwaitMetadata before Begin.
func (p *Plan) AwaitMetadata(now time.Time) (agents []string) {
	for _, d := range p.unfencingCandidates() {
		isMissing := slices.ContainsFunc(p.levels, func(level []Device) bool { return !hasDevice(level, d.ID) })
		if isMissing && !slices.Contains(agents, d.Agent) {
			agents = append(agents, d.Agent)
		}
	}
	if agents != nil {
		p.awaitedAgents = agents
		p.req.NotBefore = now.Add(MetadataTimeout) // makes Begin wait
	}
	return agents
}

// HandleMetadata starts an unfencing that waits for metadata. automatic says, for each agent whose metadata was read,
// whether its on action has automatic="1". Each device of such an agent controls access to something else, so it is
// added to every level. The devices of the agents without an entry are added too, and their executors decide.
func (p *Plan) HandleMetadata(now time.Time, automatic map[string]bool) []Effect {
	if p.ended || p.awaitedAgents == nil {
		return nil
	}
	for _, d := range p.unfencingCandidates() {
		isAutomatic, isKnown := automatic[d.Agent]
		if isKnown && !isAutomatic {
			continue
		}
		d.addedToLevel = true
		d.metadataUnknown = !isKnown
		for i, level := range p.levels {
			if !hasDevice(level, d.ID) {
				p.levels[i] = append(level, d)
			}
		}
	}
	p.awaitedAgents = nil
	p.req.NotBefore = time.Time{}
	return p.next(now)
}

// unfencingCandidates returns the devices that may be able to unfence the target. It returns nil unless the plan is an
// unfencing with all devices.
func (p *Plan) unfencingCandidates() []Device {
	if !p.isUnfencing() || p.req.Device != "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.devices.On(AnyNode)), func(d Device) bool {
		return d.isWatchdog() || !p.canFence(d)
	})
}
