package simulator

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/quorum"
)

// configuration holds the settings of corosync.conf. It is immutable once it is in use.
type configuration struct {
	version int
	nodes   []uint32
	votes   quorum.Config
	// tolerance is token + consensus with fencing, and token without.
	tolerance time.Duration
	device    qdeviceSettings
}

// timing returns the timeouts of a configuration. Without fencing, a node uses the longer default of a cluster with
// fencing until it has a view.
func (w *world) timing(c *configuration) node.Timing {
	if w.plan != nil && w.fences == nil {
		return node.Timing{Fenced: 3 * c.tolerance, Unfenced: c.tolerance, Grace: w.grace(c)}
	}
	if w.opt.Harmless {
		return node.Timing{Fenced: c.tolerance, Unfenced: time.Second, Grace: w.grace(c)}
	}
	return node.Timing{Fenced: c.tolerance, Unfenced: c.tolerance, Grace: w.grace(c)}
}

// grace returns the time that a daemon has to restart, if that is longer than the tolerance.
func (w *world) grace(c *configuration) time.Duration {
	return grace * c.tolerance / w.firstConf.tolerance
}

func (c *configuration) has(id uint32) bool { return c != nil && slices.Contains(c.nodes, id) }

func (c *configuration) id() uint64 { return uint64(c.version) + 1 }

