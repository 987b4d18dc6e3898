package fencer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// A device that names the wrong machine reports it as off just as readily. The member that monitors a device therefore
// asks it once for the status of each healthy member, and shares the readings. It asks again if the device's parameters
// change or the member gets a new daemon, and after each monitor while the answer is "off". If its "off" can end
// a tolerance, each monitor is followed by one reading, for the members in turn: the machine that the device really names
// can be switched off at any time. As with device tests, any other use of the device cancels a query.

const (
	// readingTimeout limits one query.
	readingTimeout = time.Minute
	// doubtTime is how long a member must stay healthy before a reading replaces its "on", or a BMC's "off"
	// counts. The member may have lost power just before the query, and is suspected only after about a second.
	doubtTime = 2 * time.Second
	// maxReadingFailures is the number of consecutive failed queries after which a reading is taken only in turn, if at all.
	maxReadingFailures = 3
)

type readingKey struct{ device, target string }

// powerReadings holds the readings of all members, and the queries of this node.
type powerReadings struct {
	known map[readingKey]fence.PowerReading
	// rounds holds the queries that this node is running, by device ID.
	rounds map[string]*readingRound
	// failures counts the failed queries for each reading, whose State is empty.
	failures map[fence.PowerReading]int
	// doubted holds the readings of this node that wait for doubtTime, oldest first.
	doubted []doubtedReading
	// repeats counts the repeated readings of each device.
	repeats map[string]int
	// view is the last open view.
	view controller.View
}

type doubtedReading struct {
	fence.PowerReading
	until time.Time
}

// readingRound asks one device about several members, one after the other.
type readingRound struct {
	device fence.Device
	jobID  string
	// remaining holds the readings that are still to be taken. The first one is in progress.
	remaining []fence.PowerReading
	// then, if not nil, is called at the end of the round.
	then func(now time.Time)
}

func newPowerReadings() powerReadings {
	return powerReadings{known: map[readingKey]fence.PowerReading{}, rounds: map[string]*readingRound{}, failures: map[fence.PowerReading]int{},
		repeats: map[string]int{}}
}

// readPower begins a round for the members about which a device has not reported "on" yet. Once all have a reading, it may
// repeat one. It then calls the function then, at once if there is nothing to ask.
func (c *Core) readPower(now time.Time, d fence.Device, mayRepeat bool, then func(now time.Time)) {
	round := &readingRound{device: d, then: then}
	if c.readings.rounds[d.ID] != nil {
		return
	}
	if c.cluster.DC != 0 && d.MayControlPower() && d.Managed && (d.Testable || d.OffMeansNoPower()) {
		var inTurn []fence.PowerReading
		round.remaining, inTurn = c.possibleReadings(now, d)
		if mayRepeat && d.OffMeansNoPower() && len(inTurn) > 0 && !slices.ContainsFunc(round.remaining, c.readings.isNew) {
			round.remaining = append(round.remaining, inTurn[c.readings.repeats[d.ID]%len(inTurn)])
			c.readings.repeats[d.ID]++
		}
	}
	c.readings.rounds[d.ID] = round
	c.continueRound(now, round)
}

// isNew reports whether the device has not yet answered for this daemon with these parameters.
func (p *powerReadings) isNew(r fence.PowerReading) bool {
	have := p.known[readingKey{r.Device, r.Target}]
	return have.Config != r.Config || have.Incarnation != r.Incarnation
}

// possibleReadings returns the readings that are due, and separately those that were "on" or keep failing.
func (c *Core) possibleReadings(now time.Time, d fence.Device) (due, inTurn []fence.PowerReading) {
	if !fence.ChecksPower(c.cluster.Doc, now.Unix()) {
		return nil, nil
	}
	config := fence.ConfigOf(d)
	for _, n := range c.cluster.View.Nodes {
		r := fence.PowerReading{Device: d.ID, Config: config, Target: n.Name, Incarnation: n.Incarnation}
		switch state := c.readings.known[readingKey{d.ID, n.Name}].State; {
		case !n.Online || d.Covers(n.Name) == fence.No || !fence.MayUse(c.cluster.Doc, d.ID, n.Name):
		case c.readings.failures[r] >= maxReadingFailures, !c.readings.isNew(r) && state == fence.PowerOn:
			inTurn = append(inTurn, r)
		case c.readings.isNew(r) || state != fence.PowerUnlisted:
			due = append(due, r)
		}
	}
	return due, inTurn
}

// continueRound starts the next query of a round, or ends the round. No device is asked while a fencing is pending.
func (c *Core) continueRound(now time.Time, round *readingRound) {
	round.remaining = slices.DeleteFunc(round.remaining, func(r fence.PowerReading) bool { return !c.isHealthy(r) })
	if len(round.remaining) == 0 || c.isTakingDown() {
		delete(c.readings.rounds, round.device.ID)
		if round.then != nil {
			round.then(now)
		}
		return
	}
	c.lastID++
	round.jobID = fmt.Sprintf("%s-%d", c.cfg.ID, c.lastID)
	job := fence.StatusJob(round.device, round.remaining[0].Target, readingTimeout.Milliseconds())
	job.TargetID, job.IsReading = c.named(job.Target).ID, true
	c.out = append(c.out, RunDevice{ID: round.jobID, Job: job})
}

// isTakingDown reports whether any node is being fenced.
func (c *Core) isTakingDown() bool {
	return len(c.agents.reported) > 0 ||
		slices.ContainsFunc(fence.Pending(c.cluster.Doc), func(r fence.Record) bool { return r.Action != fence.On })
}

