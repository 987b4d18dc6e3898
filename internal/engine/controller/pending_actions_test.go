package controller

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/transition"
)

// buildGraph builds a graph from lines of the form "KEY NODE [INPUT...]", such as "db_start_0 1 2". A field of the form
// NAME=VALUE is an operation parameter.
func buildGraph(lines ...string) *graph.Graph {
	g := &graph.Graph{}
	for i, result := range lines {
		fields := strings.Fields(result)
		instance, operation, _ := strings.Cut(fields[0], "_")
		rsc, _, _ := strings.Cut(instance, ":")
		a := &graph.Action{ID: i + 1, Kind: graph.RscOp, Operation: strings.TrimSuffix(operation, "_0"), Key: fields[0], Node: "n" + fields[1],
			NodeID: fields[1], Rsc: &graph.Resource{ID: rsc, LongID: instance}}
		s := &graph.Synapse{ID: i, Actions: []*graph.Action{a}}
		for _, w := range fields[2:] {
			if name, text, ok := strings.Cut(w, "="); ok {
				a.Attrs = append(a.Attrs, value.Attr{Name: name, Value: text})
				continue
			}
			var in int
			fmt.Sscan(w, &in)
			s.Inputs = append(s.Inputs, in)
		}
		if a.Key == "do_shutdown" {
			a.Kind, a.Operation, a.Rsc = graph.Cluster, a.Key, nil
		}
		g.Synapses = append(g.Synapses, s)
	}
	return g
}

// sentSince formats the actions in b.sent from the index since, such as "db_start_0@1".
func (b *testBed) sentSince(since int) string {
	var list []string
	for _, e := range b.sent[since:] {
		list = append(list, fmt.Sprintf("%s@%d", e.Act.Key, e.Node))
	}
	return strings.Join(list, " ")
}

const relatedResources = `<configuration><resources><primitive id="db"/><primitive id="app"/><primitive id="vip"/><group id="g"><primitive id="fs"/><primitive id="nfs"/></group>
	<clone id="c"><primitive id="web"/></clone></resources><constraints><rsc_order id="o" first="db" then="app"/>
	<rsc_colocation id="p" rsc="c" with-rsc="g"/></constraints></configuration>`

