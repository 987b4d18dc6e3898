package fence

import (
	"maps"
	"slices"
)

// A node that is silent may only be paused, so it stays a member for one tolerance. Meanwhile, the cluster asks the
// power devices for the node's status. If every device of one level reports that the node is off, the wait ends, and
// the plan that fences the node runs that level first and without delays.
//
// The status only ends the wait early. The proof still comes from the level's normal off action.

// MayControlPower reports whether, judging by its configuration, the device can be a power switch. The member that runs
// a query also checks the agent's metadata.
func (d Device) MayControlPower() bool {
	return !d.Unfences && !ByDisk(d.Agent) && d.Agent != WatchdogAgent
}

// PowerQueries returns one status query for each device of the levels that consist of power devices. It does not start
// the plan.
func (p *Plan) PowerQueries() []Run {
	var queries []Run
	for _, level := range p.levels {
		if slices.ContainsFunc(level, func(d Device) bool { return !d.MayControlPower() }) {
			continue
		}
		for _, d := range level {
			m, ok := p.executor(d)
			if !ok || slices.ContainsFunc(queries, func(q Run) bool { return q.Device.ID == d.ID }) {
				continue
			}
			d = p.devices.From(m.Name, d)
			queries = append(queries, Run{Node: m, Job: Job{Device: d, Action: Status, Target: p.req.Target,
				NeedsHostCheck: d.CanFence(p.req.Target) == Ask, TimeoutMS: p.req.TimeoutMS, Retries: 1}})
		}
	}
	return queries
}

// SeenOff reports whether Request.SeenOff includes all devices of a level.
func (p *Plan) SeenOff() bool { return p.levelSeenOff() != nil }

func (p *Plan) levelSeenOff() []Device {
	for _, level := range p.levels {
		if len(level) > 0 && !slices.ContainsFunc(level, func(d Device) bool { return !slices.Contains(p.req.SeenOff, d.ID) }) {
			return level
		}
	}
	return nil
}

// preferLevelSeenOff puts a level first if its devices have reported that the target is off. If that level fails, the
// plan tries all levels in their order.
func (p *Plan) preferLevelSeenOff() {
	if level := p.levelSeenOff(); level != nil && p.req.Action != On && !p.poweringOn {
		p.levels, p.seenOff = slices.Insert(p.levels, 0, level), true
	}
}

// withoutDelay returns a copy of the device without the agent's delay parameter.
func (d Device) withoutDelay() Device {
	d.Params = maps.Clone(d.Params)
	delete(d.Params, "delay")
	return d
}
