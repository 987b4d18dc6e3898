package fence

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"gpcs/internal/cib"
)

// Actions that the cluster can request from a fence device.
const (
	Reboot = "reboot"
	Off    = "off"
	On     = "on"
	Status = "status"
)

// replyGrace is how long a plan waits for a member's reply beyond the timeout of the job.
const replyGrace = 5 * time.Second

// Member is a node that can run devices.
type Member struct {
	ID   uint32
	Name string
}

// Request describes the fencing that a Plan is to perform.
type Request struct {
	Target    string // node name
	Action    string // Reboot, Off or On
	TimeoutMS int64  // stonith-timeout
	DelayMS   int64  // priority-fencing-delay, added to the device's own delay
	// WatchdogMS is the time after which the target has reset itself, or 0 if it cannot fence itself.
	WatchdogMS int64
	// IsDisarmed is true if neither the watchdog nor a message on an SBD disk would reset the target.
	IsDisarmed bool
	// LeaseMS is how long a member's lease can last after it has left the view.
	LeaseMS int64
	// NotBefore is the earliest time at which the target may be fenced without evidence that it is off.
	NotBefore time.Time
	// SeenOff lists the devices of PowerQueries if all of them have just reported that the target is off.
	SeenOff []string
	// LeaseEnd is the time until which the target may hold its membership lease and feed its
	// watchdog. The wait for self-fencing, by watchdog or by disk, does not begin before it.
	LeaseEnd time.Time
	// Concurrent yields the DC's plans in progress, which may include this one. It may be nil.
	Concurrent iter.Seq[*Plan]
	// Quorate is true if the fencing was decided with quorum. It is then valid only while the partition has quorum.
	Quorate bool
	// Member is true if the fencing was decided without quorum because the target is a member of this partition. It is
	// then valid only while the target is a member or the partition has quorum.
	Member  bool
	Random  float64  // in [0,1); selects the random part of pcmk_delay_max
	Now     int64    // seconds since 1970, for rules in the devices' attributes
	Members []Member // online members in order of preference; the target runs a device only if it is the only member
	Tests   []Test   // the members' latest device test results
	// Readings are the latest readings that were taken while the target was a healthy member.
	Readings []PowerReading
	// SwitchOn is set to complete a reboot that an earlier DC started. It lists the devices that have already powered
	// the target off. The plan only powers the target on again.
	SwitchOn []string
	// NoDelay disables pcmk_delay_base and pcmk_delay_max.
	NoDelay bool
	// External is true if the target is not a node of the cluster. Only devices that list the target are used.
	External bool
	// Device limits an unfencing to one SCSI device. Disks is a comma-separated list that replaces that device's disks.
	Device, Disks string
	// OutdatedKeys is the result of the function OutdatedKeys for the target.
	OutdatedKeys []string
	// CheckOnly is true if the target of an unfencing has kept its resources; see Job.CheckOnly.
	CheckOnly bool
}

// OutdatedReason is the Reply.Reason of a job that was valid when it arrived, but no longer when it was due.
const OutdatedReason = "the DC or the membership changed before the device could run"

// JobStillValid reports whether the condition under which a job was issued still holds. wasQuorate and wasMember
// are Request.Quorate and Request.Member. quorate and isMember describe the current view.
func JobStillValid(wasQuorate, wasMember, quorate, isMember bool) bool {
	return quorate || !wasQuorate && (!wasMember || isMember)
}

// Values of Record.Proof. They are stored in the ledger.
const (
	offVerified = "off verified by status"
	offReported = "off reported by the agent"
	onReported  = "on reported by the agent"
)