// The configuration changes while the only action of the first graph is in flight.
func TestController_SlowActionBlocksOnlyDependents(t *testing.T) {
	for _, c := range []struct {
		name, before string
		after        []string
		atOnce       string // actions sent while the first action is in flight
		then         string // actions sent after its result, without a scheduler run
		again        bool   // the result causes a scheduler run
	}{
		{"a virtual IP is recovered", "db_start_0 1", []string{"db_start_0 1", "app_start_0 1 1", "vip_start_0 2"}, "vip_start_0@2", "app_start_0@1", false},
		{"a hanging probe", "db_monitor_0 1", []string{"db_monitor_0 1", "db_start_0 2 1", "vip_start_0 2"}, "vip_start_0@2", "db_start_0@2", false},
		{"a probe and a related stop on one node", "db_monitor_0 1", []string{"db_monitor_0 1", "app_stop_0 1", "vip_start_0 2"}, "vip_start_0@2", "", true},
		{"a probe of another node", "db_monitor_0 1", []string{"db_monitor_0 1", "app_stop_0 2", "vip_stop_0 1"}, "app_stop_0@2 vip_stop_0@1", "", false},
		{"a slow stop", "db_stop_0 1", []string{"db_stop_0 1", "db_start_0 2 1", "vip_start_0 1"}, "vip_start_0@1", "db_start_0@2", false},
		{"other parameters", "db_start_0 1 size=1", []string{"db_start_0 1 size=2", "app_start_0 1 1", "vip_start_0 2"}, "vip_start_0@2", "", true},
		{"the second of two steps", "db_stop_0 1", []string{"db_demote_0 1", "db_stop_0 1 1", "vip_start_0 2"}, "vip_start_0@2", "", true},
		{"an instance with another number", "web:1_start_0 1", []string{"web_start_0 1", "web:1_start_0 2"}, "web:1_start_0@2", "", false},
		{"another node", "db_start_0 1", []string{"db_start_0 2", "vip_start_0 2"}, "vip_start_0@2", "", true},
		{"the opposite", "db_start_0 1", []string{"db_stop_0 1", "vip_start_0 2"}, "vip_start_0@2", "", true},
		{"its stop first", "db_start_0 1", []string{"db_stop_0 1", "db_start_0 1 1", "db_monitor_10000 1 2", "vip_start_0 2"}, "vip_start_0@2", "", true},
		{"a related stop first", "db_start_0 1", []string{"app_stop_0 2", "db_start_0 1 1"}, "", "", true},
		{"an unrelated stop first", "db_start_0 1", []string{"vip_stop_0 2", "db_start_0 1 1", "app_start_0 1 2"}, "vip_stop_0@2", "app_start_0@1", false},
		{"a dependent resource", "db_promote_0 1", []string{"app_start_0 2", "vip_start_0 2"}, "vip_start_0@2", "", true},
		{"a colocated resource", "fs_stop_0 1", []string{"web:1_start_0 2", "nfs_stop_0 1", "vip_start_0 2"}, "vip_start_0@2", "", true},
		{"its node may not leave", "db_start_0 1", []string{"do_shutdown 1", "do_shutdown 2"}, "do_shutdown@2", "", true},
		{"a notification", "web_notify_0 1", []string{"web_notify_0 1", "web_start_0 2 1", "vip_start_0 2"}, "vip_start_0@2", "web_start_0@2", false},
		{"a notification of something else", "web_notify_0 1 CRM_meta_notify_start_uname=n2", []string{"web_notify_0 1 CRM_meta_notify_start_uname=n3",
			"vip_start_0 2"}, "vip_start_0@2", "", true},
	} {
		b := newTestBed(t, buildGraph(c.before), buildGraph(c.after...))
		b.change(cib.Op{Kind: cib.Modify, XML: relatedResources})
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		b.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="7" uname="n7"/></nodes>`})
		if got := b.sentSince(1); got != c.atOnce {
			t.Errorf("%s: sent %q, want %q", c.name, got, c.atOnce)
		}
		if b.c.Idle() {
			t.Errorf("%s: Idle() = true while an action is in flight", c.name)
		}
		sent, runs := len(b.sent), b.schedulerRuns
		b.result(0, 0)
		if got := b.sentSince(sent); got != c.then || (b.schedulerRuns > runs) != c.again {
			t.Errorf("%s: after the result: sent %q, scheduled %d times; want %q, scheduled = %t", c.name, got, b.schedulerRuns-runs, c.then, c.again)
		}
	}
}

// With a placement strategy, a resource that consumes capacity waits for actions in flight on the same node. Other
// resources and other nodes do not wait.
func TestController_WaitsForCapacityOnSameNodeOnly(t *testing.T) {
	const config = `<configuration><crm_config><cluster_property_set id="o"><nvpair id="p" name="placement-strategy" value="STRATEGY"/><nvpair id="q" name="node-action-limit" value="9"/></cluster_property_set></crm_config>
		<resources><template id="t"><utilization id="tu"/></template><primitive id="db"><utilization id="u"/></primitive><primitive id="app" template="t"/>
		<primitive id="vip"/></resources></configuration>`
	for strategy, want := range map[string]string{"default": "app:0_start_0@1 vip_start_0@1 app:1_start_0@2", "balanced": "vip_start_0@1 app:1_start_0@2"} {
		b := newTestBed(t, buildGraph("db_start_0 1"), buildGraph("db_stop_0 1", "app:0_start_0 1", "vip_start_0 1", "app:1_start_0 2"))
		b.change(cib.Op{Kind: cib.Modify, XML: strings.Replace(config, "STRATEGY", strategy, 1)})
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		b.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="7" uname="n7"/></nodes>`})
		if got := b.sentSince(1); got != want {
			t.Errorf("%s: sent %q, want %q", strategy, got, want)
		}
	}
}

// One member of a group is rescheduled while an action of another member is in flight. The result of that action must
// cause a scheduler run, however many runs there were in between.
func TestController_TracksActionInFlightAcrossTransitions(t *testing.T) {
	b := newTestBed(t, buildGraph("fs_start_0 1", "nfs_start_0 2 size=1"), buildGraph("fs_start_0 1", "nfs_start_0 2 size=2"), buildGraph("fs_stop_0 1"))
	b.change(cib.Op{Kind: cib.Modify, XML: relatedResources})
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="7" uname="n7"/></nodes>`})
	b.result(1, 0)
	if got := b.sentSince(0); got != "fs_start_0@1 nfs_start_0@2" || b.schedulerRuns != 3 || b.c.Idle() {
		t.Fatalf("sent %q, scheduled %d times, idle = %v; want both starts, 3 and false", got, b.schedulerRuns, b.c.Idle())
	}
	b.result(0, 0)
	if b.schedulerRuns != 4 || !b.c.Idle() {
		t.Fatalf("scheduled %d times, idle = %v; want 4 and true", b.schedulerRuns, b.c.Idle())
	}
}

// The configuration changes while the pre-start notifications of two clones are in flight. The result of one
// notification must not cause the other to be resent, which would loop forever.
func TestController_NotificationsOfTwoClonesAreNotResent(t *testing.T) {
	actions := []string{"web_notify_0 1", "db_notify_0 1", "web_start_0 2 1", "db_start_0 2 2"}
	b := newTestBed(t, buildGraph(actions...), buildGraph(actions...), buildGraph(actions...), buildGraph(actions...))
	b.change(cib.Op{Kind: cib.Modify, XML: relatedResources})
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="7" uname="n7"/></nodes>`})
	b.result(0, 0)
	b.result(1, 0)
	if got := b.sentSince(0); got != "web_notify_0@1 db_notify_0@1 web_start_0@2 db_start_0@2" || b.schedulerRuns != 2 {
		t.Fatalf("sent %q, scheduled %d times; want each notification and start once, and 2 runs", got, b.schedulerRuns)
	}
}

