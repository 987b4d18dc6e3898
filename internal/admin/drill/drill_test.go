package drill

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
)

const properties = "//cluster_property_set"

func TestControl_Refusals(t *testing.T) {
	for _, c := range []struct {
		scenario string
		change   func(*world)
		want     string
	}{
		{"melt", func(*world) {}, "unknown scenario"},
		{"standby", func(w *world) { w.failOperation("n3", "monitor_10000") }, "monitor of web failed on n3"},
		{"standby", func(w *world) { w.State.View.Members[2].Online = false }, "n3 is not online"},
		{"standby", func(w *world) { w.set(properties, "maintenance-mode", "true") }, "maintenance mode"},
		{"standby", func(w *world) { w.ban("n2"); w.ban("n3") }, "no other node could run web"},
		{"standby", func(w *world) { w.Hosts = w.Hosts[:2] }, "n3 did not respond, or runs a release"},
		{"standby", func(w *world) { reboot.SetStandby(w.Doc, "n1") }, "n1 is in standby"},
		{"standby", func(w *world) { w.must(w.start()) }, "already running"},
		{"standby", func(w *world) { rebootjob.Write(w.Doc, &rebootjob.Job{State: rebootjob.Halted}) }, "rolling reboot"},
		{"kill", func(w *world) { w.setAttribute("op", "enabled", "false") }, "no recurring monitor"},
		{"kill", func(w *world) { w.setAttribute("op", "on-fail", "fence") }, "would not simply restart"},
		{"kill", func(w *world) { w.setAttribute("op", "on-fail", "ignore") }, "would not simply restart"},
		{"fence", func(w *world) { w.set(properties, "stonith-enabled", "false") }, "needs fencing"},
		{"fence", func(w *world) { w.setAttribute("i1", "value", "n2") }, "cannot be fenced"},
		{"fence", func(w *world) { w.State.Quorum.Needed = 3 }, "would lose quorum"},
		{"fence", func(w *world) { w.Hosts[0].StartsAtBoot = false }, "do not start at boot"},
		{"cut", func(w *world) { w.set("//instance_attributes", "pcmk_reboot_action", "off") }, "pcmk_reboot_action=off"},
		{"cut", func(w *world) { w.State.Quorum.Needed = 1 }, "could continue on its own"},
		{"cut", func(w *world) { w.set(properties, "no-quorum-policy", "ignore") }, "could continue on its own"},
	} {
		w := newWorld(t)
		c.change(w)
		if err := w.start(c.scenario); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("start(%s) = %v, want %q", c.scenario, err, c.want)
		}
	}
}

func TestControl_PlanFollowsTheService(t *testing.T) {
	w := newWorld(t)
	w.Hosts[2].StartsAtBoot = false
	w.must(w.control(api.DrillRequest{Do: api.DrillStart, Scenarios: []string{"cut", "standby"}, ManualRejoin: true,
		Probe: "tcp://192.0.2.1:80"}))
	job := w.job()
	for i, step := range job.Steps {
		if step.Observer == "" || step.Observer == step.Node || i < 4 && len(step.Services) != 1 {
			t.Errorf("step %d = %+v, want another node as observer, and web on the node in the first steps", i+1, step)
		}
	}
	notes := strings.Join(job.Notes, "\n")
	if len(job.Steps) != 6 || !strings.Contains(notes, "bring n3 back") || !strings.Contains(notes, "tolerance of 8s") {
		t.Errorf("got %d steps and the notes %q", len(job.Steps), notes)
	}
}

func TestControl_PlansKillOfPromotedInstance(t *testing.T) {
	w := newWorld(t)
	w.add("//resources", `<clone id="db-clone"><meta_attributes id="c"><nvpair id="c1" name="promotable" value="true"/>
		</meta_attributes><primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>
		<op id="db1" name="monitor" interval="10s" role="Promoted"/><op id="db2" name="monitor" interval="11s"/>
		</operations></primitive></clone>`)
	for node, score := range map[string]string{"n1": "5", "n2": "10", "n3": "5"} {
		decisions.NodeAttribute(node, "master-db", score)(w.Doc, w.Now)
	}
	w.settle()
	w.must(w.control(api.DrillRequest{Do: api.DrillStart, Scenarios: []string{"kill"}, Resource: "db"}))
	steps := w.job().Steps
	i := slices.IndexFunc(steps, func(s drilljob.Step) bool { return s.Node == "n2" })
	if len(steps) != 3 || !strings.Contains(Expectation(steps[i]), "db (promoted role)") {
		t.Errorf("steps = %+v, want one for each node, with the promoted role on n2", steps)
	}
}

