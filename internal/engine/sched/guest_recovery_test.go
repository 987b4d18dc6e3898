package sched_test

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/sched"
)

const guestResources = `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy">
	<meta_attributes id="m"><nvpair id="mg" name="remote-node" value="g"/></meta_attributes></primitive>
	<primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="f" class="stonith" type="fence_x"/>`

// scheduleWithGuest schedules a cluster with fencing in which b is active in guest g.
func scheduleWithGuest(t *testing.T, pairs ...string) *sched.Result {
	t.Helper()
	doc := document(t, append(pairs, `name="stonith-enabled" value="false"`, `name="stonith-enabled" value="true"`)...)
	state, err := cib.ParseElement([]byte(onGuest))
	if err != nil {
		t.Fatal(err)
	}
	doc.Section("status").AddChild(state)
	r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// The transition that recovers a guest can be aborted after the connection has stopped.
func TestSchedule_GuestRecoveryContinuesAfterConnectionStop(t *testing.T) {
	const failed, stopped = "monitor 30000 5 1 4 0", "stop 0 6 0 0"
	for _, c := range []struct {
		name                  string
		container, connection []string
		wantStop              bool
	}{
		{"container not restarted yet", []string{started}, []string{failed, stopped}, true},
		{"container restarted", []string{"start 0 8 0 0"}, []string{failed, stopped}, false},
		{"container stopped", []string{"stop 0 7 0 0"}, []string{failed, stopped}, false},
		{"connection did not fail", []string{started}, []string{stopped}, false},
	} {
		got := keys(scheduleWithGuest(t, "RESOURCES", guestResources,
			"HISTORY1", history("a", c.container...)+connection("g", c.connection...)+device+history("b", probedStopped),
			"HISTORY2", history("a", probedStopped)+connection("g", probedStopped)+history("f", probedStopped)+history("b", probedStopped)))
		connects := strings.Contains(strings.Join(got, " "), "g_start_0")
		if slices.Contains(got, "a_stop_0@n1") != c.wantStop || !connects {
			t.Errorf("%s: actions = %v, want a start of g and stop of a = %v", c.name, got, c.wantStop)
		}
	}
}

// Container a is active on two nodes, so guest g restarts. Resource c moves into g, and must stop before b stops in g.
func TestSchedule_MoveIntoRestartingGuestHasNoLoop(t *testing.T) {
	r := scheduleWithGuest(t, "RESOURCES", guestResources+`<primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/>`,
		"CONSTRAINTS", `<rsc_location id="la" rsc="a" node="n1" score="100"/><rsc_location id="lb" rsc="b" node="g" score="100"/>
			<rsc_location id="lc" rsc="c" node="g" score="INFINITY"/><rsc_order id="o" first="b" then="c"/>`,
		"HISTORY1", history("a", started)+connection("g", started)+device+history("b", probedStopped)+history("c", started),
		"HISTORY2", history("a", started)+connection("g", probedStopped)+history("f", probedStopped)+history("b", probedStopped)+history("c", probedStopped))
	for _, want := range []string{"g_stop_0@n1", "b_stop_0@g", "c_stop_0@n1", "c_start_0@g"} {
		if !slices.Contains(keys(r), want) {
			t.Fatalf("actions = %v, want %s among them", keys(r), want)
		}
	}
	waiting := slices.Clone(r.Graph.Synapses)
	isWaiting := func(id int) bool {
		return slices.ContainsFunc(waiting, func(s *graph.Synapse) bool { return s.Actions[0].ID == id })
	}
	for len(waiting) > 0 {
		i := slices.IndexFunc(waiting, func(s *graph.Synapse) bool { return !slices.ContainsFunc(s.Inputs, isWaiting) })
		if i < 0 {
			t.Fatalf("%d actions wait for each other, want none; the first is %s", len(waiting), waiting[0].Actions[0].Key)
		}
		waiting = slices.Delete(waiting, i, i+1)
	}
}

// After a restart of all daemons, nothing is known about guest g, whose container a is disabled.
func TestSchedule_UnprobedGuestStops(t *testing.T) {
	disabled := strings.Replace(guestResources, `<nvpair id="mg"`, `<nvpair id="mt" name="target-role" value="Stopped"/><nvpair id="mg"`, 1)
	for _, c := range []struct {
		name, connection, isUp string
		first, then            string
	}{
		{"connected", started, "true", "b_monitor_0", "g_stop_0"},
		{"already disconnected", "stop 0 6 0 0", "false", "a_stop_0", "b_start_0"},
	} {
		doc := document(t, "RESOURCES", disabled,
			"HISTORY1", history("a", started)+connection("g", c.connection)+device+history("b", probedStopped),
			"HISTORY2", history("a", probedStopped)+connection("g", probedStopped)+history("f", probedStopped)+history("b", probedStopped))
		doc.Section("status").AddChild(cib.NewElement("node_state", "id", "g", "uname", "g", "remote_node", "true", "in_ccm", c.isUp))
		r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
		if err != nil {
			t.Fatal(err)
		}
		find := func(key string) *graph.Synapse {
			i := slices.IndexFunc(r.Graph.Synapses, func(s *graph.Synapse) bool { return s.Actions[0].Key == key })
			if i < 0 {
				t.Fatalf("%s: actions = %v, want %s among them", c.name, keys(r), key)
			}
			return r.Graph.Synapses[i]
		}
		if !slices.Contains(find(c.then).Inputs, find(c.first).Actions[0].ID) {
			t.Errorf("%s: %s does not wait for %s", c.name, c.then, c.first)
		}
	}
}