// configure picks a random configuration for n nodes.
func (w *world) configure(n int) {
	c := w.conf
	c.tolerance = token
	if w.opt.Harmless {
		c.tolerance = w.harmlessTolerance(n)
	}
	c.votes.Votes = map[uint32]int{}
	for id := uint32(1); id <= uint32(n); id++ {
		c.nodes = append(c.nodes, id)
		c.votes.Votes[id] = 1
	}
	o, seed, weighted, weight := &w.settings, w.opt.Seed, 0, 1
	if w.chance(6) && !c.votes.TwoNode && !w.opt.Fencing && !w.opt.Stress && w.qnetd == nil {
		weighted, weight = 1+int(w.rnd.Uint32N(uint32(n))), w.rnd.IntN(4)
	}
	if id := o.number("weighted", weighted, 0, 0, n); id > 0 {
		c.votes.Votes[uint32(id)] = o.number("weight", weight, 1, 0, 16)
	}
	breaksTies := !w.opt.Harmless && (seed%8 == 5 || seed%8 == 7) && !c.votes.TwoNode && w.qnetd == nil
	if o.flag("tie-breaker", breaksTies) || w.opt.Harmless && w.opt.Watchdogs {
		c.votes.TieBreaker = &quorum.TieBreaker{}
	}
	c.votes.LastManStanding = o.flag("last-man-standing", seed%8 >= 6 && !w.opt.Fencing && w.qnetd == nil)
	if o.flag("wait-for-all", w.chance(6)) {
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
// reachable. It makes one change at a time, so every new quorum overlaps every old quorum.
func (w *world) reconfigure(s *step) {
	h, by := s.h, s.node("via")
	if w.removing != nil || !w.conf.has(by.id) || !w.allInOneView(by, nil) {
		return
	}
	next := w.conf.clone()
	if !w.conf.has(h.id) {
		w.addNode(s, next, by)
		return
	}
	switch change := s.oneOf("change", "token", "remove", "remove", "votes", "votes"); {
	case change == "remove" && h != by && h.id != 1 && len(w.conf.nodes) > 3:
		w.removeAfterLeave(h, by)
		return
	case change == "token" || w.plan != nil:
		next.tolerance = w.otherTolerance(s)
		w.logf("FAULT the tolerance changes to %v", next.tolerance)
	default:
		votes := next.votes.Votes
		if votes[h.id]++; votes[h.id] > 2 {
			votes[h.id] = 1
		}
		w.logf("FAULT %s has %d votes", h.name, votes[h.id])
	}
	w.distribute(next, by)
}

// addNode adds the node of a step to the configuration next, distributes that, and starts the node later.
func (w *world) addNode(s *step, next *configuration, by *host) {
	h, latest := s.h, 2*token
	w.logf("FAULT %s is added", h.name)
	next.nodes = append(next.nodes, h.id)
	slices.Sort(next.nodes)
	next.votes.Votes[h.id], h.stopped = 1, true
	if w.plan != nil && w.choices.IntN(2) == 0 {
		latest = 30 * time.Second // longer than dc-deadtime
	}
	delay := s.duration("start", w.drawDuration(0, latest), 0)
	w.lastsFor(delay)
	w.unlessHealed(delay, h.boot)
	w.distribute(next, by)
	w.causeLeave(h)
}

// allInOneView reports whether by reaches all nodes other than except, and these nodes form an open view.
func (w *world) allInOneView(by, except *host) bool {
	nodes := slices.DeleteFunc(slices.Clone(w.members()), func(h *host) bool { return h == except })
	return !slices.ContainsFunc(nodes, func(h *host) bool {
		d := h.d
		return d == nil || h.stalled || !d.core.Open() || len(d.core.View().Members) != len(nodes) || h.diskFull || h != by && !w.bothWays(h, by)
	})
}

// clone returns a copy of c with a new version.
func (c *configuration) clone() *configuration {
	next := *c
	next.version, next.nodes, next.votes.Votes = c.version+2, slices.Clone(c.nodes), maps.Clone(c.votes.Votes)
	return &next
}

// distribute copies a configuration to all nodes. The node by then reloads it and tells the others to do the same.
func (w *world) distribute(next *configuration, by *host) {
	w.conf = next
	for _, h := range w.members() {
		h.setConf(next)
	}
	w.after(w.between(0, 20*time.Millisecond), func() {
		if d := by.d; d != nil {
			d.runOrDefer(arrival, d.reloadAll)
		}
	})
}

// changeTokenOnOneNode edits the token in one node's corosync.conf and reloads it there. The other nodes' file is
// copied back later.
func (w *world) changeTokenOnOneNode(s *step) {
	h, d := s.h, s.between("for", token, 20*token)
	if h.conf != w.conf {
		return
	}
	own := w.conf.clone()
	own.version, own.tolerance = w.conf.version+1, w.otherTolerance(s)
	w.logf("FAULT the tolerance changes to %v, only on %s", own.tolerance, h.name)
	h.setConf(own)
	h.reloadConf()
	w.lastsFor(min(d, 2*token))
	w.unlessHealed(d, h.syncConf)
}

// syncConf gives a node the configuration of the other nodes, if its own differs.
func (h *host) syncConf() {
	if h.conf != nil && h.conf != h.w.conf {
		h.setConf(h.w.conf)
		h.reloadConf()
	}
}

// setConf replaces a node's corosync.conf.
func (h *host) setConf(c *configuration) {
	h.conf = c
	h.w.tolerances = append(h.w.tolerances, usedTolerance{c.tolerance, h.w.now})
	h.w.reportSetup()
}

func (h *host) reloadConf() {
	if d := h.d; d != nil {
		d.runOrDefer(arrival, d.reload)
	}
}

// otherTolerance returns a tolerance between half and ten times the initial one. Only histories that are long enough
// get the highest value.
func (w *world) otherTolerance(s *step) time.Duration {
	values := []int{50, 100, 200}
	if w.opt.Harmless {
		values = append(values, 1000)
	}
	return w.firstConf.tolerance * time.Duration(s.number("percent", values[w.choices.IntN(len(values))], 100, 50, 1000)) / 100
}

// usedTolerance is a tolerance that was in a node's configuration or in its daemon at a certain time.
type usedTolerance struct {
	tolerance, at time.Duration
}

// toleranceRange returns the shortest and the longest tolerance that a node uses now, or may have granted a lease for.
func (w *world) toleranceRange() (shortest, longest time.Duration) {
	for _, h := range w.members() {
		if h.d != nil && h.d.conf != h.conf {
			w.tolerances = append(w.tolerances, usedTolerance{h.d.conf.tolerance, w.now})
		}
		if h.conf != nil && !slices.Contains(w.tolerances, usedTolerance{h.conf.tolerance, w.now}) {
			w.tolerances = slices.DeleteFunc(w.tolerances, func(u usedTolerance) bool { return u.tolerance == h.conf.tolerance })
			w.tolerances = append(w.tolerances, usedTolerance{h.conf.tolerance, w.now})
		}
	}
	w.tolerances = slices.DeleteFunc(w.tolerances, func(u usedTolerance) bool { return w.now-u.at > u.tolerance+token })
	shortest, longest = w.conf.tolerance, w.conf.tolerance
	for _, u := range w.tolerances {
		shortest, longest = min(shortest, u.tolerance), max(longest, u.tolerance)
	}
	return shortest, longest
}

func (w *world) shortestTolerance() time.Duration {
	shortest, _ := w.toleranceRange()
	return shortest
}

func (w *world) longestTolerance() time.Duration {
	_, longest := w.toleranceRange()
	return longest
}

// removeAfterLeave removes a node from the cluster, as pcs does. The node leaves, and its files are deleted.
func (w *world) removeAfterLeave(h, by *host) {
	w.logf("FAULT %s is removed", h.name)
	w.removing = h
	h.d.engine.leave(h.d)
	deadline := w.now + 5*token
	w.lastsFor(5 * token)
	var finish func()
	finish = func() {
		switch {
		case h.stopped && (w.plan == nil || w.allInOneView(by, h)):
			w.removing = nil
			w.remove(h, by)
		case w.now < deadline && !w.faultsEnded:
			w.after(beat, finish)
		default: // the command fails
			w.removing = nil
			w.after(token, h.boot)
		}
	}
	finish()
}

func (w *world) remove(h, by *host) {
	next := w.conf.clone()
	next.nodes = slices.DeleteFunc(next.nodes, func(id uint32) bool { return id == h.id })
	delete(next.votes.Votes, h.id)
	h.conf = nil
	h.kill()
	h.loseDisk()
	w.distribute(next, by)
	if w.opt.Harmless { // in other histories, the command may have been interrupted
		w.after(token/4, func() { w.forget(h) })
	}
}

// forget deletes the CIB entry of a removed node, which is the last step of pcs. Startup fencing applies to such an entry.
func (w *world) forget(h *host) {
	if w.conf.has(h.id) {
		return
	}
	if dc := w.quorateDC(); dc != nil {
		w.administer(dc, "forget "+h.name, cib.Op{Kind: cib.Delete, Path: "/cib/configuration/nodes/node[@uname='" + h.name + "']"})
		return
	}
	w.after(token/4, func() { w.forget(h) })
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
	if c == d.conf || c == nil {
		return
	}
	d.h.w.logf("%s: loads configuration %d", d.h.name, c.version)
	d.judge.Reconfigured(d.h.w.grace(c), d.h.now())
	d.conf = c
	for _, h := range d.h.w.hosts {
		switch known := d.peers[h.index] != nil; {
		case h == d.h || known == c.has(h.id):
		case known:
			d.judge.Remove(h.id)
			if conn := d.peers[h.index].conn; conn != nil {
				conn.close(d)
			}
			d.peers[h.index] = nil
		default:
			d.judge.Add(h.id)
			d.addPeer(h)
		}
	}
	d.applyEffects(d.core.Configure(membership.Configure{Nodes: c.nodes, Quorum: c.votes, Window: lastManStandingTicks, FileID: c.id()},
		d.h.w.timing(c), d.h.wall()))
	d.qdevice.configure()
}

func (d *daemon) addPeer(h *host) { d.peers[h.index] = &peer{host: h, backoff: minBackoff} }

// openedView is a quorate view together with the vote configuration under which it opened.
type openedView struct {
	*membership.View
	votes quorum.Config
}
