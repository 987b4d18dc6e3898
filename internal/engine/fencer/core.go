package fencer

import (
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
}

// Core is the fencer's state machine. It is not safe for concurrent use. Create one with New.
type Core struct {
	cfg     Config
	cluster Cluster
	// lastID is the counter for job and request IDs. It only increases.
	lastID int
	// plans holds the plans in progress. It is empty except on the DC. A Fence effect of the controller adds one, and
	// endPlan removes it.
	plans []*plan
	// jobs holds the jobs that this node has accepted. handleJob adds one, and reply removes it.
	jobs []*job
	// proofs holds the recent successes of this node's devices, in case a new DC does not know about them.
	proofs []*proof
	// requests holds the administrator requests made on this node that have no response yet.
	requests []*request
	tests    deviceTests
	readings powerReadings
	agents   runningAgents
	suspects map[uint32]*suspect // by node ID
	// local queues the messages that this node sends to itself. advance empties it before it returns.
	local []message
	// wakeAt is the time of the last Wake effect. It suppresses duplicates.
	wakeAt time.Time
	// out collects the effects of the current event.
	// unsentAnswers holds the responses to requests that could not be sent to their nodes.
	unsentAnswers []Send

	out []Effect
}

// New returns a Core that has no cluster state yet.
func New(cfg Config) *Core {
	return &Core{cfg: cfg, suspects: map[uint32]*suspect{}, tests: newDeviceTests(cfg.Name), readings: newPowerReadings(),
		agents: runningAgents{byDaemon: map[string][]runningAgent{}}}
}

// Cluster updates the membership and the CIB. The caller must also call it before every other event, so that no
// decision is based on stale state.
func (c *Core) Cluster(now time.Time, s Cluster) []Effect {
	before := c.cluster
	c.cluster = s
	if s.Doc != nil && s.Doc != before.Doc {
		earlier := c.tests.config
		if c.tests.configure(s.Doc, now); c.tests.config != earlier { // fencing may have been enabled, or a level added
			c.readOwnDevices(now, func(fence.Device) bool { return true })
		}
	}
	c.forgetRefutedReports(before.Suspects)
	if s.DC == before.DC && reflect.DeepEqual(s.View, before.View) {
		return c.advance(now)
	}
	c.tests.setMembers(s)
	c.forgetReturnedSuspects()
	c.announceAgents(now)
	c.announceInheritedAgents()
	c.followMembership(now)
	c.sendProofsToNewDC(now)
	c.sendRequestsToNewDC()
	c.resendAnswers()
	for _, j := range slices.Clone(c.jobs) {
		c.awaitReset(now, j)
		c.abortIfLostAgain(now, j)
	}
	return c.advance(now)
}

// Tick handles a timer event and performs the work that is due.
func (c *Core) Tick(now time.Time) []Effect { return c.advance(now) }

// advance delivers the local messages and performs all work that is due. It returns and clears the collected effects.
func (c *Core) advance(now time.Time) []Effect {
	for again := true; again; again = len(c.local) > 0 {
		for len(c.local) > 0 {
			m := c.local[0]
			c.local = c.local[1:]
			c.handle(now, c.cfg.Self, m.kind, m.body)
		}
		for _, p := range slices.Clone(c.plans) {
			c.applyPlanEffects(now, p, p.Tick(now))
		}
		c.runDueJobs(now)
		c.shareDoubtedReadings(now)
		c.querySuspects(now)
		c.retryRequests(now)
		c.broadcastTests()
	}
	c.reportAgents(now)
	c.requestWake(now)
	out := c.out
	c.out = nil
	return out
}

// requestWake emits a Wake effect for the earliest deadline, unless that tick has already been requested.
func (c *Core) requestWake(now time.Time) {
	var at time.Time
	earlier := func(t time.Time) {
		if !t.IsZero() && (at.IsZero() || t.Before(at)) {
			at = t
		}
	}
	for _, p := range c.plans {
		earlier(p.Deadline())
	}
	for _, j := range c.jobs {
		if !j.awaitsDevice() {
			earlier(j.dueAt)
		}
	}
	for _, r := range c.requests {
		earlier(r.retryAt)
	}
	for _, r := range c.readings.doubted {
		earlier(r.until)
	}
	earlier(c.nextQueryAt())
	c.agents.deadlines(earlier)
	if !at.IsZero() && (!at.Equal(c.wakeAt) || !now.Before(c.wakeAt)) {
		c.wakeAt = at
		c.out = append(c.out, Wake{at})
	}
}

func (c *Core) log(text string) { c.out = append(c.out, Note{text}) }

// node returns the configured node with the given ID, or the zero Node.
func (c *Core) node(id uint32) controller.Node {
	return c.find(func(n controller.Node) bool { return n.ID == id })
}

// named returns the configured node with the given name, or the zero Node.
func (c *Core) named(name string) controller.Node {
	return c.find(func(n controller.Node) bool { return n.Name == name })
}

func (c *Core) find(match func(controller.Node) bool) controller.Node {
	if i := slices.IndexFunc(c.cluster.View.Nodes, match); i >= 0 {
		return c.cluster.View.Nodes[i]
	}
	return controller.Node{}
}

// term identifies a period in which one daemon was the DC, and both it and this node were members without interruption.
// When the term changes, the DC may have forgotten its jobs and the results that it received, and messages in transit
// may have been lost. The zero term means that there is no DC.
type term struct {
	node               uint32
	incarnation, since uint64
	selfSince          uint64 // view in which this node joined
}

func (c *Core) currentTerm() term {
	if c.cluster.DC == 0 {
		return term{}
	}
	n := c.node(c.cluster.DC)
	return term{n.ID, n.Incarnation, n.Since, c.node(c.cfg.Self).Since}
}

// members returns the nodes that can run devices, with this node first.
func (c *Core) members() []fence.Member {
	list := []fence.Member{{ID: c.cfg.Self, Name: c.cfg.Name}}
	for _, n := range c.cluster.View.Nodes {
		if n.Online && n.ID != c.cfg.Self {
			list = append(list, fence.Member{ID: n.ID, Name: n.Name})
		}
	}
	return list
}
