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
		{"quorum returns within the silence timeout", "fence", true, false, 2 * time.Second},
		{"there never was quorum", "fence", false, false, time.Minute},
		{"another policy", "stop", true, false, time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newPaper(t, 3, fenceDevice+primitive("web", "Dummy"), "", "no-quorum-policy="+c.policy)
			p.c.SetSilenceTimeout(3 * time.Second)
			p.ignored = true
			if c.hadQuorum {
				p.view()
				p.pass(time.Minute)
			}
			p.loses(2, 3)
			p.pass(c.outage)
			p.online[2], p.online[3] = true, true
			p.view()
			p.pass(time.Minute)
			did := p.did()
			if strings.Contains(did, "fence n1") != c.wantFence || strings.Contains(did, "fence n2") {
				t.Errorf("did %q, want n1 fenced = %v and no other node fenced", did, c.wantFence)
			}
		})
	}
}
