package simulator

import (
	"slices"
	"time"

	"gpcs/internal/engine/fencer"
)

// flight is a fence agent that may be about to take a machine down. It lasts until the agent returns or times out, even
// if the node that runs it is lost.
type flight struct {
	id, target string
	by         *daemon
	until      time.Duration
	// contacts counts the consecutive polls in which each daemon could communicate with by. It stops at minContacts.
	contacts map[*daemon]int
}

// A daemon must respect a flight once it has shared a view with the agent's node for minContacts polls.
const (
	flightPollInterval = 100 * time.Millisecond
	minContacts        = 3
)

func (f *fenceState) beginFlight(by *daemon, e fencer.RunDevice) {
	if takesDown(e.Job) {
		fl := &flight{e.ID, e.Job.Target, by, f.w.now + time.Duration(e.Job.TimeoutMS)*time.Millisecond, map[*daemon]int{}}
		f.flights = append(f.flights, fl)
		f.pollFlight(fl)
	}
}

func (f *fenceState) endFlight(id string) {
	f.flights = slices.DeleteFunc(f.flights, func(fl *flight) bool { return fl.id == id })
}

func (f *fenceState) pollFlight(fl *flight) {
	w := f.w
	if w.now >= fl.until || !slices.Contains(f.flights, fl) {
		f.endFlight(fl.id)
		return
	}
	for _, h := range w.hosts {
		switch d := h.d; {
		case d == nil || fl.contacts[d] == minContacts:
		case d == fl.by || !fl.by.dead && w.communicate(h, fl.by.h) && d.core.Open() && fl.by.core.Open() &&
			d.core.View().Ballot == fl.by.core.View().Ballot:
			fl.contacts[d]++
		default:
			fl.contacts[d] = 0
		}
	}
	w.after(flightPollInterval, func() { f.pollFlight(fl) })
}

// checkNotBeingFenced checks that a DC does not start, promote or unfence on a node that an agent may be fencing.
func (f *fenceState) checkNotBeingFenced(dc *daemon, action string, nodes ...string) {
	if f == nil {
		return
	}
	for _, fl := range f.flights {
		if slices.Contains(nodes, fl.target) && fl.contacts[dc] == minContacts && f.w.now < fl.until {
			f.w.fail("%s orders %s on %s while %s is fencing that node", dc.h.name, action, fl.target, fl.by.h.name)
		}
	}
}

// communicate reports whether no fault affects the traffic between the daemons of two nodes.
func (w *world) communicate(a, b *host) bool {
	runs := func(h *host) bool { return h.d != nil && !h.stalled && !h.d.loopStalled }
	return runs(a) && runs(b) && w.bothWays(a, b) && w.streamsPass(a, b) && w.net.loss == 0 && w.net.jitter == 0 &&
		w.net.filtered[a.index*w.net.n+b.index] == 0 && w.net.filtered[b.index*w.net.n+a.index] == 0
}
