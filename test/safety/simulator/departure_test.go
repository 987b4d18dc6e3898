package simulator

import "testing"

// A short outage begins just as a node announces its departure.
func TestLeave_DuringShortOutageFencesNobody(t *testing.T) {
	opt := Options{Harmless: true}
	for w := newWorld(opt); len(w.hosts) < 3 || len(w.conf.nodes) < 3; w = newWorld(opt) {
		opt.Seed += 6 // without SBD
	}
	c := startScripted(t, newWorld(opt))
	leaver, dc := c.members()[2], c.quorateDC()
	leaver.d.engine.leave(leaver.d)
	c.await("the node has announced its departure", func() bool { return leaver.stopped })
	leaver.conf = nil // keeps the daemon from starting again
	block := func(delta int) {
		for _, h := range c.hosts {
			*c.net.blockCount(leaver.index, h.index) += delta
		}
	}
	block(1)
	c.wait(c.conf.tolerance / 3)
	if leaver.d == nil {
		t.Errorf("%s has exited during the outage; if its host powers off now, it is fenced", leaver.name)
	}
	block(-1)
	c.wait(3 * c.conf.tolerance)
	if !dc.core.HasLeft(leaver.id) {
		t.Errorf("%s does not know that %s has left", dc.h.name, leaver.name)
	}
}
