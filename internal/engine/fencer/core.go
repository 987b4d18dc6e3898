package fencer

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// Config is the immutable configuration of a Core.
type Config struct {
	Self uint32
	Name string // name of this node
	ID   string // unique to this daemon start; used in job and request IDs
}

// Cluster is a snapshot of the cluster state as this node sees it.
type Cluster struct {
	DC   uint32 // node ID of the DC, or 0 while a new view is forming
	View controller.View
	Doc  *cib.Document
	// NoLease is true if this node needs its lease to fence, but the lease has expired or has not been granted yet. The
	// other nodes may then have formed a view without this node. See coordinator.MayFence.
	NoLease bool
	// Tolerance is how long a node that has failed may stay a member, and how long it may keep its lease afterwards.
	Tolerance time.Duration
	// Suspects lists the members that have been silent for a short time.
	Suspects []uint32
	// Dispensable lists the members that may be expelled if they are off, because the others have quorum without them.
	Dispensable []uint32
	// LeftMembers lists the IDs of the members that have announced a clean departure since View was installed.
	LeftMembers []uint32
}

// Core is the fencer's state machine. It is not safe for concurrent use. Create one with New.
type Core struct {
	cfg     Config
	cluster Cluster
	// lastID is the counter of newID. It only increases.
	lastID int

	// plans holds the plans that this node runs as the DC. A Fence effect of the controller adds one, and endPlan
	// removes it.
	plans []*plan
	// jobs holds the jobs that this node has accepted. handleJob adds one, and reply removes it.
	jobs []*job
	// proofs holds the recent successes of this node's devices, in case a new DC does not know about them. keepProof
	// adds one, and sendProofsToNewDC removes it.
	proofs []*proof
	// requests holds the administrator requests made on this node that have no response yet.
	requests []*request
	// unsentAnswers holds the responses to the requests of other nodes that could not be sent. SendFailed adds one, and
	// resendAnswers clears the list.
	unsentAnswers []Send

	tests    deviceTests
	readings powerReadings
	agents   runningAgents
	suspects map[uint32]*suspect // by node ID

	// local queues the messages that this node sends to itself. advance empties it before it returns.
	local []message
	// wakeAt is the time of the last Wake effect. It suppresses duplicates.
	wakeAt time.Time
	// out collects the effects of the current event.
	out []Effect
}

// New returns a Core that has no cluster state yet.
func New(cfg Config) *Core {
	return &Core{
		cfg:      cfg,
		tests:    newDeviceTests(cfg.Name),
		readings: newPowerReadings(),
		agents:   runningAgents{byDaemon: map[string][]runningAgent{}},
		suspects: map[uint32]*suspect{},
	}
}

// Cluster updates the membership and the CIB. The caller must also call it before every other event, so that no
// decision is based on stale state.
func (c *Core) Cluster(now time.Time, s Cluster) []Effect {
	before := c.cluster
	c.cluster = s
	if s.Doc != nil && s.Doc != before.Doc {
		c.handleNewCIB(now)
	}
	c.forgetRefutedReports(before.Suspects)
	if s.DC != before.DC || !reflect.DeepEqual(s.View, before.View) {
		c.handleNewView(now)
	}
	return c.advance(now)
}

// handleNewCIB reloads the devices. A new configuration may have enabled fencing or added a level, so the readings that
// it allows are taken without waiting for the next monitor.
func (c *Core) handleNewCIB(now time.Time) {
	formerConfig := c.tests.config
	c.tests.configure(c.cluster.Doc, now)
	if c.tests.config != formerConfig {
		c.readOwnDevices(now, func(fence.Device) bool { return true })
	}
}

// handleNewView repeats the messages that a new member or a new DC may lack, and updates the jobs whose outcome depends
// on the membership of their targets.
func (c *Core) handleNewView(now time.Time) {
	c.tests.setMembers(c.cluster)
	c.forgetReturnedSuspects()
	// The agents and the proofs precede the repeated requests, so that a new DC can respond from a proof instead of
	// fencing the target again.
	c.announceAgents(now)
	c.announceInheritedAgents()
	c.updateReadingsAfterJoins(now)
	c.sendProofsToNewDC(now)
	c.sendRequestsToNewDC()
	c.resendAnswers()
	for _, j := range slices.Clone(c.jobs) {
		c.updateWatchdogWait(now, j)
		c.abortIfLostAgain(now, j)
	}
}

// Tick handles a timer event and performs the work that is due.
func (c *Core) Tick(now time.Time) []Effect { return c.advance(now) }

// advance delivers the local messages and performs all work that is due. It returns and clears the collected effects.
func (c *Core) advance(now time.Time) []Effect {
	for {
		c.deliverLocalMessages(now)
		for _, p := range slices.Clone(c.plans) {
			c.applyPlanEffects(now, p, p.Tick(now))
		}
		c.runDueJobs(now)
		c.shareDoubtedReadings(now)
		c.querySuspects(now)
		c.retryRequests(now)
		c.broadcastTests()
		if len(c.local) == 0 { // otherwise that work has sent messages to this node, which may cause more work
			break
		}
	}
	c.reportAgents(now)
	c.requestWake(now)
	out := c.out
	c.out = nil
	return out
}

// requestWake emits a Wake effect for the earliest deadline, unless that tick has already been requested.
func (c *Core) requestWake(now time.Time) {
	at := c.nextDeadline()
	isRequested := at.Equal(c.wakeAt) && now.Before(c.wakeAt)
	if !at.IsZero() && !isRequested {
		c.wakeAt = at
		c.out = append(c.out, Wake{at})
	}
}

// nextDeadline returns the earliest time at which advance has work, or the zero time if only an event can cause any.
func (c *Core) nextDeadline() (at time.Time) {
	for _, p := range c.plans {
		at = earliest(at, p.Deadline())
	}
	for _, j := range c.jobs {
		if !j.awaitsDevice() {
			at = earliest(at, j.dueAt)
		}
	}
	for _, r := range c.requests {
		at = earliest(at, r.retryAt)
	}
	for _, r := range c.readings.doubted {
		at = earliest(at, r.until)
	}
	at = earliest(at, c.nextQueryAt())
	return earliest(at, c.agents.nextTimeout())
}

// earliest returns the earlier of two deadlines. The zero time stands for no deadline.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

// newID returns an ID that no other job, query or request of any daemon has.
func (c *Core) newID() string {
	c.lastID++
	return fmt.Sprintf("%s-%d", c.cfg.ID, c.lastID)
}

func (c *Core) log(text string) { c.out = append(c.out, Note{text}) }
