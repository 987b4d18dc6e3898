package simulator

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

// configuration holds the settings of corosync.conf. It is immutable once it is in use.
type configuration struct {
	version int
	nodes   []uint32
	votes   quorum.Config
	token   time.Duration
	device  qdeviceSettings
}

// tick returns the time step of the state machines, and interval returns the heartbeat interval. Both match package
// cluster.
func (c *configuration) tick() time.Duration     { return c.token / ticks }
func (c *configuration) interval() time.Duration { return max(50*time.Millisecond, c.token/10) }
func (c *configuration) grace() time.Duration    { return grace / token * c.token }

func (c *configuration) has(id uint32) bool { return c != nil && slices.Contains(c.nodes, id) }

func (c *configuration) id() uint64 { return uint64(c.version) + 1 }

// reconfigures reports whether a history changes nodes and votes while the cluster runs. This applies to 2 of every 11
// seeds that run without an engine. The remainders 2 and 5 are chosen so that the seeds of the regression tests are not
// affected.
func reconfigures(opt Options) bool {
	return !opt.Engine && (opt.Seed%11 == 2 || opt.Seed%11 == 5)
}

// configure picks a random configuration for n nodes.
func (w *world) configure(n int) {
	c := w.conf
	c.token = token
	c.votes.Votes = map[uint32]int{}
	for id := uint32(1); id <= uint32(n); id++ {
		c.nodes = append(c.nodes, id)
		c.votes.Votes[id] = 1
	}
	if w.chance(6) && !c.votes.TwoNode && !w.opt.Fencing && !w.opt.Stress && w.qnetd == nil {
		c.votes.Votes[1+w.rnd.Uint32N(uint32(n))] = w.rnd.IntN(4)
	}
	if (w.opt.Seed%8 == 5 || w.opt.Seed%8 == 7) && !c.votes.TwoNode && w.qnetd == nil {
		c.votes.TieBreaker = &quorum.TieBreaker{}
	}
	c.votes.LastManStanding = w.opt.Seed%8 >= 6 && !w.opt.Fencing && w.qnetd == nil
	if w.chance(6) {
		yes := true
		c.votes.WaitForAll = &yes
	}
	if w.opt.Mutant == noWaitForAll {
		no := false
		c.votes.WaitForAll = &no
	}
}

// members returns the hosts that are currently configured as cluster nodes.
func (w *world) members() []*host {
	if !w.reconfigures {
		return w.hosts
	}
	var list []*host
	for _, h := range w.hosts {
		if w.conf.has(h.id) {
			list = append(list, h)
		}
	}
	return list
}

// first returns the first cluster node. In a settled cluster, it represents all nodes.
func (w *world) first() *host { return w.hosts[w.conf.nodes[0]-1] }

// reconfigure adds or removes a node, changes a node's votes, or changes the token. It does so only while all nodes are
// reachable. It makes one change at a time, so every new quorum overlaps every old quorum. All nodes receive the new
// file. One node then reloads it and tells the others to do the same.
func (w *world) reconfigure(*host) {
	by := w.members()[w.rnd.IntN(len(w.conf.nodes))]
	for _, h := range w.members() {
		d := h.d
		if d == nil || h.stalled || !d.core.Open() || len(d.core.View().Members) != len(w.conf.nodes) || h.diskFull || (h != by && !w.bothWays(h, by)) {
			return
		}
	}
	next := &configuration{version: w.conf.version + 1, nodes: slices.Clone(w.conf.nodes), votes: w.conf.votes, token: w.conf.token}
	next.votes.Votes = maps.Clone(next.votes.Votes)
	h := w.hosts[w.rnd.IntN(len(w.hosts))]
	switch {
	case !w.conf.has(h.id):
		w.logf("FAULT %s is added", h.name)
		next.nodes = append(next.nodes, h.id)
		slices.Sort(next.nodes)
		next.votes.Votes[h.id] = 1
		w.after(w.between(0, 2*token), h.boot)
	case h != by && len(w.conf.nodes) > 3 && w.chance(2):
		w.logf("FAULT %s is removed", h.name)
		next.nodes = slices.DeleteFunc(next.nodes, func(id uint32) bool { return id == h.id })
		delete(next.votes.Votes, h.id)
		w.remove(h)
	case w.chance(3):
		next.token = []time.Duration{token / 2, token, maxToken}[w.rnd.IntN(3)]
		w.tokenChanged = true
		w.logf("FAULT the token timeout changes to %v", next.token)
	default:
		votes := next.votes.Votes
		if votes[h.id]++; votes[h.id] > 2 {
			votes[h.id] = 1
		}
		w.logf("FAULT %s has %d votes", h.name, votes[h.id])
	}
	w.conf = next
	for _, h := range w.members() {
		h.conf = next
	}
	w.after(w.between(0, 20*time.Millisecond), func() {
		if d := by.d; d != nil {
			d.runOrDefer(arrival, d.reloadAll)
		}
	})
}

const maxToken = 2 * token

func (w *world) longestToken() time.Duration {
	if w.reconfigures {
		return maxToken
	}
	return token
}

// remove removes a node from the cluster. The node leaves, and its files are deleted.
func (w *world) remove(h *host) {
	h.conf = nil
	if h.d != nil {
		h.d.leave()
		h.kill()
	}
	h.loseDisk()
	h.stopped = true
}

// reloadAll tells the other members to reload corosync.conf and then reloads it locally.
func (d *daemon) reloadAll() {
	if v := d.core.View(); v != nil {
		for _, id := range v.IDs() {
			if id != d.self.ID {
				d.sendCommand(id, command{reload: true})
			}
		}
	}
	d.reload()
}

func (d *daemon) reload() {
	c := d.h.conf
	if c == d.conf {
		return
	}
	d.h.w.logf("%s: loads configuration %d", d.h.name, c.version)
	if c.token != d.conf.token {
		d.judge.SetTimeouts(c.token, c.interval(), c.grace(), d.h.w.now, max(c.token, d.conf.token))
	}
	d.conf = c
	for _, h := range d.h.w.hosts {
		switch known := d.peers[h.index] != nil; {
		case h == d.h || known == c.has(h.id):
		case known:
			d.handleLinkEvents(d.judge.Remove(h.id))
			if conn := d.peers[h.index].conn; conn != nil {
				conn.close(d)
			}
			d.peers[h.index] = nil
		default:
			d.judge.Add(h.id)
			d.addPeer(h)
		}
	}
	d.applyEffects(d.core.Configure(c.nodes, c.votes, lastManStandingTicks, c.id(), d.h.w.wall()))
	d.qdevice.configure()
}

func (d *daemon) addPeer(h *host) { d.peers[h.index] = &peer{host: h, backoff: minBackoff} }

// openedView is a quorate view together with the vote configuration under which it opened.
type openedView struct {
	*membership.View
	votes quorum.Config
}
