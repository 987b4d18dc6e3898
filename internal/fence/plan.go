package fence

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"gpcs/internal/cib"
)

// The actions that the cluster asks for.
const (
	Reboot = "reboot"
	Off    = "off"
	On     = "on"
	Status = "status"
)

// grace is the time beyond an action's own limits in which a member's answer
// may still come.
const grace = 5 * time.Second

// Member is a node that can run devices.
type Member struct {
	ID   uint32
	Name string
}

// Request is what a plan is made for.
type Request struct {
	Target    string // name
	Action    string // Reboot, Off or On
	TimeoutMS int64  // stonith-timeout
	DelayMS   int64  // priority-fencing-delay, on top of the device's own
	// WatchdogMS is the time in which the target resets itself, 0 = it does not.
	WatchdogMS int64
	// TokenMS is the token timeout. The watchdog wait starts that long after the target was last heard.
	TokenMS int64
	// NotBefore is the earliest time at which the target may be fenced without evidence that it is off.
	NotBefore time.Time
	// LeaseEnd is the time until which the target may hold its membership lease and feed its
	// watchdog. The wait for self-fencing, by watchdog or by disk, does not begin before it.
	LeaseEnd time.Time
	// Concurrent yields the DC's plans in progress, which may include this one. It may be nil.
	Concurrent iter.Seq[*Plan]
	// Quorate: it was decided with a quorum, and holds only as long as there is one.
	Quorate bool
	// Member: it was decided without a quorum because the target is a member of
	// this side, and holds only as long as it is, or there is a quorum.
	Member  bool
	Random  float64
	Now     int64    // epoch, s, for rules in the devices' attributes
	Members []Member // online ones, the preferred first; the target runs no device while there is another
	Tests   []Test   // what members know of the devices
	// SwitchOn: the target is off already, by these devices; what is left of a
	// reboot that another DC began is to switch it on.
	SwitchOn []string
	// NoDelay disables pcmk_delay_base and pcmk_delay_max.
	NoDelay bool
	// External is true if the target is not a node of the cluster. Only devices that list the target are used.
	External bool
	// Device and Disks limit an unfencing to one SCSI device, and to these comma-separated disks instead of its own.
	Device, Disks string
}

// Holds tells whether an order still holds that was given with a quorum, or
// to fence a member of a side without one; quorate and isMember say how it is now.
func Holds(wasQuorate, wasMember, quorate, isMember bool) bool {
	return quorate || !wasQuorate && (!wasMember || isMember)
}

// What a success rests on.
const (
	offVerified = "off verified by status"
	offReported = "off reported by the agent"
	onReported  = "on reported by the agent"
)

// Plan is the fencing of one node, step by step.
type Plan struct {
	req      Request
	target   Member // as a member, the zero Member if it is none
	doc      *cib.Document
	devices  *Devices
	levels   [][]Device
	level    int
	device   int
	tried    map[string]bool // members that failed with the present device
	slow     map[string]bool // those of them that were too slow to ask it whom it fences
	fullTime bool            // they are asked again, and have their time
	on       bool            // the target is off, what is left is to switch it on
	stale    bool            // the last reply was that the order is not the DC's
	delayed  bool            // the cluster's own delay is over
	waited   string          // the device whose delay is over
	seq      int
	phase    phase
	check    powerCheck
	seenOff  bool      // all devices of the current level reported that the target is off
	sent     int       // number of orders sent, without status queries
	dueAt    time.Time // when the delay of a held order ends
	running  Run
	usedAt   time.Time // when the wait of the present Run is over
	deadline time.Time
	verified bool
	struck   uint64 // of the last reply
	done     []string
	stays    map[string]bool // devices by which the target is not switched on again
	failures []string
	cause    Cause // of the failure, if the plan ends with one
	spared   bool  // the target came back while a device was at work
	undone   bool  // it did so after others had done their part: somebody may have switched it on
	ended    bool
}

// NewPlan makes a plan from the document as it is now. Begin starts it.
func NewPlan(doc *cib.Document, req Request) *Plan {
	p := &Plan{req: req, doc: doc, devices: devicesFor(doc, req), tried: map[string]bool{}, slow: map[string]bool{}, stays: map[string]bool{}, verified: true, cause: NoDevice}
	if at := slices.IndexFunc(req.Members, func(m Member) bool { return m.Name == req.Target }); at >= 0 {
		p.target = req.Members[at]
	}
	p.req.Members = slices.DeleteFunc(slices.Clone(req.Members), func(m Member) bool { return m.Name == req.Target })
	if len(p.req.Members) == 0 && p.target != (Member{}) {
		p.req.Members = []Member{p.target} // the last one does it itself: what it runs must end, as with a lost ticket
	}
	devices := slices.DeleteFunc(slices.Clone(p.devices.On("")), func(d Device) bool { return d.Agent == WatchdogAgent })
	if len(req.SwitchOn) > 0 {
		p.resume(devices)
		return p
	}
	if req.Action == On && p.target != (Member{}) && p.req.Members[0] != p.target {
		p.req.Members = slices.Insert(p.req.Members, 0, p.target) // some agents can unfence only the node that runs them
	}
	if !p.unfence(devices) && req.Device == "" {
		p.chooseLevels(devices)
	}
	return p
}