// Plan is the state machine that fences one node. It tries the levels in order until all devices of one level have
// succeeded, with at most one fencing job outstanding. A Plan is not safe for concurrent use.
type Plan struct {
	req Request
	// target is the Member entry of the node to be fenced. It is zero if that node was not a member when the plan was
	// created.
	target  Member
	doc     *cib.Document
	devices *Devices

	// levels are the alternative ways to fence the target. The current device is levels[level][device]. A level is
	// complete when device equals its length.
	levels [][]Device
	level  int
	device int

	// hasTopology is true if the levels are configured. Otherwise each device is a level.
	hasTopology bool

	// tries records the failures with each device. exhausted lists the levels in which all members have failed with one
	// device. levelFailed is true if the last job failed after its agent may have run; leaveLevel clears it.
	tries       map[slot]*attempts
	exhausted   []int
	levelFailed bool

	// awaitedAgents are the agents whose metadata an unfencing waits for. HandleMetadata clears the field.
	awaitedAgents []string

	// poweringOn is true once the target of a reboot is proven to be off and only has to be powered on. It is never
	// cleared.
	poweringOn bool
	// stale is true if the last job was rejected as outdated; see Reply.Stale.
	stale bool
	// requestDelayUsed is true once Request.DelayMS has been added to a job.
	requestDelayUsed bool
	// delayedDevices lists the IDs of the devices whose delay was applied. Retries with them are not delayed.
	delayedDevices []string
	// seq is the Seq of the most recently created Run.
	seq   int
	phase phase
	// seenOff is true if all devices of the current level reported that the target is off. The level then runs without
	// waiting for Request.NotBefore and without delays. leaveLevel clears it.
	seenOff bool
	// sent is the number of jobs sent.
	sent int
	// dueAt is the time at which the delay of a held job ends.
	dueAt time.Time
	// running is the current job, held or sent. Replies with another Seq are ignored.
	running Run
	// actsAt is the time at which the executor's delay for the sent job ends and the device can act.
	actsAt time.Time
	// deadline is the time at which the plan needs the next Tick.
	deadline time.Time

	// verified is true as long as every successful reply in the current level was confirmed by a status action.
	verified bool
	// hasActed is true once a job has succeeded without Reply.Unchanged.
	hasActed bool
	// isUnprepared is true once a job has replied IsUnprepared.
	isUnprepared bool
	// targetIncarnation is Reply.TargetIncarnation of the last successful reply.
	targetIncarnation uint64
	// done lists the IDs of the devices of the current level that have succeeded. It does not change once poweringOn is
	// set.
	done []string
	// staysOff is true for the IDs of the devices that must not power the target on again.
	staysOff map[string]bool
	// failures and cause become the fields of Ended.
	failures []string
	cause    Cause

	// spared is set by Spare if the target rejoined too late to end the plan at once. If no device of the level has
	// succeeded, the plan ends when the current job fails.
	spared bool
	// repeatLevel is set by Spare if the target rejoined after some devices of the level had succeeded. Someone may
	// have undone their effect, so completeLevel clears the flag and runs the whole level again.
	repeatLevel bool
	// ended is true once the plan has returned Ended. It then ignores all events.
	ended bool
}

// NewPlan returns a plan for req, based on the given CIB. Call Begin to start it.
func NewPlan(doc *cib.Document, req Request) *Plan {
	p := &Plan{req: req, doc: doc, devices: devicesFor(doc, req), tries: map[slot]*attempts{},
		staysOff: map[string]bool{}, verified: true, cause: NoDevice}
	if at := slices.IndexFunc(req.Members, func(m Member) bool { return m.Name == req.Target }); at >= 0 {
		p.target = req.Members[at]
	}
	p.req.Members = slices.DeleteFunc(slices.Clone(req.Members), func(m Member) bool { return m.Name == req.Target })
	if len(p.req.Members) == 0 && p.target != (Member{}) {
		p.req.Members = []Member{p.target} // the last member fences itself if its resources must stop, for example after losing a ticket
	}
	devices := slices.DeleteFunc(slices.Clone(p.devices.On("")), func(d Device) bool { return d.Agent == WatchdogAgent })
	if len(req.SwitchOn) > 0 {
		p.resume(devices)
		return p
	}
	if req.Action == On && p.target != (Member{}) && p.req.Members[0] != p.target {
		p.req.Members = slices.Insert(p.req.Members, 0, p.target) // some agents can unfence only the node that runs them
	}
	if !p.chooseUnfencingLevel(devices) && req.Device == "" {
		p.chooseLevels(devices)
	}
	return p
}

