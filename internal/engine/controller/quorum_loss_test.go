package controller_test

import (
	"strings"
	"testing"
	"time"
)

func TestController_NoQuorumPolicyFence(t *testing.T) {
	for _, c := range []struct {
		name, policy         string
		hadQuorum, wantFence bool
		outage               time.Duration
	}{
		{"quorum is lost", "fence", true, true, time.Minute},
		{"quorum is lost, with the older name", "suicide", true, true, time.Minute},
		{"quorum returns before the others could be fenced", "fence", true, false, 2 * time.Second},
		{"there never was quorum", "fence", false, false, time.Minute},
		{"another policy", "stop", true, false, time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSimCluster(t, 3, fenceDevice+primitive("web", "Dummy"), "", "no-quorum-policy="+c.policy)
			s.fenceAfter = 3 * time.Second
			s.fencingStalls = true
			if c.hadQuorum {
				s.view()
				s.pass(time.Minute)
			}
			s.loseNodes(2, 3)
			s.pass(c.outage)
			s.online[2], s.online[3] = true, true
			s.view()
			s.pass(time.Minute)
			actions := s.drainLog()
			if strings.Contains(actions, "fence n1") != c.wantFence || strings.Contains(actions, "fence n2") {
				t.Errorf("actions = %q, want n1 fenced = %v and no other node fenced", actions, c.wantFence)
			}
		})
	}
}
