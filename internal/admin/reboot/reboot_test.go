package reboot

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/expiry"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/status/decisions"
)

func TestNext_RebootsOneNodeAtATime(t *testing.T) {
	w := newWorld(t, 3)
	w.start("n2", "n1")
	w.runUntil("finished")
	want := []string{"start for n2, n1",
		"drain n2", "reboot n2", "n2 has rebooted", "return n2 to service", "n2 is done",
		"drain n1", "reboot n1", "n1 has rebooted", "return n1 to service", "n1 is done", "finished"}
	if !slices.Equal(w.log, want) || w.summary() != "n1+ n2+ n3 done" {
		t.Errorf("steps = %q with the result %q, want %q", w.log, w.summary(), want)
	}
}

func TestNext_Disturbances(t *testing.T) {
	expire := func(w *world) { w.Now = w.Now.Add(DefaultTimeout + time.Second) }
	for _, c := range []struct {
		name, after string // the fault is injected after this step; the job reboots n1 and n2
		disturb     func(*world)
		want        string // the start of the next step; empty if the job must wait
		wantLater   string // if the job waits: the error once the timeout has passed
	}{
		{"busy before the drain", "start for n1, n2", func(w *world) { w.Idle = false }, "", "the cluster to become idle"},
		{"unplanned outage", "start for n1, n2", func(w *world) { w.ban("web", "n2"); w.ban("web", "n3") }, "", "a node other than n1 that can run web"},
		{"stale job", "start for n1, n2", expire, "halted: it made no progress", ""},
		{"job from the future", "start for n1, n2", func(w *world) { w.Now = w.Now.Add(-time.Hour) }, "halted: it made no progress", ""},
		{"resources still active", "drain n1", func(*world) {}, "", "to stop on n1"},
		{"resource not started elsewhere", "drain n1", func(w *world) { w.ban("web", "n2"); w.ban("web", "n3"); w.settle() }, "", "web to run on another node"},
		{"busy after the drain", "drain n1", func(w *world) { w.settle(); w.Idle = false }, "", "the cluster to become idle"},
		{"standby removed", "drain n1", func(w *world) { w.setMode("standby", false, "n1") }, "halted: node n1 was taken out of standby", ""},
		{"resource fails", "drain n1", func(w *world) { w.fail(2) }, "halted: resource web failed on n3", ""},
		{"other node leaves", "drain n1", func(w *world) { w.leave("n3") }, "halted: node n3 has left", ""},
		{"other node stops", "drain n1", func(w *world) { decisions.NodesStop([]string{"n3"})(w.Doc, w.Now) }, "halted: node n3 is leaving", ""},
		{"drained node leaves", "drain n1", func(w *world) { w.leave("n1") }, "halted: node n1 has left", ""},
		{"maintenance mode", "drain n1", func(w *world) { w.setProperty("maintenance-mode", "true") }, "halted: the cluster is in maintenance", ""},
		{"unconfirmed change", "drain n1", func(w *world) {
			w.Doc.Section("status").AddChild(cib.NewElement(unconfirmed.Tag, "id", unconfirmed.Tag))
		}, "halted: ", ""},
		{"quorum gets tight", "drain n1", func(w *world) { w.State.Quorum.Needed = 3 }, "halted: the cluster would lose quorum", ""},
		{"node ignores the order", "reboot n1", func(*world) {}, "", "n1 to reboot"},
		{"node stays down", "reboot n1", func(w *world) { w.leave("n1") }, "", "n1 to come back"},
		{"node crashes", "reboot n1", func(w *world) {
			w.setProperty("stonith-enabled", "true")
			decisions.NodeLost("n1")(w.Doc, w.Now)
			w.State.View.Members[0].Online = false
		}, "halted: node n1 did not leave the cluster cleanly", ""},
		{"node leaves again", "n1 has rebooted", func(w *world) { w.leave("n1") }, "halted: node n1 has left", ""},
		{"probes in progress", "n1 has rebooted", func(w *world) { w.Idle = false }, "", "the cluster to become idle"},
		{"clone does not return", "return n1 to service", func(w *world) { w.ban("ping-clone", "n1"); w.settle() }, "", "ping to run again"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t, 3)
			w.fail(1) // an old failure does not matter
			w.start("n1", "n2")
			w.runUntil(c.after)
			c.disturb(w)
			step, want := Next(w.Cluster), c.want
			if want == "" {
				if step != nil {
					t.Fatalf("Next = %q, want it to wait", step.Text)
				}
				expire(w)
				if step, want = Next(w.Cluster), "halted: timed out"; step != nil && !strings.HasSuffix(step.Text, c.wantLater) {
					t.Errorf("Next after the timeout = %q, want it to name %q", step.Text, c.wantLater)
				}
			}
			if step == nil || !strings.HasPrefix(step.Text, want) {
				t.Fatalf("Next = %+v, want %q", step, want)
			}
			w.store(step)
			before := w.summary()
			if c.name == "resource not started elsewhere" {
				before = "n1 n2 n3 halted"
			}
			if w.runUntil("finished"); w.summary() != before {
				t.Errorf("the halted job went from %q to %q", before, w.summary())
			}
		})
	}
}

