package sched_test

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/sched"
	"gpcs/internal/fence"
)

// brakedCluster returns the CIB of a cluster in which n2 is braked. The lines are separated by semicolons.
func brakedCluster(t *testing.T, lines string) *cib.Document {
	t.Helper()
	if lines += "; node n2 fencing-standby=3"; !strings.Contains(lines, "fencing-standby-threshold") {
		lines += "; option fencing-standby-threshold=3"
	}
	return clusterOf(t, lines)
}

// clusterOf returns the CIB that the lines describe. They are separated by semicolons.
func clusterOf(t *testing.T, lines string) *cib.Document {
	t.Helper()
	s := newTestCluster()
	for line := range strings.SplitSeq(lines, ";") {
		if err := s.parseLine(strings.TrimSpace(line)); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
	}
	doc, err := cib.Parse([]byte(s.xml()))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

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
		var starts []string
		for _, synapse := range schedule(t, brakedCluster(t, c.cluster)).Graph.Synapses {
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

func TestSchedule_MarksOnlyStopsAfterFailedProbe(t *testing.T) {
	const promotable = "clone dbs db promotable=true; "
	for _, c := range []struct{ name, cluster, want string }{
		{"failed probe", "db did probe on n2 rc=1", "stop@n2"},
		{"crashed primary", promotable + "db did probe on n2 rc=9", "demote@n2 stop@n2"},
		{"failed demotion after the probe", promotable + "db did demote on n2 rc=1 after_failed_probe=true", "stop@n2"},
		{"found running", "db did probe on n2", ""},
		{"found promoted", promotable + "db did probe on n2 rc=8", ""},
		{"node without a brake", "db did probe on n1 rc=1", ""},
		{"started there", "db failed monitor on n2; op db monitor interval=10s", ""},
		{"refresh on a released node", "db did probe on n2 rc=1; node n2 fencing-standby-stage=released", ""},
	} {
		var marked []string
		for _, synapse := range schedule(t, brakedCluster(t, "fencing; primitive db; "+c.cluster)).Graph.Synapses {
			if a := synapse.Actions[0]; a.Attr("CRM_meta_"+ophistory.AfterFailedProbe) != "" {
				marked = append(marked, a.Operation+"@"+a.Node)
			}
		}
		slices.Sort(marked)
		if got := strings.Join(marked, " "); got != c.want {
			t.Errorf("%s: marked actions = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSchedule_RebootsBrakedNodeIfPowerOffFails(t *testing.T) {
	for _, c := range []struct{ failed, want string }{{fence.Off, fence.Reboot}, {fence.Reboot, fence.Off}} {
		doc := brakedCluster(t, "fencing; node n2 lost")
		history := cib.NewElement(fence.HistoryTag)
		history.AddChild(cib.NewElement("fence_event", "id", "1", "target", "n2", "action", c.failed, "state", fence.Failed))
		doc.Find("status").AddChild(history)
		if got := sched.FormatSummary(schedule(t, doc).Summary); !strings.Contains(got, "Fence ("+c.want+") n2") {
			t.Errorf("after a failed %s: decisions = %q, want the action %s", c.failed, got, c.want)
		}
	}
}