func TestNext_StandbyLeavesNoTrace(t *testing.T) {
	w := newWorld(t)
	before := w.configuration()
	w.must(w.start())
	w.run()
	if job := w.job(); job.State != drilljob.Passed || len(job.Steps[0].Services[0].Actual) != 1 || w.configuration() != before {
		t.Errorf("the drill %s after %q, with the configuration\n%s", job.State, w.log, w.configuration())
	}
}

func TestNext_Surprises(t *testing.T) {
	wait := func(w *world) { w.Now = w.Now.Add(time.Hour) }
	for _, c := range []struct {
		scenario string
		phase    drilljob.Phase
		disturb  func(*world)
		want     string
	}{
		{"standby", drilljob.PhasePending, wait, "held up for too long"},
		{"standby", drilljob.PhasePending, func(w *world) { w.Hosts[1].HasPermit = false; wait(w) }, "n2 to confirm"},
		{"standby", drilljob.PhasePending, func(w *world) { w.State.View.Members = w.State.View.Members[:2] }, "n3 was removed"},
		{"fence", drilljob.PhaseArmed, func(w *world) { w.Now = w.Now.Add(time.Minute) }, "n1 to inject the fault"},
		{"standby", drilljob.PhaseInjected, func(w *world) { w.failOperation("n2", "start_0") }, "start of web failed on n2"},
		{"standby", drilljob.PhaseInjected, func(w *world) { w.Hosts[2].BootID = "new" }, "n3 has rebooted"},
		{"standby", drilljob.PhaseInjected, func(w *world) { w.recordFencing("n1", fence.Success) }, "n1 was fenced"},
		{"standby", drilljob.PhaseInjected, func(w *world) { w.ban(w.job().Steps[0].Services[0].Expected[0]) }, "instead of"},
		{"kill", drilljob.PhaseInjected, wait, "a monitor to detect"},
		{"kill", drilljob.PhaseInjected, func(w *world) { w.failOperation("n1", "start_0") }, "start of web failed on n1"},
		{"fence", drilljob.PhaseInjected, func(w *world) { w.recordFencing("n1", fence.Failed) }, "failed: no route"},
		{"cut", drilljob.PhaseInjected, func(w *world) { w.recordFencing("n1", fence.Success) }, "was not reset"},
		{"fence", drilljob.PhaseInjected, func(w *world) {
			w.recordFencing("n1", fence.Success)
			w.failOperation("n1", "monitor_10000")
		}, "was not reset"},
	} {
		w := newWorld(t)
		before := string(cib.Print(w.Doc.Section("nodes")))
		w.must(w.start(c.scenario))
		w.runUntil(c.phase)
		c.disturb(w)
		w.run()
		job := w.job()
		if job.State != drilljob.Failed || !strings.Contains(job.Surprise, c.want) {
			t.Errorf("%s: the drill is %s after %q, want the surprise %q", c.scenario, job.State, w.log, c.want)
		}
		if after := string(cib.Print(w.Doc.Section("nodes"))); after != before {
			t.Errorf("%s: the drill has left %s", c.want, after)
		}
		if injected := job.Steps[0].FaultMS != 0; injected != (c.phase == drilljob.PhaseInjected) {
			t.Errorf("%s: injected = %t after %q", c.want, injected, w.log)
		}
	}
}

func TestNext_ClearsOnlyItsOwnFailure(t *testing.T) {
	w := newWorld(t)
	w.must(w.start("kill"))
	w.runUntil(drilljob.PhaseInjected)
	w.failOperation("n1", "monitor_10000")
	w.failOperation("n2", "start_0")
	w.run()
	s, err := w.Unpack()
	w.must(err)
	if got, want := s.Failures(), []string{"n2/web#start_0#1"}; !slices.Equal(got, want) || w.job().IsRunning() {
		t.Errorf("failures = %q after %q, want %q", got, w.log, want)
	}
}

