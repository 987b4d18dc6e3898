package cluster

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
)

func TestLinkWarnings(t *testing.T) {
	lost, left := node.Absence{LastHeard: time.Now()}, node.Absence{Left: true}
	for _, tc := range []struct {
		name   string
		reason link.Reason
		online bool
		absent node.Absence
		want   bool
	}{
		{"lost", link.ReasonNoResponse, false, lost, true},
		{"stopped cleanly", link.ReasonNotRunning, false, left, false},
		{"stopped cleanly and removed from DNS", link.ReasonName, false, left, false},
		{"never started", link.ReasonNotRunning, false, node.Absence{}, false},
		{"unknown name", link.ReasonName, false, node.Absence{}, true},
		{"restarted behind a firewall", link.ReasonUDPPort, false, left, true},
		{"member through another link", link.ReasonUDPPort, true, node.Absence{}, false},
		{"member without a stream", link.ReasonTCPPort, true, node.Absence{}, true},
	} {
		s := State{Members: []Member{{ID: 2, Online: tc.online}}, Links: []link.Status{{Peer: 2, Reason: tc.reason}}}
		s.Absent = map[uint32]node.Absence{2: tc.absent}
		if got := s.linkWarnings(); (len(got) > 0) != tc.want {
			t.Errorf("%s: linkWarnings() = %q, want a warning: %v", tc.name, got, tc.want)
		}
	}
}

func TestInstalled_NodeThatIsStillHeardIsNotSilent(t *testing.T) {
	now := time.Now()
	i := Installed{At: now, Before: &membership.View{Members: []membership.Peer{{ID: 1}, {ID: 2}}}, View: &membership.View{Members: []membership.Peer{{ID: 1}}}}
	i.recordDepartures(map[uint32]node.Absence{2: {LastHeard: now.Add(-124 * time.Millisecond)}}, 100*time.Millisecond)
	if i.Silent != 0 || !slices.Equal(i.Heard, []uint32{2}) {
		t.Errorf("Silent, Heard = %v, %v, want 0, [2]", i.Silent, i.Heard)
	}
}
