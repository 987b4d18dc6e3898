package controller

import (
	"slices"
	"testing"
	"time"
)

func TestController_NoQuorumPolicyFence(t *testing.T) {
	for _, c := range []struct {
		name, policy string
		hadQuorum    bool
		outage       time.Duration
		want         []string // the nodes that are fenced
	}{
		{"quorum is lost", "fence", true, time.Minute, []string{"n1"}},
		{"quorum is lost, with the older name", "suicide", true, time.Minute, []string{"n1"}},
		{"quorum returns before the others could be fenced", "fence", true, 2 * time.Second, nil},
		{"there never was quorum", "fence", false, time.Minute, nil},
		{"another policy", "stop", true, time.Minute, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newScheduledBed(t, "no-quorum-policy", c.policy, "")
			if c.hadQuorum {
				b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
				b.advance(time.Minute)
			}
			alone := view(2, node(1), lost(2), lost(3))
			alone.Quorate = false
			for i := 1; i < len(alone.Nodes); i++ {
				alone.Nodes[i].FenceAfter = b.now.Add(3 * time.Second)
			}
			b.do(b.c.View(b.now, alone))
			b.advance(c.outage)
			b.do(b.c.View(b.now, view(3, node(1), node(2), node(3))))
			b.advance(time.Minute)
			if got := b.fencedNodes(); !slices.Equal(got, c.want) {
				t.Errorf("fenced nodes = %v, want %v", got, c.want)
			}
		})
	}
}