func TestNext_MovesOnlyAServiceThatStaysUnreachable(t *testing.T) {
	for _, recovers := range []bool{true, false} {
		w := newWorld(t)
		probe := &Measurement{Up: true}
		w.Hosts[1].Probe, w.Hosts[2].Probe = probe, probe
		w.must(w.control(api.DrillRequest{Do: api.DrillStart, Nodes: []string{"n1"}, Probe: "tcp://web:80"}))
		w.runUntil(drilljob.PhaseInjected)
		probe.Up = false
		w.runUntil(drilljob.PhaseRecovered)
		w.Now = w.Now.Add(2 * probeTimeout)
		w.runUntil(drilljob.PhaseRestoring)
		w.Now = w.Now.Add(2 * rescueDelay) // the cluster was busy
		w.run()
		w.Now, probe.Up = w.Now.Add(2*rescueDelay), recovers
		w.run()
		if moved := w.job().Standby != ""; moved == recovers {
			t.Errorf("the probe recovers: %t, but the updates are %q", recovers, w.log)
		}
	}
}

func TestNext_WaitsForFencedNode(t *testing.T) {
	w := newWorld(t)
	w.must(w.start("fence", "cut"))
	w.run()
	w.recordFencing("n1", fence.Success)
	decisions.NodesOff([]string{"n1"})(w.Doc, w.Now)
	w.State.View.Members[0].Online, w.Hosts = false, w.Hosts[1:]
	if w.run(); w.job().Steps[0].Phase != drilljob.PhaseRestoring {
		t.Fatalf("the step did not wait for the node: %q", w.log)
	}
	decisions.NodesStart([]string{"n1"})(w.Doc, w.Now)
	w.State.View.Members[0].Online, w.Hosts = true, append(w.Hosts, Host{Node: "n1", BootID: "new", HasPermit: true})
	if w.run(); w.job().Steps[1].Phase != drilljob.PhaseArmed || Inject(w.Cluster, "n1", "new") == nil {
		t.Errorf("the next step is not due for the new boot ID only: %q", w.log)
	}
}

func TestInject_LosesAgainstAbortAndRepetition(t *testing.T) {
	for name, compete := range map[string]func(*world){
		"abort":      func(w *world) { w.must(w.control(api.DrillRequest{Do: api.DrillAbort})) },
		"repetition": func(w *world) { w.store(Inject(w.Cluster, "n1", "boot")) },
	} {
		w := newWorld(t)
		w.must(w.start("fence"))
		w.runUntil(drilljob.PhaseArmed)
		update := Inject(w.Cluster, "n1", "boot")
		compete(w)
		if _, err := txn.Apply(w.Doc, update.Request, ""); !errors.Is(err, cib.ErrConflict) {
			t.Errorf("%s: storing the injection = %v, want a conflict", name, err)
		}
		if Inject(w.Cluster, "n1", "boot") != nil {
			t.Errorf("%s: the fault is still due", name)
		}
	}
}

func TestJob_EndsItsStandbyAfterAbortOrRestart(t *testing.T) {
	for want, interrupt := range map[drilljob.State]func(*world){
		drilljob.Aborted: func(w *world) { w.must(w.control(api.DrillRequest{Do: api.DrillAbort})) },
		drilljob.Failed:  func(w *world) { drilljob.Interrupt(w.Doc) },
	} {
		w := newWorld(t)
		before := w.configuration()
		w.must(w.start("standby", "fence"))
		w.runUntil(drilljob.PhaseInjected)
		interrupt(w)
		w.run()
		if job := w.job(); job.State != want || job.Steps[1].FaultMS != 0 || w.configuration() != before {
			t.Errorf("the drill %s after %q, want %s and the old configuration", job.State, w.log, want)
		}
	}
}

func TestJob_WriteAccessCannotChangeIt(t *testing.T) {
	w := newWorld(t)
	forged := `<cluster_drill id="cluster_drill" state="running" record='{"state":"running","user":"mallory"}'/>`
	if w.add("//status", forged); w.job() != nil {
		t.Fatal("a CIB operation has created a drill")
	}
	w.must(w.start())
	if w.add("//status", forged); w.job().User != "root" {
		t.Error("a CIB operation has changed the drill")
	}
}

