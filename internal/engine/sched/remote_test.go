package sched_test

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/engine/sched"
)

// onGuest is the status of guest g, in which b is active.
var onGuest = `<node_state id="g" uname="g" remote_node="true" in_ccm="true"><lrm id="g"><lrm_resources>` + history("b", probedStopped, started) +
	`</lrm_resources></lrm></node_state>`

// scheduleWithRemote schedules the base cluster plus a remote or guest node on which the unconstrained resource b is
// active. It returns the action keys, separated by spaces.
func scheduleWithRemote(t *testing.T, node string, pairs ...string) string {
	t.Helper()
	doc := document(t, pairs...)
	state, err := cib.ParseElement([]byte(strings.ReplaceAll(onGuest, `"g"`, `"`+node+`"`)))
	if err != nil {
		t.Fatal(err)
	}
	doc.Section("status").AddChild(state)
	r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(keys(r), " ")
}

func connection(id string, entries ...string) string {
	return strings.Replace(history(id, entries...), `provider="heartbeat" type="Dummy"`, `provider="pacemaker" type="remote"`, 1)
}

var device = strings.Replace(history("f", probedStopped, started), `class="ocf" provider="heartbeat" type="Dummy"`, `class="stonith" type="fence_x"`, 1)

// The daemon that held the connection to a guest has restarted. The guest itself is healthy.
func TestSchedule_DisconnectedGuestIsNotRestarted(t *testing.T) {
	const host = `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m"><nvpair id="mg" name="remote-node" value="g"/></meta_attributes></primitive>
		<primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="f" class="stonith" type="fence_x"/>`
	got := scheduleWithRemote(t, "g", `name="stonith-enabled" value="false"`, `name="stonith-enabled" value="true"`, "RESOURCES",
		host, "HISTORY1", history("a", probedStopped, started)+connection("g", probedStopped)+device+history("b", probedStopped),
		"HISTORY2", history("a", probedStopped)+connection("g", probedStopped)+history("f", probedStopped)+history("b", probedStopped))
	if !strings.Contains(got, "g_start_0@n1") || strings.Contains(got, "a_") || strings.Contains(got, "b_") {
		t.Errorf("actions = %s, want a start of g and no actions for a or b", got)
	}
}

// The daemon on a guest's host has restarted, and the guest's launcher has not been probed there yet.
func TestSchedule_GuestIsProbedBeforeRecovery(t *testing.T) {
	const host = `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m"><nvpair id="mg" name="remote-node" value="g"/>ROLE</meta_attributes></primitive>
		<primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="f" class="stonith" type="fence_x"/>`
	for _, role := range []string{"", `<nvpair id="mr" name="target-role" value="Stopped"/>`} {
		doc := document(t, `name="stonith-enabled" value="false"`, `name="stonith-enabled" value="true"`, "RESOURCES", strings.Replace(host, "ROLE", role, 1),
			"HISTORY1", device+history("b", probedStopped), "HISTORY2",
			history("a", probedStopped)+connection("g", probedStopped)+history("f", probedStopped)+history("b", probedStopped))
		state, err := cib.ParseElement([]byte(onGuest))
		if err != nil {
			t.Fatal(err)
		}
		doc.Section("status").AddChild(state)
		r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range r.Graph.Synapses {
			if key := s.Actions[0].Key; (key == "b_start_0" || strings.HasPrefix(key, "stonith-g")) && len(s.Inputs) == 0 {
				t.Errorf("%s has no inputs, want it to wait for the probes; actions: %s", key, strings.Join(keys(r), " "))
			}
		}
	}
}

