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
// asks it once for the status of each healthy member, and shares these readings. It asks again if the device's
// parameters change or the member gets a new daemon, and after each monitor while the answer is "off".
//
// If the device's "off" can end a tolerance, each monitor is followed by one reading, for the members in turn. The
// machine that the device really names can be switched off at any time.
//
// As with device tests, any other use of the device cancels a query.

const (
	// readingTimeout limits one query.
	readingTimeout = time.Minute
	// doubtTime is how long a member must stay healthy before a reading replaces its "on", or a BMC's "off"
	// counts. The member may have lost power just before the query, and is suspected only after about a second.
	doubtTime = 2 * time.Second
	// maxReadingFailures is the number of consecutive failed queries after which a reading is taken only in turn, if at
	// all.
	maxReadingFailures = 3
)

type readingKey struct{ device, target string }

func keyOf(r fence.PowerReading) readingKey { return readingKey{r.Device, r.Target} }

// powerReadings holds the readings of all members, and the queries of this node.
type powerReadings struct {
	// known holds the latest reading of each device for each node. Only handleReadings changes it.
	known map[readingKey]fence.PowerReading
	// rounds holds the queries that this node is running, by device ID.
	rounds map[string]*readingRound
	// failures counts the consecutive failed queries for each reading, whose State is empty.
	failures map[fence.PowerReading]int
	// doubted holds the readings of this node that wait for doubtTime, oldest first.
	doubted []doubtedReading
	// repeats counts the repeated readings of each device. It selects the member whose turn is next.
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
	jobID  string // of the query in progress
	// remaining holds the readings that are still to be taken. The first one is in progress.
	remaining []fence.PowerReading
	// onEnd, if not nil, is called at the end of the round.
	onEnd func(now time.Time)
}

func newPowerReadings() powerReadings {
	return powerReadings{
		known:    map[readingKey]fence.PowerReading{},
		rounds:   map[string]*readingRound{},
		failures: map[fence.PowerReading]int{},
		repeats:  map[string]int{},
	}
}

// isNew reports whether the device has not yet answered for this daemon with these parameters.
func (p *powerReadings) isNew(r fence.PowerReading) bool {
	known := p.known[keyOf(r)]
	return known.Config != r.Config || known.Incarnation != r.Incarnation
}

// isKnownAs reports whether the device's latest answer for this daemon, with these parameters, is state.
func (p *powerReadings) isKnownAs(r fence.PowerReading, state fence.PowerState) bool {
	return !p.isNew(r) && p.known[keyOf(r)].State == state
}

// beginRound takes the readings that are due for a device, and then calls onEnd. If none is due, it calls onEnd at
// once. It does nothing if the device's previous round is still in progress.
func (c *Core) beginRound(now time.Time, d fence.Device, mayRepeat bool, onEnd func(now time.Time)) {
	if c.readings.rounds[d.ID] != nil {
		return
	}
	round := &readingRound{device: d, remaining: c.chooseReadings(now, d, mayRepeat), onEnd: onEnd}
	c.readings.rounds[d.ID] = round
	c.continueRound(now, round)
}

// chooseReadings returns the readings of the next round. If mayRepeat is true and all members have a reading, it adds
// the one whose turn it is. The repetition finds a device that names another machine, once that machine is switched
// off.
func (c *Core) chooseReadings(now time.Time, d fence.Device, mayRepeat bool) []fence.PowerReading {
	if c.isViewForming() || !isReadable(d) || !fence.ChecksPower(c.cluster.Doc, now.Unix()) {
		return nil
	}
	due, inTurn := c.possibleReadings(d)
	isRepeatDue := mayRepeat && d.OffMeansNoPower() && !slices.ContainsFunc(due, c.readings.isNew)
	if isRepeatDue && len(inTurn) > 0 {
		due = append(due, inTurn[c.readings.repeats[d.ID]%len(inTurn)])
		c.readings.repeats[d.ID]++
	}
	return due
}

// isReadable reports whether a device is asked about healthy members. A query to a device that is not testable could
// collide with another monitor. That risk is taken only if the device's "off" can shorten a failover.
func isReadable(d fence.Device) bool {
	isManagedPowerDevice := d.MayControlPower() && d.Managed
	return isManagedPowerDevice && (d.Testable || d.OffMeansNoPower())
}