func TestNext_HaltedJobReleasesStandbyForService(t *testing.T) {
	banWeb := func(w *world) { w.ban("web", "n2"); w.ban("web", "n3") }
	const kept, released = "n1(standby) n2 n3 halted", "n1 n2 n3 halted"
	for name, c := range map[string]struct {
		afterHalt func(*world)
		want      string
	}{
		"service runs elsewhere":  {func(*world) {}, kept},
		"service needs the node":  {banWeb, released},
		"service can run nowhere": {func(w *world) { banWeb(w); w.ban("web", "n1") }, kept},
		"node is down":            {func(w *world) { banWeb(w); w.leave("n1") }, kept},
		"node has returned":       {func(w *world) { banWeb(w); w.leave("n1"); w.boot("n1") }, "n1+ n2 n3 halted"},
		"no quorum":               {func(w *world) { banWeb(w); w.State.View.Quorate = false }, kept},
		"administrator's standby": {func(w *world) { banWeb(w); w.setMode("standby", true, "n1") }, kept},
		"no promoted instance": {func(w *world) {
			w.add("//clone", `<meta_attributes id="cm"><nvpair id="cm1" name="promotable" value="true"/></meta_attributes>`)
		}, released},
	} {
		w := newWorld(t, 3)
		w.start("n1")
		w.runUntil("drain n1")
		w.fail(2)
		w.runUntil("finished")
		c.afterHalt(w)
		if w.runUntil("finished"); w.summary() != c.want {
			t.Errorf("%s: the cluster is %q, want %q", name, w.summary(), c.want)
		}
	}
}

func TestSteps_NeedQuorumAndTime(t *testing.T) {
	w := newWorld(t, 3)
	w.start("n1")
	if w.State.View.Quorate = false; Next(w.Cluster) != nil {
		t.Error("Next made a step without quorum")
	}
	w.State.View.Quorate = true
	w.runUntil("reboot n1")
	late := w.Cluster
	late.Now = late.Now.Add(time.Hour)
	if Rejoin(w.Cluster, "n1", "boot") != nil || Rejoin(w.Cluster, "n2", "new") != nil || Rejoin(late, "n1", "new") != nil {
		t.Error("Rejoin accepted the old boot ID, another node or a late return")
	}
}

func TestQuorumLoss_HaltsJobAfterLostNodeHasReturned(t *testing.T) {
	w := newWorld(t, 3)
	w.start("n2", "n1")
	w.runUntil("reboot n2")
	var loss QuorumLoss
	observe := func(quorate bool) *Step {
		w.State.View.Quorate = quorate
		return loss.Observe(w.Cluster)
	}
	w.State.View.Members[2].Online = false
	joining := observe(false)
	if w.State.View.Members[2].Online = true; joining != nil || observe(true) != nil {
		t.Fatal("a node that had yet to join halted the job")
	}
	w.leave("n2")
	if observe(false) != nil || observe(true) != nil {
		t.Fatal("the planned departure halted the job, although quorum only waited for the quorum device")
	}
	w.leave("n3")
	if observe(false) != nil {
		t.Fatal("Observe made a step without quorum")
	}
	if err := w.control(api.RebootRequest{Do: api.RebootAbort}); err == nil || !strings.Contains(err.Error(), "no quorum") {
		t.Fatalf("abort without quorum = %v, want a refusal", err)
	}
	w.boot("n3")
	step := observe(true)
	if step == nil || !strings.HasPrefix(step.Text, "halted: node n1 lost contact with node n3") {
		t.Fatalf("Observe after the return of n3 = %+v, want a halt", step)
	}
	w.store(step)
	w.boot("n2")
	w.must(w.control(api.RebootRequest{Do: api.RebootResume}))
	if step := observe(true); step != nil {
		t.Errorf("Observe after the resume = %q, want nil", step.Text)
	}
}

