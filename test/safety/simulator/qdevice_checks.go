package simulator

import (
	"slices"

	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/cluster/quorum"
	"gpcs/test/safety/oracle"
)

// takeoverLimit is the time within which the partition with the quorum device's vote must run all resources.
const takeoverLimit = 6 * token

// checkReleasedBeforeReply checks that a node that has lost quorum with the vote has removed its virtual IPs by the
// time qnetd receives its reply. qnetd then gives the vote to the other partition. It ignores the reply to an earlier
// VoteInfo, which may still be in flight.
func (l *qnetdConn) checkReleasedBeforeReply(seq uint32) {
	h := l.p.d.h
	if seq != l.revokedBy || l.p.d.dead || h.w.plan == nil || h.holdsLease() || !h.canRelease() {
		return
	}
	if h.machine.hasVirtualIP() {
		h.w.fail("%s acknowledged the loss of the quorum device's vote while it still had a virtual IP", h.name)
	}
}

// checkQnetdLossIsHarmless makes qnetd unavailable for longer than any timeout. No node may lose quorum.
func (w *world) checkQnetdLossIsHarmless() {
	downtime := 2*w.conf.device.timeout + 4*token
	w.impairQnetd(downtime)
	switch w.rnd.IntN(3) {
	case 0:
		w.crashQnetd(true, downtime)
	case 1:
		w.crashQnetd(false, downtime)
	default:
		w.logf("FAULT qnetd is unreachable")
		w.limitQnetdTo(nil)
		w.after(downtime, func() { clear(w.net.blocked) })
	}
	w.runUntil(w.now+downtime, w.failOnQuorumLoss(w.conf.nodes, "only qnetd was lost"))
	w.awaitRest()
}

// limitQnetdTo blocks the traffic between qnetd and all nodes except the given ones.
func (w *world) limitQnetdTo(nodes []uint32) {
	for _, h := range w.hosts {
		if !slices.Contains(nodes, h.id) {
			*w.net.blockCount(h.index, w.qnetd.h.index)++
			*w.net.blockCount(w.qnetd.h.index, h.index)++
		}
	}
}

// failOnQuorumLoss returns a stop condition for runUntil that reports a violation if any of the nodes loses quorum.
func (w *world) failOnQuorumLoss(nodes []uint32, circumstance string) func() bool {
	return func() bool {
		for _, id := range nodes {
			if d := w.hosts[id-1].d; d.core.Isolated() || !d.core.View().Quorum.Quorate {
				w.fail("%s lost quorum in %s, although %s", d.h.name, d.core.View(), circumstance)
				return true
			}
		}
		return false
	}
}

// checkPartitionWinner splits the nodes into two partitions, of which one or both can reach qnetd. It checks that the
// expected partition wins.
func (w *world) checkPartitionWinner() {
	var parts [2][]uint32
	for _, at := range w.rnd.Perm(len(w.hosts)) {
		part := w.rnd.IntN(2)
		if len(parts[part]) > 0 && len(parts[1-part]) == 0 {
			part = 1 - part
		}
		parts[part] = append(parts[part], w.hosts[at].id)
	}
	slices.Sort(parts[0])
	slices.Sort(parts[1])
	reach := [][]uint32{parts[0], parts[1], w.conf.nodes}[w.rnd.IntN(3)]
	winner := w.winner(parts, reach)
	w.logf("FAULT %v and %v are partitioned, %v can reach qnetd, expected winner %v", parts[0], parts[1], reach, winner)
	for _, a := range parts[0] {
		for _, b := range parts[1] {
			*w.net.blockCount(int(a)-1, int(b)-1)++
			*w.net.blockCount(int(b)-1, int(a)-1)++
		}
	}
	w.limitQnetdTo(reach)
	w.fault(oracle.Loss, untilRest, w.lossOfAllExcept(winner))
	w.checkTakeover(winner)
	w.logf("the partition ends")
	clear(w.net.blocked)
	w.awaitRest()
}