// possibleReadings returns the readings that a device could be asked for: one for each member that it may fence.
//
// Each round takes all of due. Those have no usable answer yet, or were "off" although the member is running. A round
// takes no more than one of inTurn. Those were "on", and are only checked again, or they keep failing. A failure ends a
// round, so such a reading would otherwise keep the following members from being read.
func (c *Core) possibleReadings(d fence.Device) (due, inTurn []fence.PowerReading) {
	config := fence.ConfigOf(d)
	for _, n := range c.cluster.View.Nodes {
		mayFence := n.Online && d.Covers(n.Name) != fence.No && fence.MayUse(c.cluster.Doc, d.ID, n.Name)
		if !mayFence {
			continue
		}
		r := fence.PowerReading{Device: d.ID, Config: config, Target: n.Name, Incarnation: n.Incarnation}
		keepsFailing := c.readings.failures[r] >= maxReadingFailures
		switch {
		case keepsFailing, c.readings.isKnownAs(r, fence.PowerOn):
			inTurn = append(inTurn, r)
		case c.readings.isKnownAs(r, fence.PowerUnlisted):
			// The device has said that it does not control the node.
		default:
			due = append(due, r)
		}
	}
	return due, inTurn
}

// continueRound starts the next query of a round, or ends the round. No device is asked while a fencing is pending. A
// query could delay that fencing, and its "off" could be the fencing's effect.
func (c *Core) continueRound(now time.Time, round *readingRound) {
	round.remaining = slices.DeleteFunc(round.remaining, func(r fence.PowerReading) bool {
		return !c.isTargetHealthy(r)
	})
	if len(round.remaining) == 0 || c.isAnyNodeBeingFenced() {
		delete(c.readings.rounds, round.device.ID)
		if round.onEnd != nil {
			round.onEnd(now)
		}
		return
	}
	round.jobID = c.newID()
	job := fence.StatusJob(round.device, round.remaining[0].Target, readingTimeout.Milliseconds())
	job.TargetID = c.nodeByName(job.Target).ID
	job.IsReading = true
	c.out = append(c.out, RunDevice{ID: round.jobID, Job: job})
}

// isAnyNodeBeingFenced reports whether a member has announced an agent, or the CIB has a pending fencing.
func (c *Core) isAnyNodeBeingFenced() bool {
	return len(c.agents.reported) > 0 ||
		slices.ContainsFunc(fence.Pending(c.cluster.Doc), func(r fence.Record) bool { return r.Action != fence.On })
}

// isTargetHealthy reports whether the daemon that a reading concerns is a member, and is neither silent nor fenced.
// Only then is the machine known to be on, so that the reading says something about the device.
func (c *Core) isTargetHealthy(r fence.PowerReading) bool {
	n := c.nodeByName(r.Target)
	isMember := n.Online && n.Incarnation == r.Incarnation
	return isMember && !c.isSuspect(n.ID) && !controller.WasFenced(c.cluster.Doc, fmt.Sprint(n.ID), n.Incarnation)
}

// roundByJobID returns the round whose current query has the given ID, or nil.
func (c *Core) roundByJobID(id string) *readingRound {
	for _, round := range c.readings.rounds {
		if round.jobID == id {
			return round
		}
	}
	return nil
}

// readingFinished handles the result of a round's current query. A failure ends the round, and so does a query that has
// yielded to another use of the device.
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
		round.remaining = nil
		c.readings.failures[r]++
		// A failure withdraws an "on", but does not hide an "off".
		if was := c.readings.known[keyOf(r)].State; was == fence.PowerOn || was == fence.PowerUnknown {
			r.State = fence.PowerUnknown
		}
	}
	if r.State != "" && !c.isAnyNodeBeingFenced() {
		c.shareOrDoubt(now, round.device, r)
	}
	c.continueRound(now, round)
}

// shareOrDoubt shares a reading at once, unless it would count against the device. Such a reading waits for doubtTime.
func (c *Core) shareOrDoubt(now time.Time, d fence.Device, r fence.PowerReading) {
	endsTrust := r.State != fence.PowerOn && c.readings.isKnownAs(r, fence.PowerOn)
	refutesBMC := r.State == fence.PowerOff && d.HasBMCAgent() // a plan then tries the BMC last
	if endsTrust || refutesBMC {
		c.readings.doubted = append(c.readings.doubted, doubtedReading{r, now.Add(doubtTime)})
		return
	}
	c.shareReading(r)
}