// chooseLevels takes the usable levels of the target's topology. Without a topology, each device that can fence the
// target is a level, and the target's watchdog is the last one.
func (p *Plan) chooseLevels(devices []Device) {
	levels := Levels(p.doc, p.req.Target)
	for _, ids := range levels {
		if level, err := p.resolveLevel(ids, devices); err != nil {
			p.failures = append(p.failures, err.Error())
		} else {
			p.levels = append(p.levels, level)
		}
	}
	if len(levels) > 0 {
		return
	}
	for _, d := range devices {
		if p.canFence(d) {
			p.levels = append(p.levels, []Device{d})
		}
	}
	if p.watchdogRefusal() == "" {
		p.levels = append(p.levels, []Device{{ID: watchdogDevice, Agent: WatchdogAgent}})
	}
}

// resolveLevel returns the devices of a topology level, or the reason why the level cannot be used.
func (p *Plan) resolveLevel(ids []string, devices []Device) ([]Device, error) {
	var level []Device
	for _, id := range ids {
		at := slices.IndexFunc(devices, func(d Device) bool { return d.ID == id })
		switch {
		case at >= 0:
			level = append(level, devices[at])
		case !p.devices.isWatchdog(id):
			return nil, fmt.Errorf("device %s of the fencing topology does not exist or is disabled", id)
		case p.watchdogRefusal() != "":
			return nil, fmt.Errorf("device %s of the fencing topology cannot be used: %s", id, p.watchdogRefusal())
		default:
			level = append(level, Device{ID: watchdogDevice, Agent: WatchdogAgent})
		}
	}
	return level, nil
}

// unfence makes the plan to let the target at its storage, where devices are
// for that: all of them are run, by the target.
func (p *Plan) unfence(devices []Device) bool {
	var level []Device
	for _, d := range devices {
		if p.req.Action == On && d.Unfences && p.canFence(d) {
			level = append(level, d)
		}
	}
	if level == nil {
		return false
	}
	p.levels = [][]Device{level}
	if p.target == (Member{}) {
		p.failures = append(p.failures, fmt.Sprintf("device %s unfences only the node that runs it, and %s is not a member. "+
			"The cluster unfences the node when it joins", level[0].ID, p.req.Target))
	}
	return true
}

// resume makes a plan that has only to switch the target on. A node at shared
// storage is let in again by itself, when it has joined.
func (p *Plan) resume(devices []Device) {
	p.on = true
	var level []Device
	for _, id := range p.req.SwitchOn {
		if at := slices.IndexFunc(devices, func(d Device) bool { return d.ID == id && !d.staysOff() }); at >= 0 {
			level = append(level, devices[at])
		}
	}
	p.levels = [][]Device{level}
}

// Begin starts the plan.
func (p *Plan) Begin(now time.Time) []Effect {
	if len(p.levels) == 0 {
		reason := "no usable fence device is configured for " + p.req.Target
		inUse := ByWatchdogs(p.doc, p.req.Now) || len(p.devices.watchdogIDs) > 0
		if refusal := p.watchdogRefusal(); p.req.Action != On && inUse && refusal != "" {
			reason += ", and " + refusal
		}
		p.failures = append(p.failures, reason)
		return p.end(false)
	}
	if now.Before(p.req.NotBefore) {
		return append(p.checkPower(now), p.next(now)...)
	}
	return p.next(now)
}

// Answered takes the reply to a Run; one to an earlier Run is ignored.
func (p *Plan) Answered(now time.Time, seq int, r Reply) []Effect {
	if _, isQuery := p.check.pending[seq]; isQuery && !p.ended {
		return p.powerChecked(now, seq, r)
	}
	if p.ended || p.phase == awaitingSilence || seq != p.running.Seq {
		return nil
	}
	run := p.running
	p.stale = r.Stale
	if r.OK {
		p.struck = r.Struck
		p.verified = p.verified && r.Verified
		if !p.on {
			p.done = append(p.done, run.Device.ID)
			p.stays[run.Device.ID] = r.Stays || run.Device.staysOff()
		}
		p.device++
		p.resetTries()
		return p.next(now)
	}
	p.failures = append(p.failures, fmt.Sprintf("%s of %s with device %s on %s: %s", run.Action, run.Target, run.Device.ID, run.Node.Name, r.Reason))
	switch {
	case r.Unfit:
		for _, m := range p.req.Members {
			p.tried[m.Name] = true
		}
	case r.TimedOut:
		p.cause = TimedOut
	default:
		p.cause = ""
	}
	p.tried[run.Node.Name] = true
	if r.Slow && !p.fullTime {
		p.slow[run.Node.Name] = true
	}
	if p.spared && !p.on && len(p.done) == 0 {
		return p.spare()
	}
	return p.next(now)
}

// Lost tells that a member is gone, or is one anew and forgot what it was told:
// what it ran is tried by another.
func (p *Plan) Lost(now time.Time, node uint32) []Effect {
	p.req.Members = slices.DeleteFunc(p.req.Members, func(m Member) bool { return m.ID == node })
	if p.ended || p.running.Node.ID != node {
		return nil
	}
	return p.Answered(now, p.running.Seq, Reply{Reason: "the member that was to run the device left, rejoined or was fenced"})
}

