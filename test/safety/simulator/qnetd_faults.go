package simulator

import "time"

// qnetdFaults are the faults of the qnetd server and of the network path to it. They occur in addition to the general
// faults.
var qnetdFaults = []fault{
	{"qnetd unreachable", 8, 0, (*world).blockQnetd},
	{"partition with qnetd", 8, 0, (*world).partitionWithQnetd},
	{"qnetd daemon", 4, 0, func(w *world, _ *host) { w.crashQnetd(true, w.between(0, 6*token)) }},
	{"qnetd power", 3, 0, func(w *world, _ *host) { w.crashQnetd(false, w.between(token/2, 12*token)) }},
	{"qnetd stall", 3, 0, func(w *world, _ *host) { w.qnetd.h.stall(w.between(token/4, 14*token)) }},
	{"qnetd slow", 3, 0, (*world).slowQnetd},
	{"qnetd reset", 3, 0, (*world).resetQnetdConns},
	{"qnetd restart in partition", 4, 0, (*world).restartQnetdDuringPartition},
	{"heuristics", 8, 0, (*world).failHeuristics},
}

// blockQnetd blocks traffic between qnetd and some or all nodes, in one or both directions.
func (w *world) blockQnetd(*host) {
	d, all, directions := w.between(token/10, 16*token), w.chance(2), w.rnd.IntN(3)
	w.logf("FAULT qnetd is unreachable for %v (from all nodes: %v, directions: %d)", d, all, directions)
	for _, h := range w.hosts {
		if !all && w.chance(2) {
			continue
		}
		if directions != 1 {
			w.block(w.qnetd.h, h, d)
		}
		if directions != 2 {
			w.block(h, w.qnetd.h, d)
		}
	}
}

// partitionWithQnetd splits the nodes into two partitions. Either one or both partitions can reach qnetd.
func (w *world) partitionWithQnetd(*host) {
	d, with := w.between(token/10, 16*token), w.rnd.IntN(3)
	parts := make([]int, len(w.hosts))
	for i := range parts {
		parts[i] = w.rnd.IntN(2)
	}
	w.logf("FAULT partition %v for %v, qnetd reachable from partition %d (2 means both)", parts, d, with)
	w.stallBeforeLeaseExpiry(parts)
	w.blockPartitions(parts, d)
	for _, a := range w.hosts {
		if with != 2 && parts[a.index] != with {
			w.block(a, w.qnetd.h, d)
			w.block(w.qnetd.h, a, d)
		}
	}
}

// crashQnetd kills the qnetd server and restarts it after downtime. If closeConns is false, its host loses power.
func (w *world) crashQnetd(closeConns bool, downtime time.Duration) {
	a := w.qnetd
	w.logf("FAULT qnetd is down for %v (host stays up: %v)", downtime, closeConns)
	a.terminate(closeConns)
	if !closeConns {
		a.h.powerOff()
	}
	w.after(downtime, func() {
		a.h.power = true
		a.start()
	})
}

// restartQnetdDuringPartition partitions the cluster, blocks the vote holders from reaching qnetd, and restarts qnetd.
// The holders keep using the vote for a while, and the other partition is the first to request it again.
func (w *world) restartQnetdDuringPartition(*host) {
	d, parts := w.between(12*token, 16*token), make([]int, len(w.hosts))
	for n, i := range w.rnd.Perm(len(parts)) {
		parts[i] = n % 2
	}
	w.logf("FAULT partition %v for %v, qnetd restarts while the vote holders cannot reach it", parts, d)
	w.blockPartitions(parts, d)
	after := w.between(3*token, 6*token)
	w.after(after, func() {
		if w.faultsEnded {
			return
		}
		for _, h := range w.hosts {
			if h.d != nil && h.d.qdevice.deviceState.Votes {
				w.block(h, w.qnetd.h, d-after)
				w.block(w.qnetd.h, h, d-after)
			}
		}
		w.crashQnetd(true, w.between(0, token/2))
	})
}

func (w *world) slowQnetd(*host) {
	w.qnetd.messageDelay = w.between(10*time.Millisecond, token)
	w.logf("FAULT qnetd takes %v for each message", w.qnetd.messageDelay)
	w.after(w.between(token, 10*token), func() { w.qnetd.messageDelay = 0 })
}

func (w *world) resetQnetdConns(*host) {
	w.logf("FAULT connections to qnetd are reset")
	for _, h := range w.hosts {
		if h.d == nil || h.d.qdevice.conn == nil || h.d.qdevice.conn.conn == nil || w.chance(2) {
			continue
		}
		c := h.d.qdevice.conn.conn
		for e := range c.pipes {
			c.push(e, frame{kind: frameEnd})
		}
	}
}

// failHeuristics makes a node's quorum device heuristics fail for a while.
func (w *world) failHeuristics(h *host) {
	w.logf("FAULT the heuristics of %s fail", h.name)
	h.heuristicsFail = true
	w.after(w.between(token, 12*token), func() { h.heuristicsFail = false })
}

// heal ends all faults of the qnetd host and of the nodes' heuristics.
func (a *qnetdHost) heal() {
	if a == nil {
		return
	}
	a.messageDelay = 0
	if a.h.stalled {
		a.h.resume()
	}
	a.h.power = true
	a.start()
	for _, h := range a.h.w.hosts {
		h.heuristicsFail = false
	}
}
