package sched_test

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// In each case, n2 is in standby after repeated fencing. want lists the starts, as RESOURCE@NODE.
func TestSchedule_FencingStandby(t *testing.T) {
	const promotable = "primitive db; clone dbs db promotable=true; "
	for _, c := range []struct{ name, cluster, want string }{
		{"preferred node", "primitive db; location db n2=INFINITY", "db@n1"},
		{"property is not set", "primitive db; location db n2=100; option fencing-standby-threshold=0", "db@n2"},
		{"banned elsewhere", "primitive db; location db n1=-INFINITY", "db@n2"},
		{"other node is lost", "fencing; primitive db; db on n1; node n1 lost", "db@n2 fence@n2"},
		{"other node is in standby", "primitive db; db on n1; node n1 standby", "db@n2"},
		{"start failed elsewhere", "primitive db migration-threshold=1; db failed start on n1", "db@n2"},
		{"no capacity elsewhere", "option placement-strategy=utilization; capacity n2 cpu=1; primitive db; needs db cpu=1", "db@n2"},
		{"group member", "primitive a; primitive b; group g a b; location b n1=-INFINITY", "a@n2 b@n2"},
		{"standby of an administrator", "primitive db; node n1 standby; node n2 standby", ""},
		{"disabled resource", "primitive db target-role=Stopped; primitive web; location web n2=100", "web@n1"},
		{"resource that runs nowhere", "primitive db; location db n1=-INFINITY n2=-INFINITY; primitive web; location web n2=100", "web@n1"},
		{"fence device", "fencing; location fence n1=-INFINITY", ""},
		{"found by a probe", "primitive db; location db n2=100; db did probe on n2", "db@n1"},
		{"ended by a start", "primitive db; db on n2; primitive web; location web n2=100", "web@n2"},
		{"clone instance", "primitive db; clone dbs db; db on n1", ""},
		{"last clone instance", "primitive db; clone dbs db; node n1 off", "db@n2"},
		{"clone-min", "primitive db; clone dbs db clone-min=2; db on n1; primitive web; location web n1=100; order dbs then web", "db@n2 web@n1"},
		{"bundle replica", "bundle b replicas=2", "b-podman-0@n1"},
		{"promoted elsewhere", promotable + "db promoted on n1; db score n1=10", ""},
		{"promotable elsewhere", promotable + "db on n1; db score n1=10", ""},
		{"starting elsewhere", promotable, "db@n1"},
		{"not promotable elsewhere", promotable + "db on n1", "db@n2"},
		{"promotion is banned here", promotable + "db on n1; location dbs n2=-INFINITY role=Promoted", ""},
		{"promotion is disabled", "primitive db; clone dbs db promotable=true target-role=Unpromoted; db on n1", ""},
		{"one of two nodes suffices", "node n1 fencing-standby=3; primitive db; clone dbs db", "db@n1"},
		{"both nodes are needed", "node n1 fencing-standby=3; primitive a; primitive b; colocation a with b score=-INFINITY", "a@n2 b@n1"},
	} {
		s, lines := newTestCluster(), c.cluster+"; node n2 fencing-standby=3"
		if !strings.Contains(lines, "fencing-standby-threshold") {
			lines += "; option fencing-standby-threshold=3"
		}
		for line := range strings.SplitSeq(lines, ";") {
			if err := s.parseLine(strings.TrimSpace(line)); err != nil {
				t.Fatalf("%s: %q: %v", c.name, line, err)
			}
		}
		doc, err := cib.Parse([]byte(s.xml()))
		if err != nil {
			t.Fatal(err)
		}
		var starts []string
		for _, synapse := range schedule(t, doc).Graph.Synapses {
			for _, a := range synapse.Actions {
				if a.Operation == ophistory.Start && a.Rsc != nil {
					starts = append(starts, a.Rsc.ID+"@"+a.Node)
				}
			}
		}
		slices.Sort(starts)
		if got := strings.Join(starts, " "); got != c.want {
			t.Errorf("%s: starts = %q, want %q", c.name, got, c.want)
		}
	}
}
