package simulator

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

// fault is a kind of fault that the simulator injects at random.
type fault struct {
	name                  string
	weight, fencingWeight int // relative frequency in general, and in fencing histories
	do                    func(w *world, h *host)
}

var faults = []fault{
	{"partition", 4, 6, (*world).partition},
	{"one way", 3, 2, (*world).oneWay},
	{"pair", 3, 2, (*world).brokenPair},
	{"reset", 3, 1, (*world).resetStreams},
	{"noise", 2, 1, (*world).noise},
	{"daemon", 4, 2, func(w *world, h *host) { w.restart(h, w.between(0, 2*grace)) }},
	{"bounce", 2, 0, func(w *world, h *host) { w.restart(h, w.between(0, token/4)) }},
	{"power", 3, 3, (*world).powerCycle},
	{"all power", 1, 1, (*world).blackout},
	{"disk lost", 1, 0, (*world).newDisk},
	{"stall", 4, 3, func(w *world, h *host) { h.stall(w.between(token/4, 7*token/2)) }},
	{"slow disk", 2, 1, (*world).slowDisk},
	{"full disk", 2, 1, (*world).fullDisk},
	{"replay", 2, 0, (*world).replay},
	{"leave", 2, 1, (*world).requestLeave},
	{"agent", 4, 3, (*world).agentFails},
	{"standby", 2, 1, (*world).toggleStandby},
	{"filter", 3, 1, (*world).dropDatagrams},
	{"clock", 2, 0, (*world).setClock},
	{"fence device", 2, 5, (*world).fenceDeviceFault},
	{"configure", 12, 0, (*world).reconfigure},
	{"token on one node", 1, 1, (*world).changeTokenOnOneNode},
	{"loop stall", 2, 1, (*world).stallLoop},
	{"streams blocked", 2, 1, (*world).blockStreams},
	{"hung disk", 2, 1, (*world).hangDisk},
	{"crash loop", 1, 1, (*world).crashLoop},
	{"fencing requested", 0, 1, (*world).requestFencing},
}

// extendedFaultNames lists the faults that occur only if world.extendedFaults is true.
var extendedFaultNames = map[string]bool{"filter": true, "clock": true}

var engineOnly = map[string]bool{"agent": true, "standby": true, "fence device": true}

// injectFault injects one random fault and schedules the next.
func (w *world) injectFault() {
	if w.faultsEnded {
		return
	}
	total, maxDelay := 0, 3*token
	if w.opt.Fencing || w.opt.Remote || w.opt.QuorumDevice { // give the cluster time to recover between faults
		maxDelay = 5 * token
	}
	if w.opt.Harmless {
		maxDelay = 2 * w.conf.tolerance
	}
	w.after(w.between(token/10, maxDelay), w.injectFault)
	weight := func(f fault) int {
		switch {
		case w.opt.Harmless:
		case w.opt.Fencing:
			return f.fencingWeight
		case !w.extendedFaults && extendedFaultNames[f.name], !w.reconfigures && f.name == "configure":
			return 0
		}
		return f.weight
	}
	list, hosts := faults, w.hosts
	if w.opt.Harmless {
		list = harmlessFaults
	}
	if len(w.remotes) > 0 && !w.chance(4) {
		list, hosts = remoteFaults, w.remotes
	}
	if w.qnetd != nil && w.chance(2) {
		list = qnetdFaults
	}
	for _, f := range list {
		total += weight(f)
	}
	at := w.rnd.IntN(total)
	h := hosts[w.rnd.IntN(len(hosts))]
	for _, f := range list {
		if at -= weight(f); at >= 0 {
			continue
		}
		if engineOnly[f.name] && w.plan == nil {
			return
		}
		w.stats.Faults++
		w.stats.ByKind[f.name]++
		w.fences.recordFault()
		f.do(w, h)
		return
	}
}

// block drops the traffic from one host to another for the duration d.
func (w *world) block(from, to *host, d time.Duration) {
	if from == to {
		return
	}
	c := w.net.blockCount(from.index, to.index)
	*c++
	w.fences.recordNetworkFault(d)
	w.after(d, func() {
		if !w.faultsEnded {
			*c--
		}
	})
}

// partition splits the nodes at random into two or three partitions.
func (w *world) partition(*host) {
	parts := make([]int, len(w.hosts))
	n := 2
	if w.chance(4) {
		n = 3
	}
	for i := range parts {
		parts[i] = w.rnd.IntN(n)
	}
	d := w.between(token/10, 8*token)
	w.logf("FAULT partition %v for %v", parts, d)
	h := w.stallBeforeLeaseExpiry(parts)
	if h == nil || w.chance(2) {
		w.blockPartitions(parts, d)
		return
	}
	// Make another node miss the last heartbeats that h sends before the partition.
	other := w.hosts[w.rnd.IntN(len(w.hosts))]
	c := &w.net.filtered[h.index*w.net.n+other.index]
	*c++
	w.after(w.between(beat, 2*beat), func() {
		if !w.faultsEnded {
			*c--
			w.blockPartitions(parts, d)
		}
	})
}