func TestSetExpiries_RefusesStandbyOfJob(t *testing.T) {
	w := newWorld(t, 3)
	w.start("n1")
	w.runUntil("drain n1")
	targets := expiry.Targets(override.Standby, []string{"n1", "n2"})
	if out := expiry.Set(w.Doc.Copy(), targets, time.Hour); !out.Failed() || out[0].Code != "OVERRIDE_BELONGS_TO_REBOOT" {
		t.Errorf("SetExpiries for the drained node = %v, want a refusal", out)
	}
	w.setMode("standby", true, "n1")
	if out := expiry.Set(w.Doc.Copy(), targets, time.Hour); out.Failed() {
		t.Errorf("SetExpiries after a permanent standby = %v, want only a warning", out)
	}
}

func TestCheckDeparture_Refusals(t *testing.T) {
	for want, disturb := range map[string]func(*world){
		"was stopped":            func(w *world) { w.must(w.control(api.RebootRequest{Do: api.RebootAbort})) },
		"reboot was stopped":     func(w *world) { w.hosts[0].BootID = "already rebooted" },
		"no progress":            func(w *world) { w.Now = w.Now.Add(time.Hour) },
		"active on n1 again":     func(w *world) { w.setMode("standby", false, "n1"); w.settle() },
		"taken out of standby":   func(w *world) { w.setMode("standby", false, "n1") },
		"n3 has left":            func(w *world) { w.leave("n3") },
		"would lose quorum":      func(w *world) { w.State.Quorum.Needed = 3 },
		"rebooted: not at boot":  func(w *world) { w.hosts[0].Problem = "not at boot" },
		"cluster has no quorum.": func(w *world) { w.State.View.Quorate = false },
	} {
		w := newWorld(t, 3)
		w.start("n1")
		w.runUntil("reboot n1")
		disturb(w)
		if err := CheckDeparture(w.Cluster, w.hosts, "job0", "n1"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("CheckDeparture = %v, want %q", err, want)
		}
	}
}

func withDevice(w *world, voters ...bool) {
	w.State.Quorum = api.Quorum{Expected: 3, Needed: 2, Total: 3, Device: true}
	for i := range voters {
		w.hosts[i].DeviceVote = voters[i]
	}
}

func TestControl_Start(t *testing.T) {
	for _, c := range []struct {
		name    string
		count   int
		prepare func(*world)
		nodes   []string
		want    string // a part of the error; empty for success
	}{
		{"only node", 1, func(*world) {}, nil, "would lose quorum"},
		{"two nodes", 2, func(*world) {}, nil, "would lose quorum"},
		{"two_node", 2, func(w *world) { w.State.Quorum.Needed = 1 }, nil, ""},
		{"two_node with one down", 2, func(w *world) { w.State.Quorum.Needed = 1; w.leave("n2") }, []string{"n1"}, "would lose quorum"},
		{"tie-breaker stays", 2, func(w *world) { w.State.Quorum.TieWinner = 1 }, []string{"n2"}, ""},
		{"tie-breaker reboots", 2, func(w *world) { w.State.Quorum.TieWinner = 1 }, nil, "lose quorum while n1"},
		{"quorum device", 2, func(w *world) { withDevice(w, true, true) }, nil, ""},
		{"survivor lacks the device", 2, func(w *world) { withDevice(w, true, false) }, nil, "lose quorum while n1"},
		{"one of three down", 3, func(w *world) { w.leave("n3") }, []string{"n1"}, "would lose quorum"},
		{"one of five down", 5, func(w *world) { w.leave("n5") }, []string{"n1"}, ""},
		{"named node down", 5, func(w *world) { w.leave("n5") }, nil, "n5 is offline"},
		{"unknown node", 3, func(*world) {}, []string{"n9"}, "not a cluster node"},
		{"maintenance mode", 3, func(w *world) { w.setProperty("maintenance-mode", "true") }, nil, "maintenance mode"},
		{"node in maintenance", 3, func(w *world) { w.setMode("maintenance", true, "n2") }, nil, "n2 is in maintenance"},
		{"unmanaged resource", 3, func(w *world) { w.add("//meta_attributes", `<nvpair id="u" name="is-managed" value="false"/>`) }, nil, "web is active on n1"},
		{"host problem", 3, func(w *world) { w.hosts[2].Problem = "no systemd" }, nil, "n3 cannot be rebooted: no systemd"},
		{"silent host", 3, func(w *world) { w.hosts = w.hosts[:2] }, nil, "n3 did not respond"},
		{"second job", 3, func(w *world) { w.start("n2") }, nil, "already running"},
	} {
		w := newWorld(t, c.count)
		c.prepare(w)
		err := w.control(api.RebootRequest{Do: api.RebootStart, Nodes: c.nodes})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: start = %v, want %q", c.name, err, c.want)
		}
	}
}