func TestParseProbe(t *testing.T) {
	for text, valid := range map[string]bool{"tcp://db:5432": true, "http://[2001:db8::1]/up?a=b": true, "icmp://db": true,
		"db:5432": false, "tcp://db": false, "tcp://db:0": false, "tcp://db:1/x": false, "http://u:p@db/": false,
		"https://db/": false, "http://db:99999/": false, "icmp://db:1": false, "http:///": false} {
		if _, err := ParseProbe(text); (err == nil) != valid {
			t.Errorf("ParseProbe(%q) = %v, want valid = %t", text, err, valid)
		}
	}
}

func TestTracker_FindsOutages(t *testing.T) {
	at := func(ms int64) time.Time { return time.UnixMilli(ms) }
	tracker := NewTracker(0, at(0))
	succeed := func(from, to int64) {
		for ms := from; ms <= to; ms += 10 {
			tracker.Add(at(ms), at(ms), nil)
		}
	}
	succeed(0, 1000)
	succeed(1100, 2000) // a stall without a failure is not an outage
	succeed(2200, 2900)
	tracker.Add(at(2010), at(2910), errors.New("timeout")) // known only after the outage has ended
	succeed(2910, 3000)
	if tracker.Measurement(at(3000)).Up {
		t.Error("the probe is up right after a failure")
	}
	succeed(3010, 4000)
	if !tracker.Measurement(at(4000)).Up {
		t.Error("the probe is not up after a second without failures")
	}
	tracker.Add(at(4010), at(4010), errors.New("refused"))
	want := []drilljob.Outage{{StartMS: 2000, DurationMS: 200}, {StartMS: 4000, DurationMS: 500, Ongoing: true}}
	if got := tracker.Measurement(at(4500)).Outages; !slices.Equal(got, want) {
		t.Errorf("outages = %+v, want %+v", got, want)
	}
}

func TestTracker_BriefSuccessDoesNotSplitOutage(t *testing.T) {
	type result struct {
		beganMS, endMS int64
		err            error
	}
	refused := errors.New("refused")
	one := []drilljob.Outage{{StartMS: 0, DurationMS: 500}}
	for name, test := range map[string]struct {
		results []result
		want    []drilljob.Outage
	}{
		"after the failure":  {[]result{{10, 11, refused}, {1, 30, nil}}, one},
		"before the failure": {[]result{{1, 30, nil}, {10, 31, refused}}, one},
		"two responses":      {[]result{{10, 11, refused}, {1, 30, nil}, {2, 35, nil}}, one},
		"last worker":        {[]result{{10, 11, refused}, {20, 30, nil}, {30, 49, nil}}, one},
		"real recovery": {[]result{{10, 11, refused}, {20, 30, nil}, {270, 280, nil}},
			[]drilljob.Outage{{StartMS: 0, DurationMS: 30}, {StartMS: 280, DurationMS: 220}}},
	} {
		tracker := NewTracker(0, time.UnixMilli(0))
		for _, r := range append(test.results, result{290, 291, refused}, result{499, 500, nil}) {
			tracker.Add(time.UnixMilli(r.beganMS), time.UnixMilli(r.endMS), r.err)
		}
		if got := tracker.Measurement(time.UnixMilli(500)).Outages; !slices.Equal(got, test.want) {
			t.Errorf("%s: outages = %+v, want %+v", name, got, test.want)
		}
	}
}

func TestWriteHTML_EscapesText(t *testing.T) {
	w := newWorld(t)
	w.must(w.start())
	w.runUntil(drilljob.PhaseInjected)
	w.store(Fail(w.Cluster, errors.New("<script>alert(1)</script>")))
	w.run()
	var page strings.Builder
	w.must(WriteHTML(&page, &w.job().Report, time.UTC))
	if html := page.String(); strings.Contains(html, "<script") || !strings.Contains(html, "&lt;script&gt;") {
		t.Errorf("the report does not show the surprise as text:\n%s", html)
	}
}
