package compare

import (
	"slices"
	"testing"
)

func TestTimed_FindsNeedlessDisruptions(t *testing.T) {
	const (
		stop    = "node1 web stop 0 timeout=60000\n"
		restart = stop + "node1 web start 0\n"
	)
	calls := func(log string) Observation { return Observation{Calls: log} }
	fenced := func(nodes ...string) Observation { return Observation{Fenced: nodes} }
	recovered := func(o, recovery Observation) Observation { o.Recovery = &recovery; return o }
	for _, c := range []struct {
		name       string
		real, gpcs Observation
		want       []string
	}{
		{name: "neither acts"},
		{name: "the same stop", real: calls(stop), gpcs: calls(stop)},
		{name: "only the real stack acts", real: Observation{Calls: restart, Fenced: []string{"node2"}}},
		{name: "another order", real: calls(stop + "node1 db demote 0\n"), gpcs: calls("node1 db demote 0\n" + stop)},
		{name: "harmless calls", gpcs: calls("node1 db probe 7\nnode1 db start 0\nnode1 db notify 0 pre-stop node2\n")},
		{"a stop", calls(""), calls(restart), []string{"stop web@node1"}},
		{"a failed stop", calls(""), calls("node1 web stop 1\n"), []string{"stop web@node1"}},
		{"a demotion", calls("node1 db stop 0\n"), calls("node1 db demote 0\n"), []string{"demote db@node1"}},
		{"a stop on another node", calls(stop), calls("node2 web stop 0\n"), []string{"stop web@node2"}},
		{"a stop of another resource", calls(stop), calls("node1 db stop 0\n"), []string{"stop db@node1"}},
		{"a second stop", calls(restart), calls(restart + restart), []string{"stop web@node1"}},
		{"a fencing", calls(stop), fenced("node1"), []string{"fence node1"}},
		{"a fencing of another node", fenced("node1"), fenced("node2"), []string{"fence node2"}},
		{"a second fencing", fenced("node1"), fenced("node1", "node1"), []string{"fence node1"}},
		{"a stop on a node that the real stack fences", fenced("node1"), calls(stop), []string{"stop web@node1"}},
		{"the same recovery", recovered(fenced("node2"), calls(stop)), recovered(fenced("node2"), calls(stop)), nil},
		{"a stop that the real stack needs only to recover",
			recovered(fenced("node2"), calls(stop)), calls(stop), []string{"stop web@node1"}},
		{"a fencing during the recovery",
			recovered(fenced("node2"), calls("")), recovered(fenced("node2"), fenced("node3")), []string{"fence node3"}},
	} {
		got, err := Timed(c.real, c.gpcs)
		if err != nil || !slices.Equal(got.Needless, c.want) || got.Passed() != (c.want == nil) {
			t.Errorf("%s: Timed() = %+v, %v, want the needless disruptions %q", c.name, got, err, c.want)
		}
	}
}

func TestTimed_ComparesFinalPlacement(t *testing.T) {
	state := func(instance, role string) Observation { return Observation{Active: map[string]string{instance: role}} }
	home, away := state("db@node1", "promoted"), state("db@node2", "promoted")
	movedBack := Observation{Active: away.Active, Recovery: &home}
	for _, c := range []struct {
		name       string
		real, gpcs Observation
		want       []string
	}{
		{"the same placement", home, home, nil},
		{"the real stack has moved back", movedBack, home, nil},
		{"gpcs has moved back", home, movedBack, nil},
		{"another node", movedBack, away, []string{"db@node1", "db@node2"}},
		{"another role", home, state("db@node1", "started"), []string{"db@node1"}},
		{"gpcs runs nothing", home, Observation{}, []string{"db@node1"}},
	} {
		result, err := Timed(c.real, c.gpcs)
		var got []string
		for _, d := range result.Placement {
			got = append(got, d.Subject)
		}
		if err != nil || !slices.Equal(got, c.want) || result.Passed() != (c.want == nil) {
			t.Errorf("%s: Timed() = %+v, %v, want differences in %q", c.name, result, err, c.want)
		}
	}
}

func TestTimed_RejectsInvalidCallLog(t *testing.T) {
	invalid := Observation{Calls: "node1 web\n"}
	for _, pair := range [][2]Observation{{invalid, {}}, {{}, invalid}, {{}, {Recovery: &invalid}}} {
		if _, err := Timed(pair[0], pair[1]); err == nil {
			t.Errorf("Timed(%+v, %+v) succeeded, want an error", pair[0], pair[1])
		}
	}
}