func TestControl_ResumeAndAbort(t *testing.T) {
	nothing, standby := func(*world) {}, func(w *world) { w.setMode("standby", true, "n1") }
	for _, c := range []struct {
		name, haltAfter string
		before, during  func(*world)
		do, want        string
	}{
		{"resume a drain", "drain n1", nothing, func(w *world) { w.fail(2) }, api.RebootResume, "n1+ n2+ n3 done"},
		{"resume before the reboot", "reboot n1", nothing, nothing, api.RebootResume, "n1+ n2+ n3 done"},
		{"resume after a late return", "reboot n1", nothing, func(w *world) { w.leave("n1"); w.boot("n1") }, api.RebootResume, "n1+ n2+ n3 done"},
		{"resume the recovery", "n1 has rebooted", nothing, nothing, api.RebootResume, "n1+ n2+ n3 done"},
		{"earlier standby", "drain n1", standby, nothing, api.RebootResume, "n1+(standby) n2+ n3 done"},
		{"later standby", "drain n1", nothing, standby, api.RebootResume, "n1+(standby) n2+ n3 done"},
		{"abort", "reboot n1", nothing, func(w *world) { w.setMode("standby", true, "n3") }, api.RebootAbort, "n1 n2 n3(standby) aborted"},
		{"abort with earlier standby", "drain n1", standby, nothing, api.RebootAbort, "n1(standby) n2 n3 aborted"},
		{"abort with later standby", "drain n1", nothing, standby, api.RebootAbort, "n1(standby) n2 n3 aborted"},
	} {
		w := newWorld(t, 3)
		c.before(w)
		w.start("n1", "n2")
		w.runUntil(c.haltAfter)
		w.store(Halt(w.Cluster, errors.New("halted by the test")))
		c.during(w)
		w.must(w.control(api.RebootRequest{Do: c.do}))
		if w.runUntil("finished"); w.summary() != c.want {
			t.Errorf("%s: result = %q after %q, want %q", c.name, w.summary(), w.log, c.want)
		}
	}
}

func TestPlan_OrderMovesAndOutages(t *testing.T) {
	for _, c := range []struct {
		name    string
		prepare func(*world)
		want    string // each node with the number of moves and its outages
	}{
		{"loaded node is last", func(w *world) { w.State.Node = "n2" }, "n3:0[] n2:0[] n1:1[]"},
		{"pinned resource", func(w *world) { w.ban("web", "n2"); w.ban("web", "n3") }, "n2:0[] n3:0[] n1:0[web]"},
	} {
		w := newWorld(t, 3)
		c.prepare(w)
		step, err := Control(w.Cluster, w.hosts, api.RebootRequest{Do: api.RebootStart}, "")
		w.must(err)
		plans, err := Plan(w.Cluster, step.Job())
		w.must(err)
		var got []string
		request := api.RebootRequest{Do: api.RebootStart}
		for _, p := range plans {
			got = append(got, fmt.Sprintf("%s:%d%v", p.Node, len(p.Drain.Interrupted)+len(p.Return.Interrupted), p.Outages))
			request.Nodes, request.Outages = append(request.Nodes, p.Node), append(request.Outages, p.Outages...)
		}
		w.must(w.control(request))
		if w.runUntil("finished"); strings.Join(got, " ") != c.want || w.summary() != "n1+ n2+ n3+ done" {
			t.Errorf("%s: plan = %q with the result %q, want %q", c.name, got, w.summary(), c.want)
		}
	}
}

func TestPlan_ResumedNodeCanBePromoted(t *testing.T) {
	w := newWorld(t, 2)
	w.add("//resources", `<clone id="db-clone"><meta_attributes id="dm"><nvpair id="dm1" name="promotable" value="true"/></meta_attributes>`+
		`<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>`)
	w.State.Quorum.Needed = 1
	decisions.NodeAttribute("n1", "master-db", "10")(w.Doc, w.Now) // n2 has lost its score in the reboot
	w.settle()
	w.start("n2", "n1")
	w.runUntil("n2 has rebooted")
	plans, err := Plan(w.Cluster, rebootjob.Read(w.Doc))
	if w.must(err); len(plans) != 2 || len(plans[1].Outages) > 0 {
		t.Errorf("Plan() = %+v, want two nodes and no outage while n1 reboots", plans)
	}
}