// blockPartitions blocks the traffic between nodes in different partitions. parts is indexed by host.
func (w *world) blockPartitions(parts []int, d time.Duration) {
	for _, a := range w.hosts {
		for _, b := range w.hosts {
			if parts[a.index] != parts[b.index] {
				w.block(a, b, d)
			}
		}
	}
}

// stallBeforeLeaseExpiry stalls a node just before its lease expires, for at most as long as the guard time allows. It
// prefers a node that has to release a virtual IP. It returns the chosen node, or nil.
func (w *world) stallBeforeLeaseExpiry(parts []int) *host {
	if !w.opt.Engine || w.opt.Fencing || w.opt.Seed%7 < 4 {
		return nil
	}
	h := w.hosts[w.rnd.IntN(len(w.hosts))]
	for _, other := range w.hosts {
		size := 0
		for _, part := range parts {
			if part == parts[other.index] {
				size++
			}
		}
		if 2*size < len(parts) && other.machine.hasVirtualIP() {
			h = other
		}
	}
	if h.d == nil {
		return nil
	}
	d, end := h.d, w.now+token+2*beat
	var again func()
	again = func() {
		if w.faultsEnded || h.d != d || w.now > end {
			return
		}
		if d.judge.Next(w.now) > w.now+2*time.Millisecond { // no peer is about to time out
			w.after(time.Millisecond, again)
			return
		}
		h.stall(w.between(maxCoveredStall/4, maxCoveredStall))
	}
	w.after(token-2*beat, again)
	return h
}

// oneWay blocks either all incoming or all outgoing traffic of a node.
func (w *world) oneWay(h *host) {
	d, incoming := w.between(token/10, 6*token), w.chance(2)
	w.logf("FAULT %s is blocked in one direction for %v (incoming: %v)", h.name, d, incoming)
	for _, other := range w.hosts {
		if incoming {
			w.block(other, h, d)
		} else {
			w.block(h, other, d)
		}
	}
}

// brokenPair blocks the traffic between two nodes, in one or both directions.
func (w *world) brokenPair(h *host) {
	other := w.hosts[w.rnd.IntN(len(w.hosts))]
	d, both := w.between(token/10, 6*token), w.chance(2)
	w.logf("FAULT traffic from %s to %s is blocked for %v (both directions: %v)", h.name, other.name, d, both)
	w.block(h, other, d)
	if both {
		w.block(other, h, d)
	}
}

// dropDatagrams drops the datagrams from h to another node but lets streams pass. The fault lasts about one token
// timeout, so it is possible that only one of the two nodes declares the other lost.
func (w *world) dropDatagrams(h *host) {
	other := w.hosts[w.rnd.IntN(len(w.hosts))]
	d := w.between(token-2*beat, token+3*beat)
	w.logf("FAULT datagrams from %s to %s are dropped for %v", h.name, other.name, d)
	c := &w.net.filtered[h.index*w.net.n+other.index]
	*c++
	w.fences.recordNetworkFault(d)
	w.after(d, func() {
		if !w.faultsEnded {
			*c--
		}
	})
}

// setClock sets a node's wall clock to a random time that is not before the start of the history.
func (w *world) setClock(h *host) {
	h.clockOffset = w.between(-w.now+time.Millisecond, 1000*token)
	w.logf("FAULT the clock of %s is %v fast", h.name, h.clockOffset)
}

// maybeCrashOnViewEntry occasionally crashes a node at the worst moment, just after it has entered a view.
func (w *world) maybeCrashOnViewEntry(h *host) {
	if !w.extendedFaults || w.opt.Fencing || w.opt.Stress || w.opt.Remote || w.faultsEnded || !w.chance(40) {
		return
	}
	w.stats.Faults++
	w.stats.ByKind["entering"]++
	w.fences.recordFault()
	power := w.chance(2)
	w.after(w.between(0, 6*time.Millisecond), func() {
		switch {
		case w.faultsEnded || h.d == nil:
		case power:
			w.powerCycle(h)
		default:
			w.restart(h, w.between(0, grace))
		}
	})
}

// resetStreams resets some of a node's connections. Part of the data in flight is lost.
func (w *world) resetStreams(h *host) {
	if h.d == nil {
		return
	}
	w.logf("FAULT connections of %s are reset", h.name)
	d := h.d
	for _, p := range d.peers {
		if p == nil || p.conn == nil || w.chance(2) {
			continue
		}
		c := p.conn
		for e := range c.pipes {
			if wr := &c.pipes[e]; len(wr.waiting) > 0 {
				wr.waiting = wr.waiting[:w.rnd.IntN(len(wr.waiting)+1)]
			}
			c.push(e, frame{kind: frameEnd})
		}
	}
}

