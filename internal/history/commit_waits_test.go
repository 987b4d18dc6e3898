package history

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
)

func TestCommitWaits_LastFromTheSilenceToTheChangeOfTheRecord(t *testing.T) {
	for standbys, wantMS := range map[string]int64{"node1": 7400, "node1,node3": 0} {
		p := newFakeCluster(t, twoResources)
		p.at("08:00:00").members(0, 1, 2, 3)
		p.at("08:10:06.600").members(6600, 2, 3)
		p.list = append(p.list, Record{ID: "c9", At: p.at("08:10:07.400").now, Kind: Change, Edit: &Edit{Parts: []Part{{Name: "value",
			Path: "/cib/configuration/crm_config/cluster_property_set[@id='gpcs-postgresql']/nvpair[@id='gpcs-postgresql-db']",
			Old:  "primary=node2 standbys=" + standbys + " timeline=2@0/1000 system=7 generation=5 id=a",
			New:  "primary=node2 timeline=2@0/1000 system=7 generation=6 id=a"}}}})
		h, incident := p.history(), api.Incident{}
		for _, group := range h.EventGroups() {
			group.RaiseOutage(&incident, time.UnixMilli(p.now))
		}
		if all := text(h, p.now, false); incident.OutageMS != wantMS || strings.Contains(all, "commits of db waited for 7.4 s") != (wantMS > 0) {
			t.Errorf("with the standbys %s: the outage is %d ms, want %d; history:\n%s", standbys, incident.OutageMS, wantMS, all)
		}
	}
}
