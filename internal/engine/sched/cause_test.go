package sched_test

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestSchedule_NamesTheCauseOfEachDecision(t *testing.T) {
	const replicas = "primitive db; clone dbs db promotable=true; "
	for _, c := range []struct{ cluster, want string }{
		{"primitive db", "db: of an unknown cause"}, // a start needs none
		{"primitive db target-role=Stopped; db on n1", "db: the target-role of db forbids it"},
		{"primitive db; group g db target-role=Stopped; db on n1", "db: the target-role of g forbids it"},
		{"db on n1", "db: db is no longer configured there"},
		{"primitive db; params db port=2; db on n1 port=1", "db: the parameters of db changed"},
		{"primitive db; db on n1; node n1 standby", "db: n1 is in standby"},
		{"primitive db; db on n1; node n1 shutdown", "db: n1 is shutting down"},
		{"primitive db; db on n1; quorum lost", "db: n1 has no quorum"},
		{"primitive db; db on n1 n2", "db: db was active on several nodes"},
		{"primitive db allow-migrate=true; db on n1; db did migrate_to on n1 migrate_source=n1 migrate_target=n2; node n1 shutdown; node n2 shutdown",
			"db: n2 is shutting down; db: n1 is shutting down"},
		{"primitive db; db on n1; location db n1=-INFINITY", "db: db may not run on n1"},
		{"primitive db; db on n1; location db n2=50", "db: the scores and the load favor n2"},
		{"primitive db; primitive web; group g db web; db failed monitor on n1; web on n1", "db: the monitor of db failed on n1; web: it depends on db"},
		{replicas + "db promoted on n1; db on n2; db score n1=5 n2=10", "db:0: n1 was no longer the best candidate; db:1: n2 was the best candidate"},
	} {
		s := newTestCluster()
		for line := range strings.SplitSeq(c.cluster, "; ") {
			if err := s.parseLine(line); err != nil {
				t.Fatalf("%s: %v", line, err)
			}
		}
		doc, err := cib.Parse([]byte(s.xml()))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, d := range schedule(t, doc).Summary {
			got = append(got, d.Resource+": "+d.Cause.String())
		}
		if got := strings.Join(slices.Compact(got), "; "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.cluster, got, c.want)
		}
	}
}