// chooseLevels selects the usable levels of the target's topology. Without a topology, each device that can fence the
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
	if p.hasTopology = len(levels) > 0; p.hasTopology {
		return
	}
	for _, d := range devices {
		if p.canFence(d) && !p.isUnread(d) {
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
		case at >= 0 && p.isUnread(devices[at]):
			return nil, fmt.Errorf("device %s of the fencing topology cannot be used: %s", id, DisarmedReason)
		case at >= 0 && !p.canFence(devices[at]) && devices[at].WrongMachine(p.req.Target) != "":
			return nil, fmt.Errorf("a fencing level cannot be used: %s", devices[at].WrongMachine(p.req.Target))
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

// resume sets up a plan that only powers the target on. It skips unfencing devices, because the target unfences itself
// after it has joined.
func (p *Plan) resume(devices []Device) {
	p.poweringOn = true
	var level []Device
	for _, id := range p.req.SwitchOn {
		if at := slices.IndexFunc(devices, func(d Device) bool { return d.ID == id && !d.staysOff() }); at >= 0 {
			level = append(level, devices[at])
		}
	}
	p.levels = [][]Device{level}
}

// Begin starts the plan and returns its first effects.
func (p *Plan) Begin(now time.Time) []Effect {
	if len(p.levels) == 0 {
		reason := "no usable fence device is configured for " + p.req.Target
		inUse := ByWatchdogs(p.doc, p.req.Now) || len(p.devices.watchdogIDs) > 0 ||
			slices.ContainsFunc(p.devices.On(""), p.isUnread)
		if refusal := p.watchdogRefusal(); p.req.Action != On && inUse && refusal != "" {
			reason += ", and " + refusal
		}
		if wrong := p.devices.WrongMachine(p.doc, p.req.Target); wrong != "" && !p.hasTopology {
			reason += ": " + wrong
		}
		p.failures = append(p.failures, reason)
		return p.end(false)
	}
	p.postponeRefutedLevels()
	p.useSeenOff()
	return p.next(now)
}

// HandleReply handles the reply to the Run with the given Seq. It ignores replies to earlier jobs.
func (p *Plan) HandleReply(now time.Time, seq int, r Reply) []Effect {
	if p.ended || p.phase == awaitingSilence || seq != p.running.Seq {
		return nil
	}
	if r.RanReboot {
		p.running.Action = Reboot
	}
	run := p.running
	p.stale, p.levelFailed = r.Stale, false
	if r.Unfit && p.levels[p.level][p.device].addedToLevel {
		p.device++
		return p.next(now)
	}
	if r.OK {
		p.targetIncarnation = r.TargetIncarnation
		p.verified, p.hasActed = p.verified && r.Verified, p.hasActed || !r.Unchanged
		p.isUnprepared = p.isUnprepared || r.IsUnprepared
		if !p.poweringOn {
			p.done = append(p.done, run.Device.ID)
			p.staysOff[run.Device.ID] = r.StaysOff || run.Device.staysOff()
		}
		p.device++
		return p.next(now)
	}
	p.failures = append(p.failures, fmt.Sprintf("%s of %s with device %s on %s: %s", run.Action, run.Target, run.Device.ID, run.Node.Name, r.Reason))
	switch {
	case r.Aborted:
		p.ended = true
		return []Effect{Ended{Spared: true, Aborted: true, Failures: p.failures}}
	case r.CutOff:
		p.ended = true
		return []Effect{Ended{CutOff: true, Failures: p.failures}}
	case r.Unfit, r.Unavailable: // the device did not run, so the cause stays as it is
	case r.TimedOut:
		p.cause = TimedOut
	default:
		p.cause = ""
	}
	p.noteFailure(run.Node.Name, r)
	if p.spared && !p.poweringOn && len(p.done) == 0 {
		return p.spare(false)
	}
	return p.next(now)
}

// Lost notifies the plan that a member has left, or has restarted and forgotten its jobs. If that member had the
// current job, the plan tries another member.
func (p *Plan) Lost(now time.Time, node uint32) []Effect {
	p.req.Members = slices.DeleteFunc(p.req.Members, func(m Member) bool { return m.ID == node })
	if p.ended || p.running.Node.ID != node {
		return nil
	}
	return p.HandleReply(now, p.running.Seq, Reply{NotRun: true, Reason: "the member that was to run the device left, rejoined or was fenced"})
}

// Deadline returns the time at which the plan needs a Tick.
func (p *Plan) Deadline() time.Time { return p.deadline }

// Tick advances the plan to now. It sends a job that has become due, or fails one that has timed out.
func (p *Plan) Tick(now time.Time) []Effect {
	switch {
	case p.ended:
		return nil
	case p.phase == holdingJob:
		return p.dispatch(now)
	case now.Before(p.deadline):
		return nil
	case p.awaitedAgents != nil:
		return p.HandleMetadata(now, nil)
	case p.phase == awaitingSilence:
		return p.next(now)
	}
	return p.HandleReply(now, p.running.Seq, Reply{Reason: "timed out waiting for the member's reply", TimedOut: true})
}

// completeLevel is called when all devices of the current level have succeeded. It emits the proof and, for a reboot,
// starts to power the target on.
func (p *Plan) completeLevel(now time.Time) []Effect {
	if p.poweringOn {
		return p.end(true)
	}
	if p.repeatLevel { // the target is only proven off if all devices succeed after it rejoined
		p.repeatLevel, p.device, p.done, p.verified = false, 0, nil, true
		clear(p.tries)
		return p.next(now)
	}
	proven := p.claim(p.done, p.running)
	proven.TargetIncarnation, proven.Unchanged = p.targetIncarnation, !p.hasActed && len(p.done) > 0 && len(p.failures) == 0
	proven.IsUnprepared = p.isUnprepared
	if len(proven.SwitchOn) == 0 {
		return append([]Effect{proven}, p.end(true)...)
	}
	p.levels[p.level] = slices.DeleteFunc(slices.Clone(p.levels[p.level]), func(d Device) bool { return !slices.Contains(proven.SwitchOn, d.ID) })
	p.poweringOn, p.device = true, 0
	clear(p.tries)
	return append([]Effect{proven}, p.next(now)...)
}

// claim returns the Proven effect to report if all the given devices succeed. last is the job for the last device.
func (p *Plan) claim(done []string, last Run) Proven {
	c := Proven{Proof: offReported, Devices: done, Delegate: last.Node.Name, Rebooted: last.Action == Reboot}
	watchdog := slices.Contains(done, watchdogDevice)
	switch {
	case watchdog:
		c.Proof = watchdogProof
	case p.req.Action == On:
		c.Proof = onReported
	case p.verified:
		c.Proof = offVerified
	}
	if p.req.Action == Reboot && !c.Rebooted && !watchdog {
		c.SwitchOn = slices.DeleteFunc(slices.Clone(done), func(id string) bool { return p.staysOff[id] || id == last.Device.ID && last.Device.staysOff() })
	}
	return c
}

// cancelMargin is the time allowed for a cancellation to reach a member before the job's delay expires.
const cancelMargin = 250 * time.Millisecond

// Spare notifies the plan that its target has rejoined. If no device can have acted yet, the plan ends, and the caller
// decides again whether to fence the target. Otherwise the plan waits for the current job. If that job fails and no
// device has succeeded, the plan ends without a retry: if only the reply was lost, a retry would fence the target
// twice.
func (p *Plan) Spare(now time.Time) []Effect {
	if p.ended || p.running.Action == On {
		return nil
	}
	idle := p.phase != awaitingReply && len(p.done) == 0
	if delayed := p.sent == 1 && now.Before(p.actsAt.Add(-cancelMargin)); idle || delayed {
		return p.spare(p.sent == 0 || delayed)
	}
	p.spared, p.repeatLevel = true, len(p.done) > 0
	return nil
}

// Abandoning reports whether the target has rejoined and the plan is only waiting for the reply to its current job.
// The caller should cancel that job. If the device has not acted yet, for example during
// the delay parameter of a built-in agent, it then does not act at all.
func (p *Plan) Abandoning() bool { return p.spared && !p.ended && !p.poweringOn && len(p.done) == 0 }

// LevelBegun reports whether a device of the current level has succeeded, and the level is not complete yet.
func (p *Plan) LevelBegun() bool { return len(p.done) > 0 && !p.poweringOn }

func (p *Plan) spare(untouched bool) []Effect {
	p.ended = true
	return []Effect{Ended{Spared: true, Untouched: untouched, Failures: []string{p.req.Target + " came back before it was fenced, and is spared"}}}
}

func (p *Plan) end(ok bool) []Effect {
	p.ended = true
	if !ok && len(p.failures) == 0 {
		p.failures = []string{"no other member of the cluster may run a fence device for " + p.req.Target}
	}
	if ok {
		p.cause = ""
	}
	return []Effect{Ended{OK: ok, Failures: p.failures, Unfinished: p.poweringOn && p.stale, Cause: p.cause}}
}
