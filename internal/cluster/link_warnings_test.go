package cluster

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/member"
	"gpcs/internal/cluster/view"
)

func TestLinkWarnings(t *testing.T) {
	lost, left := member.Absence{LastHeard: time.Now()}, member.Absence{Left: true}
	for _, tc := range []struct {
		name   string
		reason link.Reason
		online bool
		absent member.Absence
		want   bool
	}{
		{"lost", link.ReasonNoResponse, false, lost, true},
		{"stopped cleanly", link.ReasonNotRunning, false, left, false},
		{"stopped cleanly and removed from DNS", link.ReasonName, false, left, false},
		{"never started", link.ReasonNotRunning, false, member.Absence{}, false},
		{"unknown name", link.ReasonName, false, member.Absence{}, true},
		{"restarted behind a firewall", link.ReasonUDPPort, false, left, true},
		{"member through another link", link.ReasonUDPPort, true, member.Absence{}, false},
		{"member without a stream", link.ReasonTCPPort, true, member.Absence{}, true},
	} {
		s := State{Members: []Member{{ID: 2, Online: tc.online}}, Links: []link.Status{{Peer: 2, Reason: tc.reason}}}
		s.Absent = map[uint32]member.Absence{2: tc.absent}
		if got := s.linkWarnings(); (len(got) > 0) != tc.want {
			t.Errorf("%s: linkWarnings() = %q, want a warning: %v", tc.name, got, tc.want)
		}
	}
}

func TestInstalled_NodeThatIsStillHeardIsNotSilent(t *testing.T) {
	now := time.Now()
	i := Installed{At: now, Before: &view.View{Members: []view.Peer{{ID: 1}, {ID: 2}}}, View: &view.View{Members: []view.Peer{{ID: 1}}}}
	i.gone(map[uint32]member.Absence{2: {LastHeard: now.Add(-124 * time.Millisecond)}}, 100*time.Millisecond)
	if i.Silent != 0 || !slices.Equal(i.Heard, []uint32{2}) {
		t.Errorf("Silent, Heard = %v, %v, want 0, [2]", i.Silent, i.Heard)
	}
}
