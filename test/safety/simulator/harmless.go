package simulator

import (
	"time"

	"gpcs/internal/cluster/quorum"
)

// This file defines the histories that consist mostly of events which a cluster must sit through: outages below the
// tolerance, slow and failed disks, and an administrator's orderly actions. Unlike the other kinds of history, they use
// the product's default timing and the tokens that vendors recommend.

// harmlessPhase is the duration of the fault phase, in tolerances.
const harmlessPhase = 9

var harmlessFaults = []fault{
	{name: "short outage", weight: 4, do: func(w *world, h *host) { w.shortOutage(func(a, b *host) bool { return a == h || b == h }) }},
	{name: "short outage of all", weight: 3, do: func(w *world, _ *host) { w.shortOutage(func(_, _ *host) bool { return true }) }},
	{name: "short outage one way", weight: 1, do: func(w *world, h *host) { w.shortOutage(func(a, _ *host) bool { return a == h }) }},
	{name: "short pause", weight: 3, do: (*world).shortPause},
	{name: "short restart", weight: 3, do: func(w *world, h *host) { w.restart(h, w.shortDuration()-reconnectTime/2) }},
	{name: "reset", weight: 1, do: (*world).resetStreams},
	{name: "slow disks", weight: 2, do: (*world).slowDisks},
	{name: "hung disk", weight: 2, do: (*world).hangDisk},
	{name: "full disk", weight: 1, do: (*world).fullDisk},
	{name: "leave", weight: 3, do: (*world).requestLeave},
	{name: "token on one node", weight: 2, do: (*world).changeTokenOnOneNode},
	{name: "configure", weight: 4, do: (*world).reconfigure},
	{name: "power", weight: 1, do: (*world).powerCycle},
}

// withHarmlessFencing returns opt with the kind of fencing that its seed selects.
func withHarmlessFencing(opt Options) Options {
	opt.Fencing, opt.Watchdogs, opt.Disks = true, opt.Seed%3 == 1, opt.Seed%6 == 2
	return opt
}

// setUpHarmless chooses the number of nodes, the quorum options and the token, and returns the number of nodes.
func (w *world) setUpHarmless() int {
	n := 2 + w.rnd.IntN(3)
	switch {
	case w.opt.Watchdogs:
		w.conf.votes.TieBreaker = &quorum.TieBreaker{}
	case n == 2:
		w.conf.votes.TwoNode = true
	}
	w.reconfigures = n > 2
	return n
}

// harmlessTolerance returns token + consensus for n nodes, with Corosync's defaults or a configured token.
func (w *world) harmlessTolerance(n int) time.Duration {
	configured := []time.Duration{3 * time.Second, 3 * time.Second, time.Second, 5 * time.Second}[w.rnd.IntN(4)]
	return (configured + time.Duration(n-2)*650*time.Millisecond) * 22 / 10
}

// shortDuration returns the duration of a fault that the cluster must tolerate.
func (w *world) shortDuration() time.Duration {
	return w.between(w.shortestTolerance()/5, w.longSilence()-2*causePollInterval)
}

// shortOutage drops the traffic for which affects returns true.
func (w *world) shortOutage(affects func(from, to *host) bool) {
	d := w.shortDuration()
	w.logf("FAULT network outage for %v", d)
	for _, a := range w.hosts {
		for _, b := range w.hosts {
			if affects(a, b) {
				w.block(a, b, d)
			}
		}
	}
}

// shortPause stalls a machine for less than the tolerance, and less than its hardware watchdog allows.
func (w *world) shortPause(h *host) {
	d := w.shortDuration()
	if sbd := w.fences.sbd; sbd != nil {
		d = min(d, sbd.longestPause())
	}
	h.stall(d)
}

func (w *world) slowDisks(*host) {
	for _, h := range w.hosts {
		w.slowDisk(h)
	}
}