// The quorate partition may be connected to the same remote node.
func TestSchedule_FencingRemoteNodeRequiresQuorum(t *testing.T) {
	const resources = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"><operations><op id="r-m" name="monitor" interval="10s"/></operations></primitive>
		<primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="f" class="stonith" type="fence_x"/>`
	for _, c := range []struct {
		quorum, option string
		fenced         bool
	}{{"1", "", true}, {"0", "", false}, {"0", option("fence-remote-without-quorum", "true"), true}} {
		got := scheduleWithRemote(t, "r", `have-quorum="1"`, `have-quorum="`+c.quorum+`"`, `name="stonith-enabled" value="false"`,
			`name="stonith-enabled" value="true"`,
			"OPTIONS", c.option, "RESOURCES", resources, "HISTORY1", connection("r", probedStopped, started, "monitor 10000 3 1 4 0")+device+history("b", probedStopped),
			"HISTORY2", connection("r", probedStopped)+history("f", probedStopped)+history("b", probedStopped))
		if strings.Contains(got, "stonith-r") != c.fenced {
			t.Errorf("have-quorum=%s %s: actions = %s, want fencing of r = %t", c.quorum, c.option, got, c.fenced)
		}
	}
}

// A remote node that is configured with a wrong address delays resources only briefly, even those that prefer it.
func TestSchedule_NeverConnectedNodeDelaysOnlyBriefly(t *testing.T) {
	const resources = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/><primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>
		<primitive id="f" class="stonith" type="fence_x"/>`
	const prefersRemote = `<rsc_location id="l" rsc="b" node="r" score="100"/>`
	for _, c := range []struct {
		name, node string
		now        int64
		waits      bool
		again      int64 // expected recheck time
	}{
		{"connection just started", "", 1600000001, true, 1600000003},
		{"connection overdue", "", 1600000010, false, 0},
		{"node was connected before", `</node><node id="r" type="remote" uname="r">`, 1600000010, true, 1600000013},
	} {
		doc := document(t, `name="stonith-enabled" value="false"`, `name="stonith-enabled" value="true"`, "RESOURCES", resources,
			"CONSTRAINTS", prefersRemote, "ATTRS2", c.node,
			"HISTORY1", connection("r", probedStopped, "start 0 2 193 -1 0")+device+history("b", probedStopped),
			"HISTORY2", connection("r", probedStopped)+history("f", probedStopped)+history("b", probedStopped))
		r, err := sched.Schedule(doc, sched.Options{Now: c.now})
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(keys(r), " ")
		if waits := strings.Contains(got, "b_monitor_0@r"); waits != c.waits {
			t.Errorf("%s: actions = %s, want a probe on r = %t", c.name, got, c.waits)
		}
		if r.Graph.RecheckByS != c.again {
			t.Errorf("%s: RecheckByS = %d, want %d", c.name, r.Graph.RecheckByS, c.again)
		}
	}
}

// The <node> element of a remote node is missing, as after an older configuration was pushed. Its connection is down
// and has failed once before.
func TestSchedule_RemoteNodeWithResourcesIsReconnected(t *testing.T) {
	const resources = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/>
		<primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="f" class="stonith" type="fence_x"/>`
	const failCount = `<transient_attributes id="1"><instance_attributes id="s">
		<nvpair id="c" name="fail-count-r#monitor_10000" value="1"/></instance_attributes></transient_attributes>`
	others := connection("r", probedStopped) + history("b", probedStopped)
	got := scheduleWithRemote(t, "r", `name="stonith-enabled" value="false"`, `name="stonith-enabled" value="true"`,
		"RESOURCES", resources, "CONSTRAINTS", `<rsc_location id="l" rsc="b" node="r" score="100"/>`,
		"TRANSIENT1", failCount, "HISTORY1", others+device, "HISTORY2", others+history("f", probedStopped))
	if !strings.Contains(got, "r_start_0") || strings.Contains(got, "stonith") || strings.Contains(got, "b_st") {
		t.Errorf("actions = %s, want a start of r, no fencing, and b left running", got)
	}
}

// A failed connection counts as active until it is stopped. The next attempt must not hold up other resources.
func TestSchedule_FailedFirstConnectionDelaysNothing(t *testing.T) {
	const resources = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/><primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>
		<primitive id="f" class="stonith" type="fence_x"/>`
	for _, fencing := range []string{"false", "true"} {
		doc := document(t, `name="stonith-enabled" value="false"`, `name="stonith-enabled" value="`+fencing+`"`, "RESOURCES", resources,
			"TRANSIENT1", `<transient_attributes id="1"><instance_attributes id="s"><nvpair id="c" name="fail-count-r#start_0" `+
				`value="INFINITY"/></instance_attributes></transient_attributes>`,
			"HISTORY1", connection("r", probedStopped, "start 0 2 1 2 0")+device+history("b", probedStopped),
			"HISTORY2", connection("r", probedStopped)+history("f", probedStopped)+history("b", probedStopped))
		r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(keys(r), " ")
		if !strings.Contains(got, "b_start_0@n") || !strings.Contains(got, "r_start_0@n2") ||
			strings.Contains(got, "b_monitor_0@r") || strings.Contains(got, "stonith-r") {
			t.Errorf("fencing %s: actions = %s, want b and r to start, and no probe or fencing of r", fencing, got)
		}
	}
}

// Resources that launch guest nodes are not probed on guest nodes, so they must not run there. The score outweighs
// the penalty of 10000 for a container on a remote node.
func TestSchedule_NoContainerOnGuestNode(t *testing.T) {
	const resources = `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m"><nvpair id="mg" name="remote-node" value="g"/></meta_attributes></primitive>
		<bundle id="box"><podman image="x" replicas="1"/><network control-port="3121"/><primitive id="i" class="ocf" provider="heartbeat" type="Dummy"/></bundle>`
	doc := document(t, "RESOURCES", resources, "CONSTRAINTS", `<rsc_location id="l" rsc="box" node="g" score="20000"/>`,
		"HISTORY1", history("a", probedStopped, started)+connection("g", probedStopped, started), "HISTORY2",
		history("a", probedStopped)+connection("g", probedStopped))
	r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(keys(r), " "); !strings.Contains(got, "box-podman-0_start_0@n") {
		t.Errorf("actions = %s, want box-podman-0 to start on a cluster node", got)
	}
}