// Deadline returns the time at which the plan needs a Tick.
func (p *Plan) Deadline() time.Time { return p.deadline }

// Tick tells that time has passed.
func (p *Plan) Tick(now time.Time) []Effect {
	switch {
	case p.ended:
		return nil
	case p.phase == holdingOrder:
		return p.dispatch(now)
	case now.Before(p.deadline):
		return nil
	case p.phase == awaitingSilence:
		return p.next(now)
	}
	return p.Answered(now, p.running.Seq, Reply{Reason: "no answer in time", TimedOut: true})
}

// next runs the next device, or draws the conclusion.
func (p *Plan) next(now time.Time) []Effect {
	for p.level < len(p.levels) {
		if !p.seenOff && now.Before(p.req.NotBefore) {
			p.phase, p.deadline = awaitingSilence, p.req.NotBefore
			return nil
		}
		level := p.levels[p.level]
		if p.device == len(level) {
			return p.through(now)
		}
		if agent := level[p.device].Agent; (ByDisk(agent) || agent == WatchdogAgent) && now.Before(p.req.LeaseEnd) {
			p.phase, p.deadline = awaitingSilence, p.req.LeaseEnd
			return nil
		}
		if run, ok := p.run(level[p.device]); ok {
			return p.hold(now, run)
		}
		if p.on { // it is off, and stays so unless another device can switch it on
			p.device++
			p.resetTries()
			continue
		}
		p.level, p.device, p.done, p.verified = p.level+1, 0, nil, true
		p.seenOff = false
		p.resetTries()
	}
	return p.end(false)
}

// resetTries begins with another device, which nobody has tried.
func (p *Plan) resetTries() {
	clear(p.tried)
	clear(p.slow)
	p.fullTime = false
}

// through is reached when all devices of a level have done their part.
func (p *Plan) through(now time.Time) []Effect {
	if p.on {
		return p.end(true)
	}
	if p.undone { // it is off when all devices have switched it off since
		p.undone, p.device, p.done, p.verified = false, 0, nil, true
		p.resetTries()
		return p.next(now)
	}
	proven := p.claim(p.done, p.running)
	proven.Struck = p.struck
	if len(proven.SwitchOn) == 0 {
		return append([]Effect{proven}, p.end(true)...)
	}
	p.levels[p.level] = slices.DeleteFunc(slices.Clone(p.levels[p.level]), func(d Device) bool { return !slices.Contains(proven.SwitchOn, d.ID) })
	p.on, p.device = true, 0
	return append([]Effect{proven}, p.next(now)...)
}

// claim is what is proved when these devices have done their part.
func (p *Plan) claim(done []string, last Run) Proven {
	c := Proven{Proof: offReported, Devices: done, Delegate: last.Node.Name, Back: last.Action == Reboot}
	watchdog := slices.Contains(done, watchdogDevice)
	switch {
	case watchdog:
		c.Proof = watchdogProof
	case p.req.Action == On:
		c.Proof = onReported
	case p.verified:
		c.Proof = offVerified
	}
	if p.req.Action == Reboot && !c.Back && !watchdog {
		c.SwitchOn = slices.DeleteFunc(slices.Clone(done), func(id string) bool { return p.stays[id] || id == last.Device.ID && last.Device.staysOff() })
	}
	return c
}

// margin is the time in which news of the end of a plan reaches who waits to
// carry out its order.
const margin = 250 * time.Millisecond

// Spare ends a plan whose target came back before a device was used: what is
// to become of it is decided anew. Where that may be too late, the device at
// work is awaited, and the plan ends if it fails: another try would strike the
// target a second time if only the answer was lost.
func (p *Plan) Spare(now time.Time) []Effect {
	if p.ended || p.running.Action == On {
		return nil
	}
	idle := p.phase != awaitingReply && len(p.done) == 0
	if idle || p.sent == 1 && now.Before(p.usedAt.Add(-margin)) {
		return p.spare()
	}
	p.spared, p.undone = true, len(p.done) > 0
	return nil
}

// Abandoning reports whether the plan only waits for the reply to its current order before it spares the target.
// The caller should cancel that order. If the device has not acted yet, for example during
// the delay parameter of a built-in agent, it then does not act at all.
func (p *Plan) Abandoning() bool { return p.spared && !p.ended && !p.on && len(p.done) == 0 }

func (p *Plan) spare() []Effect {
	p.ended = true
	return []Effect{Ended{Spared: true, Failures: []string{p.req.Target + " came back before it was fenced, and is spared"}}}
}

func (p *Plan) end(ok bool) []Effect {
	p.ended = true
	if !ok && len(p.failures) == 0 {
		p.failures = []string{"no other member of the cluster may run a fence device for " + p.req.Target}
	}
	if ok {
		p.cause = ""
	}
	return []Effect{Ended{OK: ok, Failures: p.failures, Unfinished: p.on && p.stale, Cause: p.cause}}
}