// An action of the lost DC appears as pending in the CIB.
func TestController_NewDCDoesNotRepeatInheritedAction(t *testing.T) {
	begun := cib.Op{Kind: cib.Modify, XML: `<status><node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member" incarnation="10-0">
		<lrm id="2"><lrm_resources><lrm_resource id="db"><lrm_rsc_op id="db_last_0" operation="start" operation_key="db_start_0" op-digest="` +
		digestOf(buildGraph("db_start_0 2").Synapses[0].Actions[0]) + `" transition-key="5:6:0:former" transition-magic="-1:193;5:6:0:former" rc-code="193"
		op-status="-1" call-id="1"/></lrm_resource></lrm_resources></lrm></node_state></status>`}
	for _, c := range []struct {
		name string
		plan *graph.Graph
		then string
	}{
		{"the graph has the same action", buildGraph("db_start_0 2", "app_start_0 1 1", "vip_start_0 1"), "app_start_0@1"},
		{"the graph starts it on another node", buildGraph("db_start_0 1", "vip_start_0 1"), ""},
	} {
		b := newTestBed(t, c.plan)
		b.change(cib.Op{Kind: cib.Modify, XML: relatedResources})
		b.change(begun)
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		if got := b.sentSince(0); got != "vip_start_0@1" || b.c.Idle() {
			t.Fatalf("%s: sent %q, want only vip_start_0@1 and a busy controller", c.name, got)
		}
		b.result(0, 0)
		b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="2"><lrm id="2"><lrm_resources><lrm_resource id="db"><lrm_rsc_op id="db_last_0"
			operation="start" operation_key="db_start_0" transition-key="5:6:0:former" transition-magic="0:0;5:6:0:former" rc-code="0" op-status="0"
			call-id="1"/></lrm_resource></lrm_resources></lrm></node_state></status>`})
		if got := b.sentSince(1); got != c.then {
			t.Fatalf("%s: sent %q after the result, want %q", c.name, got, c.then)
		}
	}
}

func TestController_InheritedActionTimesOut(t *testing.T) {
	b := newTestBed(t, buildGraph("db_start_0 1"), buildGraph("db_start_0 1"))
	b.change(cib.Op{Kind: cib.Modify, XML: `<configuration><resources><primitive id="db"><operations><op id="s" name="start" interval="0" timeout="90s"/></operations>
		</primitive></resources></configuration>`})
	b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member" incarnation="10-0">
		<lrm id="2"><lrm_resources><lrm_resource id="db"><lrm_rsc_op id="db_last_0" operation="start" operation_key="db_start_0"
		transition-key="5:6:0:former" op-status="-1"/></lrm_resource></lrm_resources></lrm></node_state></status>`})
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	if want := b.now.Add(150 * time.Second); len(b.sent) != 0 || !b.wake.Equal(want) {
		t.Fatalf("sent %q, next tick in %v; want nothing and 150s", b.sentSince(0), b.wake.Sub(b.now))
	}
	for range 2 { // the action's deadline, then the retry delay
		b.now = b.wake
		b.do(b.c.Tick(b.now))
	}
	if got := b.sentSince(0); got != "db_start_0@1" {
		t.Fatalf("sent %q, want db_start_0@1", got)
	}
	if len(b.c.timedOut) != 1 {
		t.Errorf("timedOut = %v while the action is pending in the CIB, want its key", b.c.timedOut)
	}
	b.change(cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("2", "db")})
	if len(b.c.timedOut) != 0 {
		t.Errorf("timedOut = %v after the history was removed, want no keys", b.c.timedOut)
	}
}