// While the cluster keeps trying to connect to a host that is down, a resource that prefers that host stays on its
// current node.
func TestSchedule_NoMoveToDisconnectedNode(t *testing.T) {
	const resources = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/><primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>`
	const prefersRemote = `<rsc_location id="l" rsc="b" node="r" score="100"/>`
	for start, moves := range map[string]bool{"start 0 2 193 -1 0": false, "start 0 2 0 0 0": true} {
		doc := document(t, "RESOURCES", resources, "CONSTRAINTS", prefersRemote, "HISTORY1",
			connection("r", probedStopped, start)+history("b", probedStopped, started),
			"HISTORY2", connection("r", probedStopped)+history("b", probedStopped))
		addRemoteState(t, doc, `in_ccm="true" node_fenced="0"`)
		r, err := sched.Schedule(doc, sched.Options{Now: 1600000001})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(keys(r), " "); strings.Contains(got, "b_stop") != moves {
			t.Errorf("connection with %s: actions = %s, want a stop of b = %t", start, got, moves)
		}
	}
}

// A start does not wait for a probe on a remote node that ran no resources when the cluster disconnected from it.
func TestSchedule_StartDoesNotWaitForReleasedNode(t *testing.T) {
	const resources = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/><primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>`
	for _, in := range []string{"false", "true"} {
		doc := document(t, "RESOURCES", resources, "ATTRS2", `</node><node id="r" type="remote" uname="r">`, "HISTORY1",
			connection("r", probedStopped, "start 0 2 193 -1 0")+history("b", probedStopped),
			"HISTORY2", connection("r", probedStopped)+history("b", probedStopped))
		addRemoteState(t, doc, `in_ccm="`+in+`" node_fenced="0"`)
		r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(keys(r), " "); !strings.Contains(got, "b_start") || strings.Contains(got, "b_monitor_0@r") != (in == "true") {
			t.Errorf("in_ccm=%s: actions = %s, want a start of b, and a probe on r only if in_ccm is true", in, got)
		}
	}
}

// An attempt to connect to a host that was shut down does not move resources to balance the load. They move only after
// the connection has succeeded.
func TestSchedule_ReconnectAttemptDisplacesNothing(t *testing.T) {
	const resources = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/><primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>`
	for _, c := range []struct {
		start, connected string
		moves            bool
	}{{"start 0 2 193 -1 0", "false", false}, {"start 0 2 1 2 0", "false", false}, {started, "true", true}} {
		doc := document(t, "RESOURCES", resources, "ATTRS2", `</node><node id="r" type="remote" uname="r">`,
			"HISTORY1", connection("r", probedStopped, c.start)+history("b", probedStopped, started),
			"HISTORY2", connection("r", probedStopped)+history("b", probedStopped))
		addRemoteState(t, doc, `in_ccm="`+c.connected+`" node_fenced="0"`)
		r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(keys(r), " "); strings.Contains(got, "b_stop") != c.moves {
			t.Errorf("connection with %s: actions = %s, want a stop of b = %t", c.start, got, c.moves)
		}
	}
}

// A connection that was established before its node was fenced is dead, even if no monitor has failed yet. It must be
// restarted before any resource is placed on the node.
func TestSchedule_ConnectionRestartsAfterFencing(t *testing.T) {
	const resources = `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/><primitive id="f" class="stonith" type="fence_x"/>`
	for fenced, want := range map[string]string{"0": "", "1600000000": "r_stop_0@n1 r_start_0@n1"} {
		doc := document(t, `name="stonith-enabled" value="false"`, `name="stonith-enabled" value="true"`, "RESOURCES", resources,
			"HISTORY1", connection("r", probedStopped, started)+device, "HISTORY2", connection("r", probedStopped)+history("f", probedStopped))
		addRemoteState(t, doc, `in_ccm="true" node_fenced="`+fenced+`"`)
		r, err := sched.Schedule(doc, sched.Options{Now: 1600000100})
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(keys(r), " ")
		for _, key := range strings.Fields(want) {
			if !strings.Contains(got, key) {
				t.Errorf("node_fenced=%s: actions = %s, want %s among them", fenced, got, key)
			}
		}
		if want == "" && strings.Contains(got, "r_st") || strings.Contains(got, "stonith") {
			t.Errorf("node_fenced=%s: actions = %s, want no fencing, and no restart of r unless it was fenced", fenced, got)
		}
	}
}

// addRemoteState adds a node_state with the given attributes for the remote node r.
func addRemoteState(t *testing.T, doc *cib.Document, attributes string) {
	t.Helper()
	state, err := cib.ParseElement([]byte(`<node_state id="r" uname="r" remote_node="true" ` + attributes + `/>`))
	if err != nil {
		t.Fatal(err)
	}
	doc.Section("status").AddChild(state)
}