// shareDoubtedReadings shares the readings whose doubtTime has passed.
func (c *Core) shareDoubtedReadings(now time.Time) {
	p := &c.readings
	for len(p.doubted) > 0 && !now.Before(p.doubted[0].until) {
		c.shareReading(p.doubted[0].PowerReading)
		p.doubted = p.doubted[1:]
	}
}

// shareReading sends the reading of a healthy member to all members. It sends an unchanged reading too, because a
// member may have missed the earlier one.
func (c *Core) shareReading(r fence.PowerReading) {
	if c.isTargetHealthy(r) {
		c.sendToMembers(kindReadings, []fence.PowerReading{r})
	}
}

// handleReadings stores readings. Those that were passed on at a join can be older than the known ones, because their
// sender may have been partitioned. They can therefore end the trust in a device, but not restore it.
func (c *Core) handleReadings(list []fence.PowerReading, arePassedOn bool) {
	for _, r := range list {
		wouldRestoreTrust := r.State == fence.PowerOn && !c.readings.isNew(r)
		if arePassedOn && wouldRestoreTrust {
			continue
		}
		c.readings.known[keyOf(r)] = r
	}
}

// readingsOf returns the readings that concern the current daemon of a member.
func (c *Core) readingsOf(n controller.Node) []fence.PowerReading {
	return c.readings.filter(func(r fence.PowerReading) bool {
		return r.Target == n.Name && r.Incarnation == n.Incarnation
	})
}

// lastReadingsOf returns the latest reading of each device for a node, whichever daemon it concerns.
func (c *Core) lastReadingsOf(node string) []fence.PowerReading {
	return c.readings.filter(func(r fence.PowerReading) bool { return r.Target == node })
}

// filter returns the known readings that match, sorted by device.
func (p *powerReadings) filter(match func(fence.PowerReading) bool) (list []fence.PowerReading) {
	for _, r := range p.known {
		if match(r) {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b fence.PowerReading) int { return cmp.Compare(a.Device, b.Device) })
	return list
}

// currentReadings returns the readings of healthy members that were taken with the current parameters. Rules can give a
// device different parameters on each member, so those of any member count.
func (c *Core) currentReadings(devices *fence.Devices) []fence.PowerReading {
	return c.readings.filter(func(r fence.PowerReading) bool {
		hasSameConfig := func(m fence.Member) bool {
			return fence.ConfigOf(devices.From(m.Name, fence.Device{ID: r.Device})) == r.Config
		}
		return c.isTargetHealthy(r) && slices.ContainsFunc(c.members(), hasSameConfig)
	})
}

// updateReadingsAfterJoins passes the readings on to the nodes that have joined since the last open view. It also asks
// this node's devices about those nodes if that can shorten a failover, because the next monitor may be minutes away.
func (c *Core) updateReadingsAfterJoins(now time.Time) {
	if c.isViewForming() {
		return
	}
	joined := joinedNodes(c.readings.view, c.cluster.View)
	c.readings.view = c.cluster.View
	maps.DeleteFunc(c.readings.failures, func(r fence.PowerReading, _ int) bool {
		return c.nodeByName(r.Target).Incarnation != r.Incarnation // that daemon is not a member
	})
	if len(joined) == 0 {
		return
	}
	var current []fence.PowerReading
	for _, n := range c.cluster.View.Nodes {
		current = append(current, c.readingsOf(n)...)
	}
	for _, id := range joined {
		if id != c.cfg.Self && len(current) > 0 {
			c.send(Send{To: id, Kind: kindKnownPower}, current)
		}
	}
	c.readOwnDevices(now, fence.Device.OffMeansNoPower)
}

// readOwnDevices begins a round for each device that runs on this node and satisfies match.
func (c *Core) readOwnDevices(now time.Time, match func(fence.Device) bool) {
	const mayRepeat = false // only a monitor causes a repeated reading
	for _, d := range c.tests.devices {
		if match(d) && slices.Contains(fence.Working(c.cluster.Doc, d.ID), c.cfg.Name) {
			c.beginRound(now, d, mayRepeat, nil)
		}
	}
}