// noise drops and delays packets on the whole network.
func (w *world) noise(*host) {
	loss, jitter := w.rnd.IntN(40), w.between(0, 300*time.Millisecond)
	d := w.between(token, 5*token)
	w.logf("FAULT %d %% of packets are dropped, and others delayed by up to %v, for %v", loss, jitter, d)
	w.net.loss, w.net.jitter = loss, jitter
	w.fences.recordNetworkFault(d)
	w.after(d, func() { w.net.loss, w.net.jitter = 0, 0 })
}

// restart kills the daemon and starts it again after downtime. Resources keep running.
func (w *world) restart(h *host, downtime time.Duration) {
	w.logf("FAULT the daemon of %s is down for %v", h.name, downtime)
	h.kill()
	w.after(downtime, h.boot)
}

func (w *world) powerCycle(h *host) {
	h.setMains(false)
	w.after(w.between(token/2, 8*token), func() { h.setMains(true) })
}

func (h *host) powerOn() {
	switch {
	case h.power:
	case h.isRemote() && h.remote.launcher == "":
		h.power = true
		boots := h.boots
		h.w.after(h.w.between(token/2, 4*token), func() {
			if h.boots == boots {
				h.boot()
			}
		})
	default:
		h.power = true
		h.boot()
	}
}

func (w *world) blackout(*host) {
	w.logf("FAULT all nodes lose power")
	for _, h := range w.hosts {
		w.powerCycle(h)
	}
}

// newDisk power-cycles a node and gives it an empty disk. It does so only if no acknowledged change can be lost: the
// other nodes must form a quorum and have the newest CIB on disk.
func (w *world) newDisk(h *host) {
	newest := h
	for _, other := range w.members() {
		if other.storedStamp().Compare(newest.storedStamp()) > 0 {
			newest = other
		}
	}
	if !w.conf.has(h.id) {
		return
	}
	var others []uint32
	for _, other := range w.members() {
		if other == h {
			continue
		}
		others = append(others, other.id)
		if other.storedStamp() != newest.storedStamp() || other.stalled || other.d == nil || other.d.saving || other.diskFull ||
			other.d.core.View() == nil || !other.d.core.Open() ||
			!other.d.core.View().Quorum.Quorate || len(other.d.core.View().Members) < len(w.conf.nodes)-1 {
			return
		}
	}
	if !w.conf.votes.TwoNode && !w.conf.votes.IsQuorum(others, quorum.Memory{}, false) {
		return // h might be quorate alone, and could not know that a cluster existed before
	}
	h.setMains(false)
	h.loseDisk()
	w.after(w.between(token/2, 8*token), func() { h.setMains(true) })
}

// storedStamp returns the stamp of the configuration on the host's disk.
func (h *host) storedStamp() membership.Stamp {
	return membership.Stamp{Lineage: membership.Lineage{Ballot: h.lineage.Ballot}, Version: cib.Version{Epoch: h.doc.Version().Epoch}}
}

func (w *world) slowDisk(h *host) {
	h.maxWriteTime = w.between(0, 2*token)
	w.logf("FAULT disk writes on %s take up to %v", h.name, h.maxWriteTime)
	w.after(w.between(token, 10*token), func() { h.maxWriteTime = 0 })
}

func (w *world) fullDisk(h *host) {
	w.logf("FAULT the disk of %s is full", h.name)
	h.diskFull = true
	w.after(w.between(token/10, 6*token), func() { h.diskFull = false })
}

func (w *world) requestLeave(h *host) {
	if h.d == nil {
		return
	}
	w.logf("FAULT %s is told to leave", h.name)
	d := h.d
	d.runOrDefer(arrival, func() { d.engine.leave(d) })
	w.after(w.between(2*token, 8*token), func() {
		if h.stopped {
			h.boot()
		}
	})
}

// killDC crashes the DC of d's view within a few milliseconds. It is called just after a response to a client.
func (w *world) killDC(d *daemon) {
	v := d.core.View()
	if v == nil || w.opt.Remote && !w.chance(4) {
		return
	}
	w.stats.Faults++
	w.stats.ByKind["DC"]++
	w.fences.recordFault()
	h := w.hosts[v.DC-1]
	w.after(w.between(0, 3*time.Millisecond), func() {
		switch {
		case w.faultsEnded:
		case w.chance(2):
			w.powerCycle(h)
		default:
			w.restart(h, w.between(0, grace))
		}
	})
}

// healAll ends all faults and starts all machines.
func (w *world) healAll() {
	clear(w.net.blocked)
	clear(w.net.filtered)
	w.net.loss, w.net.jitter = 0, 0
	w.qnetd.heal()
	for _, h := range w.machines() {
		if h.remote.launcher != "" { // the cluster starts guests and containers itself
			continue
		}
		h.maxWriteTime, h.diskFull = 0, false
		h.syncConf()
		if h.stalled {
			h.resume()
		}
		if !h.power && !w.fences.inProgress(h) { // leave a node that is being fenced alone: only one of its two feeds may be off so far
			h.resetPowerSwitches()
		}
		h.applyPower()
		h.boot()
	}
	w.plan.heal(w)
}