// Each change restarts transition-delay.
func TestController_TransitionDelay(t *testing.T) {
	b := newTestBed(t)
	b.change(setOption("transition-delay", "4s"))
	b.do(b.c.View(b.now, view(1, node(1))))
	for range 3 {
		b.now = b.now.Add(3 * time.Second)
		b.do(b.c.Tick(b.now))
		b.change(setOption("x", b.now.String()))
	}
	if b.schedulerRuns != 0 || !b.wake.Equal(b.now.Add(4*time.Second)) {
		t.Fatalf("scheduled %d times during the changes, next tick in %v; want 0 and 4s", b.schedulerRuns, b.wake.Sub(b.now))
	}
	b.now = b.wake
	b.do(b.c.Tick(b.now))
	if b.schedulerRuns != 1 {
		t.Fatal("the scheduler did not run once after the delay")
	}
}

func TestController_RecheckInterval(t *testing.T) {
	for _, c := range []struct {
		option string
		want   time.Duration
	}{{"", 15 * time.Minute}, {"cluster-recheck-interval=90s", 90 * time.Second}, {"cluster-recheck-interval=0", never}} {
		b := newTestBed(t)
		b.change(setOption("y", "1"))
		if name, value, ok := strings.Cut(c.option, "="); ok {
			b.change(setOption(name, value))
		}
		b.do(b.c.View(b.now, view(1, node(1))))
		if got := b.wake.Sub(b.now); got != c.want {
			t.Errorf("%s: next tick in %v, want %v", c.option, got, c.want)
		}
	}
}

// The scheduler returns a time at which its result would change. A slow action must not postpone the run at that time.
func TestController_ReschedulesAtRecheckTime(t *testing.T) {
	first := buildGraph("far_start_0 1")
	b := newTestBed(t, first, buildGraph("far_start_0 1", "vip_start_0 2"))
	first.RecheckByS = b.now.Unix() + 3
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	if !b.wake.Equal(b.now.Add(3 * time.Second)) {
		t.Fatalf("next tick in %v, want 3s", b.wake.Sub(b.now))
	}
	b.now = b.wake
	b.do(b.c.Tick(b.now))
	if got := b.sentSince(1); got != "vip_start_0@2" {
		t.Errorf("sent %q, want vip_start_0@2", got)
	}
}

// Two unrelated resources each wait for their own action in flight. Each continues as soon as its own action finishes.
func TestController_UnrelatedResourcesContinueIndependently(t *testing.T) {
	b := newTestBed(t, buildGraph("db_stop_0 1", "vip_stop_0 1"), buildGraph("db_start_0 1", "vip_start_0 1"), buildGraph("db_start_0 1", "vip_start_0 1"))
	b.change(cib.Op{Kind: cib.Modify, XML: relatedResources})
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="7" uname="n7"/></nodes>`})
	if got := b.sentSince(2); got != "" {
		t.Fatalf("sent %q while both stops are in flight, want nothing", got)
	}
	b.result(1, 0)
	if got := b.sentSince(2); got != "vip_start_0@1" {
		t.Errorf("sent %q after the stop of vip, want vip_start_0@1", got)
	}
}

// A post-stop notification is due on a node that is at its action limit. Later actions of the same clone wait for the
// notification.
func TestController_PendingNotificationPrecedesLaterActions(t *testing.T) {
	first := buildGraph("web_stop_0 1", "web_notify_0 2 1", "vip_start_0 2")
	first.Synapses[1].Priority = transition.Infinity
	next := []string{"web_promote_0 3", "db_start_0 3", "vip_start_0 2"}
	b := newTestBed(t, first, buildGraph(next...), buildGraph(next[0]), buildGraph(next[0]))
	b.change(cib.Op{Kind: cib.Modify, XML: relatedResources}, setOption("node-action-limit", "1"))
	b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
	b.result(0, 0)
	b.change(cib.Op{Kind: cib.Modify, XML: `<nodes><node id="7" uname="n7"/></nodes>`})
	if got := b.sentSince(2); got != "db_start_0@3" {
		t.Errorf("sent %q before the notification, want db_start_0@3", got)
	}
	b.result(1, 0)
	if got := b.sentSince(3); got != "web_notify_0@2" {
		t.Errorf("sent %q once the node is below its limit, want web_notify_0@2", got)
	}
	b.result(2, 0)
	b.result(3, 0)
	if got := b.sentSince(4); got != "web_promote_0@3" {
		t.Errorf("sent %q after the notification, want web_promote_0@3", got)
	}
}
