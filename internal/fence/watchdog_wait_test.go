package fence

import (
	"maps"
	"testing"

	"gpcs/internal/cib"
)

func TestAnnouncedWatchdogs_OmitsNodesThatWereNotMembers(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib epoch="1" num_updates="0" admin_epoch="0"><configuration/><status>
		<node_state id="1" uname="armed" incarnation="7-1" watchdog="5000"/>
		<node_state id="2" uname="disarmed" watchdog="0"/>
		<node_state id="3" uname="silent" incarnation="8-1" in_ccm="false" expected="down" fenced="8-1"/>
		<node_state id="4" uname="unseen" in_ccm="false" expected="down" fenced=""/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := AnnouncedWatchdogs(doc), (Watchdogs{"armed": 5000, "disarmed": 0, "silent": 0}); !maps.Equal(got, want) {
		t.Errorf("AnnouncedWatchdogs() = %v, want %v", got, want)
	}
}