// winner returns the partition that is quorate on its own or with the quorum device's vote, according to
// corosync-qdevice(8). It returns nil if neither partition is quorate.
func (w *world) winner(parts [2][]uint32, reach []uint32) []uint32 {
	for _, p := range parts {
		if w.conf.votes.IsQuorum(p, quorum.Memory{}, false) {
			return p
		}
	}
	d := w.conf.device
	var best []uint32
	for _, p := range parts {
		if !slices.Contains(reach, p[0]) || d.algorithm == wire.FFSplit && 2*len(p) < len(w.hosts) {
			continue
		}
		if len(p) > len(best) || len(p) == len(best) && slices.Contains(p, d.tie.Of(reach)) {
			best = p
		}
	}
	if !w.conf.votes.IsQuorum(best, quorum.Memory{}, true) {
		return nil
	}
	return best
}

func (w *world) lossOfAllExcept(ids []uint32) oracle.Scope {
	return w.lossOfAll(slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool { return slices.Contains(ids, h.id) }))
}

// checkTakeover checks that the given nodes run all resources within takeoverLimit.
// These nodes must be quorate, and all other nodes must not be.
func (w *world) checkTakeover(nodes []uint32) {
	missing := func() string {
		for _, rsc := range w.plan.single {
			if !slices.ContainsFunc(nodes, func(id uint32) bool { return w.hosts[id-1].machine.active[rsc] }) {
				return rsc
			}
		}
		return ""
	}
	start := w.now
	if nodes != nil && !w.runUntil(w.now+takeoverLimit, func() bool { return missing() == "" }) && w.violation == nil {
		w.fail("%v after the other nodes were lost, %s is not running on any of the nodes %v", takeoverLimit, missing(), nodes)
	}
	w.stats.MaxTakeoverTime = max(w.stats.MaxTakeoverTime, w.now-start)
	w.runUntil(start+2*takeoverLimit, nil)
	for _, h := range w.hosts {
		in := slices.Contains(nodes, h.id)
		switch {
		case w.violation != nil:
			return
		case in != (h.d != nil && h.d.core.View().Quorum.Quorate && !h.d.core.Isolated()):
			w.fail("%s is in %s, but exactly the nodes %v should be quorate", h.name, h.d.core.View(), nodes)
		}
	}
}

// checkSurvivorsKeepQuorum powers off as many nodes as the quorum device can compensate for. The remaining nodes must
// stay quorate, even if qnetd is briefly unreachable afterwards.
func (w *world) checkSurvivorsKeepQuorum() {
	n := len(w.hosts)
	lost := n / 2
	if w.conf.device.algorithm == wire.LMS {
		lost = n - 1
	}
	var left []uint32
	for i, at := range w.rnd.Perm(n) {
		if h := w.hosts[at]; i >= lost {
			left = append(left, h.id)
		} else {
			h.setMains(false)
		}
	}
	slices.Sort(left)
	w.logf("FAULT all nodes except %v lose power", left)
	w.fault(oracle.Loss, untilRest, w.lossOfAllExcept(left))
	w.checkTakeover(left)
	w.runUntil(w.now+3*w.conf.device.timeout, nil)
	if !w.conf.votes.IsQuorum(left, quorum.Memory{}, false) && w.violation == nil {
		maxDelay := w.conf.device.timeout / 2
		if w.conf.device.algorithm == wire.LMS { // with LMS, other nodes may request the vote without learning who holds it
			maxDelay = max(w.conf.device.timeout/5, 3*token/2) / 3
		}
		outage := w.between(0, maxDelay)
		w.logf("FAULT qnetd cannot be reached for %v", outage)
		w.limitQnetdTo(nil)
		w.after(outage, func() { clear(w.net.blocked) })
		w.runUntil(w.now+outage+2*w.conf.device.timeout, w.failOnQuorumLoss(left, "qnetd was unreachable for only "+outage.String()))
	}
	for _, h := range w.hosts {
		h.setMains(true)
	}
	w.awaitRest()
}
