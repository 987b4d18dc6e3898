package simulator

import "time"

// blockQnetd blocks traffic between qnetd and some nodes, or all by default.
func (w *world) blockQnetd(s *step) {
	d, nodes := s.between("for", token/10, 16*token), s.nodesOrAll("nodes", 2)
	w.logf("FAULT qnetd is unreachable from %v for %v", namesOf(nodes), d)
	w.impairQnetd(d)
	w.blockBetween(s, w.qnetd.h, nodes, d)
}

// partitionWithQnetd splits the nodes into two partitions. Either one or both partitions can reach qnetd.
func (w *world) partitionWithQnetd(s *step) {
	groups, d := w.groupsOf(s.someNodes("nodes", 2)), s.between("for", token/10, 16*token)
	blocked := s.choice("reached-by", w.choices.IntN(3), "both", "nodes", "rest") - 1
	w.pauseBeforeLeaseExpiry(s, groups)
	if w.blockPartitions(groups, d); blocked >= 0 {
		w.impairQnetd(d)
	}
	for _, h := range w.hosts {
		if groups[h.index] == blocked {
			w.block(h, w.qnetd.h, d)
			w.block(w.qnetd.h, h, d)
		}
	}
}

// qnetdFails injects a fault into qnetd or its host.
func (w *world) qnetdFails(s *step) {
	fault := s.oneOf("fault", "daemon", "power", "pause", "slow", "reset")
	if fault == "reset" {
		w.impairQnetd(0)
		w.resetQnetdConns()
		return
	}
	d := s.between("for", 0, 12*token)
	w.logf("FAULT qnetd for %v: %s", d, fault)
	switch w.impairQnetd(d); fault {
	case "pause":
		w.qnetd.h.stall(d)
	case "slow":
		w.qnetd.messageDelay = w.between(10*time.Millisecond, token)
		w.unlessHealed(d, func() { w.qnetd.messageDelay = 0 })
	default:
		w.crashQnetd(fault == "daemon", d)
		if s.flag("erase", w.opt.Pair && w.choices.IntN(3) == 0) { // the host is replaced
			w.qnetd.savedHolders = nil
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
func (w *world) restartQnetdDuringPartition(s *step) {
	var half []*host
	for _, i := range w.choices.Perm(len(w.hosts))[:len(w.hosts)/2] {
		half = append(half, w.hosts[i])
	}
	groups, d := w.groupsOf(s.nodes("nodes", half)), s.between("for", 12*token, 16*token)
	w.blockPartitions(groups, d)
	w.impairQnetd(d)
	after := min(w.between(3*token, 6*token), d)
	w.unlessHealed(after, func() {
		for _, h := range w.hosts {
			if h.d != nil && h.d.qdevice.deviceState.Votes {
				w.block(h, w.qnetd.h, d-after)
				w.block(w.qnetd.h, h, d-after)
			}
		}
		w.crashQnetd(true, w.between(0, token/2))
	})
}

func (w *world) resetQnetdConns() {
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
func (w *world) failHeuristics(s *step) {
	h, d := s.h, s.between("for", token, 12*token)
	w.impairQnetd(d)
	h.heuristicsFail = true
	w.unlessHealed(d, func() { h.heuristicsFail = false })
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
