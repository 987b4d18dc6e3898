package fence

import (
	"maps"
	"slices"
	"time"
)

// A node that is silent may only be paused. A plan therefore sends no order that
// could harm its target before Request.NotBefore. In the meantime it asks the power
// devices for the target's status. If every device of one level reports that the
// target is off, the plan runs that level at once and without delays.
//
// The status query only ends the wait early. The proof still comes from the level's normal
// off action, so a wrong status cannot lead to a recovery while the target runs.

// powerCheck is the state of a plan's status queries.
type powerCheck struct {
	// pending maps the Run.Seq of each unanswered query to the ID of its device.
	pending map[int]string
	// off holds the IDs of the devices that reported that the target is off.
	off map[string]bool
}

// mayControlPower reports whether, judging by its configuration, the device can be a power switch. The member that runs
// the query also checks the agent's metadata.
func (d Device) mayControlPower() bool {
	return !d.Unfences && !ByDisk(d.Agent) && d.Agent != WatchdogAgent
}

// checkPower returns one status query for each device of the levels that consist of power devices.
// The queries run concurrently and time out when the wait ends, so they do not delay the fencing itself.
func (p *Plan) checkPower(now time.Time) []Effect {
	p.check = powerCheck{pending: map[int]string{}, off: map[string]bool{}}
	var queries []Effect
	queried := map[string]bool{}
	for _, level := range p.levels {
		if slices.ContainsFunc(level, func(d Device) bool { return !d.mayControlPower() }) {
			continue
		}
		for _, d := range level {
			m, ok := p.executor(d)
			if !ok || queried[d.ID] {
				continue
			}
			d = p.devices.From(m.Name, d)
			p.seq++
			queried[d.ID], p.check.pending[p.seq] = true, d.ID
			queries = append(queries, Run{Seq: p.seq, Node: m, Order: Order{
				Device: d, Action: Status, Target: p.req.Target, NeedsHostCheck: d.CanFence(p.req.Target) == Ask,
				TimeoutMS: p.req.NotBefore.Sub(now).Milliseconds(), Retries: d.Retries(Status),
			}})
		}
	}
	return queries
}

// powerChecked handles the reply to a status query.
func (p *Plan) powerChecked(now time.Time, seq int, r Reply) []Effect {
	id := p.check.pending[seq]
	delete(p.check.pending, seq)
	if p.phase != awaitingSilence || !r.PoweredOff {
		return nil
	}
	p.check.off[id] = true
	i := slices.IndexFunc(p.levels, func(level []Device) bool {
		return !slices.ContainsFunc(level, func(d Device) bool { return !p.check.off[d.ID] })
	})
	if i < 0 || p.level > 0 { // only the first level that reports the target as off may skip the wait
		return nil
	}
	// If this level fails, the plan resumes the wait and then tries all levels in their order.
	p.levels, p.seenOff = slices.Insert(p.levels, 0, p.levels[i]), true
	return p.next(now)
}

// withoutDelay returns a copy of the device without the agent's delay parameter.
func (d Device) withoutDelay() Device {
	d.Params = maps.Clone(d.Params)
	delete(d.Params, "delay")
	return d
}