func TestPlan_PromotedRoleReturnsOnlyToPreferredNode(t *testing.T) {
	for preference, wantReturn := range map[string]bool{"0": false, "100": true} {
		w := newWorld(t, 2)
		w.add("//resources", `<clone id="db-clone"><meta_attributes id="dm"><nvpair id="dm1" name="promotable" value="true"/></meta_attributes>`+
			`<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>`)
		w.add("//constraints", `<rsc_location id="home" rsc="db-clone" role="Promoted" node="n1" score="`+preference+`"/>`)
		w.State.Quorum.Needed = 1
		decisions.NodeAttribute("n1", "master-db", "10")(w.Doc, w.Now)
		decisions.NodeAttribute("n2", "master-db", "5")(w.Doc, w.Now)
		w.settle()
		w.start("n2", "n1")
		plans, err := Plan(w.Cluster, rebootjob.Read(w.Doc))
		w.must(err)
		if got := fmt.Sprint(plans[1].Return.Changes); strings.Contains(got, "promoted on n1") != wantReturn {
			t.Errorf("with a preference of %s, the return of n1 causes %s; want a promotion on n1: %v", preference, got, wantReturn)
		}
	}
}

func TestNext_WaitsForPostgreSQLStandbys(t *testing.T) {
	w := newWorld(t, 3)
	w.add("//resources", `<clone id="db-clone"><meta_attributes id="dm"><nvpair id="dm1" name="promotable" value="true"/></meta_attributes>`+
		`<primitive id="db" class="ocf" provider="gpcs" type="postgresql"/></clone>`)
	w.add("//cluster_property_set", `<nvpair id="gpcs-postgresql-db" name="gpcs-postgresql-db" value="primary=n1 standbys=n2,n3"/>`)
	publish := func(node, state, score string) {
		decisions.NodeAttribute(node, "gpcs-postgresql-db", "state="+state)(w.Doc, w.Now)
		decisions.NodeAttribute(node, "master-db", score)(w.Doc, w.Now)
	}
	expectLast := func(want string) {
		t.Helper()
		if w.runUntil("finished"); w.log[len(w.log)-1] != want {
			t.Fatalf("steps = %q, want the last one to be %q", w.log, want)
		}
	}
	publish("n1", "primary", "1000")
	publish("n2", "streaming", "900")
	publish("n3", "copying", "-INFINITY")
	w.settle()
	w.start("n2")
	expectLast("start for n2")
	publish("n3", "streaming", "900")
	w.runUntil("n2 has rebooted")
	publish("n2", "connecting", "-INFINITY")
	expectLast("return n2 to service")
	publish("n2", "streaming", "900")
	expectLast("finished")
}

func TestNext_HaltedJobReleasesStandbyForBlockedCommits(t *testing.T) {
	const kept, released = "n1 n2(standby) n3 halted", "n1 n2 n3 halted"
	for _, c := range []struct{ mode, standbys, stateOfN3, want string }{
		{"always", "n2", "stuck", released},
		{"always", "n3", "stuck", released},
		{"always", "n2,n3", "streaming", kept},
		{"if-possible", "n2", "stuck", kept},
	} {
		w := newWorld(t, 3)
		w.start("n2")
		w.runUntil("drain n2")
		w.store(Halt(w.Cluster, errors.New("halted by the test")))
		w.add("//resources", `<clone id="db-clone"><meta_attributes id="dm"><nvpair id="dm1" name="promotable" value="true"/>`+
			`</meta_attributes><primitive id="db" class="ocf" provider="gpcs" type="postgresql"><instance_attributes id="di">`+
			`<nvpair id="di1" name="synchronous" value="`+c.mode+`"/></instance_attributes></primitive></clone>`)
		w.add("//cluster_property_set",
			`<nvpair id="gpcs-postgresql-db" name="gpcs-postgresql-db" value="primary=n1 standbys=`+c.standbys+`"/>`)
		decisions.NodeAttribute("n1", "master-db", "1000")(w.Doc, w.Now)
		decisions.NodeAttribute("n1", "gpcs-postgresql-db", "state=primary")(w.Doc, w.Now)
		decisions.NodeAttribute("n3", "gpcs-postgresql-db", "state="+c.stateOfN3)(w.Doc, w.Now)
		if w.runUntil("finished"); w.summary() != c.want {
			t.Errorf("%+v: the cluster is %q", c, w.summary())
		}
	}
}
