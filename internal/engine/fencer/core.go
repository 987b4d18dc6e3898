package fencer

import (
	"reflect"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// Config is what never changes while a core lives.
type Config struct {
	Self uint32
	Name string // of this node
	ID   string // of this start of the daemon: names orders and requests
}

// Cluster is what this node knows of the cluster at the moment.
type Cluster struct {
	DC   uint32 // node id, 0 while no view is open
	View controller.View
	Doc  *cib.Document
}

// Core is the machine. The zero value is not usable; see New.
type Core struct {
	cfg      Config
	cluster  Cluster
	next     int // of orders and requests
	plans    []*plan
	orders   []*order
	proofs   []*proof
	requests []*request
	tests    tests
	local    []message // to this node itself, not handled yet
	wakeAt   time.Time
	out      []Effect

	viewChangedAt time.Time // when the view or the DC last changed
}

// New returns a core that knows nothing of the cluster.
func New(cfg Config) *Core { return &Core{cfg: cfg, tests: newTests(cfg.Name)} }

// Cluster takes what this node knows now. The caller calls it before every
// other event, too, so that nothing is decided on what is over.
func (c *Core) Cluster(now time.Time, s Cluster) []Effect {
	before := c.cluster
	c.cluster = s
	if s.Doc != nil && s.Doc != before.Doc {
		c.tests.configure(s.Doc, now)
	}
	if s.DC == before.DC && reflect.DeepEqual(s.View, before.View) {
		return c.take(now)
	}
	c.viewChangedAt = now
	c.tests.members(s)
	c.tellNextDC(now)
	c.askAgain()
	for _, o := range c.orders {
		c.awaitReset(now, o)
	}
	return c.take(now)
}

// Tick tells that time has passed.
func (c *Core) Tick(now time.Time) []Effect { return c.take(now) }

func (c *Core) take(now time.Time) []Effect {
	for again := true; again; again = len(c.local) > 0 {
		for len(c.local) > 0 {
			m := c.local[0]
			c.local = c.local[1:]
			c.handle(now, c.cfg.Self, m.kind, m.body)
		}
		for _, p := range slices.Clone(c.plans) {
			c.do(now, p, p.Tick(now))
		}
		c.useDevices(now)
		c.askLater(now)
		c.testDevices(now)
	}
	c.wake(now)
	out := c.out
	c.out = nil
	return out
}

// wake asks for a tick at the next time at which something is due.
func (c *Core) wake(now time.Time) {
	var at time.Time
	earlier := func(t time.Time) {
		if !t.IsZero() && (at.IsZero() || t.Before(at)) {
			at = t
		}
	}
	for _, p := range c.plans {
		earlier(p.Deadline())
	}
	for _, o := range c.orders {
		if !o.used {
			earlier(o.at)
		}
	}
	for _, r := range c.requests {
		earlier(r.again)
	}
	earlier(c.tests.at)
	if !at.IsZero() && (!at.Equal(c.wakeAt) || !now.Before(c.wakeAt)) {
		c.wakeAt = at
		c.out = append(c.out, Wake{at})
	}
}

func (c *Core) note(text string) { c.out = append(c.out, Note{text}) }

// node returns a configured node by its id, the zero Node if there is none.
func (c *Core) node(id uint32) controller.Node {
	return c.find(func(n controller.Node) bool { return n.ID == id })
}

// named is the same by its name.
func (c *Core) named(name string) controller.Node {
	return c.find(func(n controller.Node) bool { return n.Name == name })
}

func (c *Core) find(fits func(controller.Node) bool) controller.Node {
	if i := slices.IndexFunc(c.cluster.View.Nodes, fits); i >= 0 {
		return c.cluster.View.Nodes[i]
	}
	return controller.Node{}
}

// term is the time of one daemon as the DC, as far as this node was a member all the while.
// One that was lost meanwhile has forgotten what it ordered and what it was told, and what
// was on its way when it lost this node never came. The zero term is no DC's.
type term struct {
	node               uint32
	incarnation, since uint64
	here               uint64 // since when this node is a member
}

func (c *Core) dc() term {
	if c.cluster.DC == 0 {
		return term{}
	}
	n := c.node(c.cluster.DC)
	return term{n.ID, n.Incarnation, n.Since, c.node(c.cfg.Self).Since}
}

// members are the nodes that may run devices, this one first.
func (c *Core) members() []fence.Member {
	list := []fence.Member{{ID: c.cfg.Self, Name: c.cfg.Name}}
	for _, n := range c.cluster.View.Nodes {
		if n.Online && n.ID != c.cfg.Self {
			list = append(list, fence.Member{ID: n.ID, Name: n.Name})
		}
	}
	return list
}