// isHealthy reports whether the daemon that a reading concerns is a member, and is neither silent nor fenced.
func (c *Core) isHealthy(r fence.PowerReading) bool {
	n := c.named(r.Target)
	return n.Online && n.Incarnation == r.Incarnation && !slices.Contains(c.cluster.Suspects, n.ID) &&
		!controller.WasFenced(c.cluster.Doc, fmt.Sprint(n.ID), n.Incarnation)
}

// roundOf returns the round whose current query has the given ID, or nil.
func (c *Core) roundOf(id string) *readingRound {
	for _, round := range c.readings.rounds {
		if round.jobID == id {
			return round
		}
	}
	return nil
}

// readingFinished handles the result of a round's current query. A failure ends the round.
func (c *Core) readingFinished(now time.Time, round *readingRound, reply fence.Reply) {
	r := round.remaining[0]
	round.remaining = round.remaining[1:]
	if reply.OK {
		delete(c.readings.failures, r)
	}
	switch {
	case reply.Unfit:
		r.State = fence.PowerUnlisted
	case reply.PoweredOff:
		r.State = fence.PowerOff
	case reply.OK:
		r.State = fence.PowerOn
	case reply.Yielded:
		round.remaining = nil
	default:
		c.readings.failures[r]++
		if was := c.readings.known[readingKey{r.Device, r.Target}].State; was == fence.PowerOn || was == fence.PowerUnknown {
			r.State = fence.PowerUnknown
		}
		round.remaining = nil
	}
	switch was := c.readings.known[readingKey{r.Device, r.Target}]; {
	case r.State == "" || c.isTakingDown():
	case r.State != fence.PowerOn && was.State == fence.PowerOn && !c.readings.isNew(r),
		r.State == fence.PowerOff && round.device.HasBMCAgent():
		c.readings.doubted = append(c.readings.doubted, doubtedReading{r, now.Add(doubtTime)})
	default:
		c.shareReading(r)
	}
	c.continueRound(now, round)
}

// shareDoubtedReadings shares the readings whose doubtTime has passed.
func (c *Core) shareDoubtedReadings(now time.Time) {
	for p := &c.readings; len(p.doubted) > 0 && !now.Before(p.doubted[0].until); p.doubted = p.doubted[1:] {
		c.shareReading(p.doubted[0].PowerReading)
	}
}

// shareReading sends the reading of a healthy member to all members. It may be unchanged, but one of them may have missed it.
func (c *Core) shareReading(r fence.PowerReading) {
	if c.isHealthy(r) {
		for _, m := range c.members() {
			c.send(Send{To: m.ID, Kind: kindReadings}, []fence.PowerReading{r})
		}
	}
}

// handleReadings stores readings. Those that were passed on at a join can be older than the known ones, because their sender
// may have been partitioned. They can therefore end the trust in a device, but not restore it.
func (c *Core) handleReadings(list []fence.PowerReading, arePassedOn bool) {
	for _, r := range list {
		if !arePassedOn || r.State != fence.PowerOn || c.readings.isNew(r) {
			c.readings.known[readingKey{r.Device, r.Target}] = r
		}
	}
}

// readingsOf returns the readings that concern the current daemon of a member.
func (c *Core) readingsOf(n controller.Node) (list []fence.PowerReading) {
	for _, r := range c.readings.known {
		if r.Target == n.Name && r.Incarnation == n.Incarnation {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b fence.PowerReading) int { return cmp.Compare(a.Device, b.Device) })
	return list
}

// lastReadingsOf returns the latest reading of each device for a node, whichever daemon it concerns.
func (c *Core) lastReadingsOf(node string) []fence.PowerReading {
	list := slices.DeleteFunc(slices.Collect(maps.Values(c.readings.known)), func(r fence.PowerReading) bool { return r.Target != node })
	slices.SortFunc(list, func(a, b fence.PowerReading) int { return cmp.Compare(a.Device, b.Device) })
	return list
}

// followMembership passes the readings on to the nodes that have joined since the last open view. It also asks this
// node's devices about those nodes if that can shorten a failover, because the next monitor may be minutes away.
func (c *Core) followMembership(now time.Time) {
	if c.cluster.DC == 0 {
		return
	}
	before := c.readings.view
	c.readings.view = c.cluster.View
	var current []fence.PowerReading
	var joined []uint32
	for _, n := range c.cluster.View.Nodes {
		current = append(current, c.readingsOf(n)...)
		if n.Online && !slices.ContainsFunc(before.Nodes, func(was controller.Node) bool { return was.ID == n.ID && isSameMembership(was, n) }) {
			joined = append(joined, n.ID)
		}
	}
	maps.DeleteFunc(c.readings.failures, func(r fence.PowerReading, _ int) bool { return c.named(r.Target).Incarnation != r.Incarnation })
	if len(joined) == 0 {
		return
	}
	for _, id := range joined {
		if id != c.cfg.Self && len(current) > 0 {
			c.send(Send{To: id, Kind: kindKnownPower}, current)
		}
	}
	c.readOwnDevices(now, fence.Device.OffMeansNoPower)
}

// readOwnDevices calls readPower for the devices that run on this node and satisfy match.
func (c *Core) readOwnDevices(now time.Time, match func(fence.Device) bool) {
	for _, d := range c.tests.devices {
		if match(d) && slices.Contains(fence.Working(c.cluster.Doc, d.ID), c.cfg.Name) {
			c.readPower(now, d, false, nil)
		}
	}
}

// currentReadings returns the readings of healthy members that were taken with the current parameters.
func (c *Core) currentReadings(devices *fence.Devices) (list []fence.PowerReading) {
	for _, r := range c.readings.known {
		hasConfig := func(m fence.Member) bool {
			return fence.ConfigOf(devices.From(m.Name, fence.Device{ID: r.Device})) == r.Config
		}
		if c.isHealthy(r) && slices.ContainsFunc(c.members(), hasConfig) {
			list = append(list, r)
		}
	}
	return list
}
