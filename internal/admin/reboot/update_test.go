package reboot

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/status/decisions"
)

const testUpdate = "upgrade --everything"

var errExit = errors.New("exit status 100")

// newUpdatingWorld returns a cluster of three nodes, in which a job for n1 and n2 has told n1 to run its update.
func newUpdatingWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, 3)
	w.State.View.Level = UpdateLevel
	w.must(w.control(api.RebootRequest{Do: api.RebootStart, Nodes: []string{"n1", "n2"}, Update: testUpdate}))
	w.expectEnd("update n1")
	return w
}

// expectEnd advances the job as far as it gets without the result of an update, and checks the start of its last step.
func (w *world) expectEnd(want string) {
	w.t.Helper()
	if w.runUntil("finished"); !strings.HasPrefix(w.log[len(w.log)-1], want) {
		w.t.Fatalf("steps = %q, want the last one to be %q", w.log, want)
	}
}

func (w *world) finishUpdate(node string, failure error) {
	w.t.Helper()
	step := FinishUpdate(w.Cluster, node, failure)
	if step == nil {
		w.t.Fatalf("FinishUpdate(%s, %v) = nil after %q, want a step", node, failure, w.log)
	}
	w.store(step)
}

func (w *world) expectRefusal(r api.RebootRequest, want string) {
	w.t.Helper()
	if err := w.control(r); err == nil || !strings.Contains(err.Error(), want) {
		w.t.Fatalf("Control(%+v) = %v, want %q", r, err, want)
	}
}

// plan returns the plan of a request.
func (w *world) plan(r api.RebootRequest) []NodePlan {
	w.t.Helper()
	step, err := Control(w.Cluster, w.hosts, r, "")
	w.must(err)
	plans, err := Plan(w.Cluster, step.Job())
	w.must(err)
	return plans
}

func (w *world) timeOut() { w.Now = w.Now.Add(DefaultTimeout + time.Second) }

func TestNext_UpdatesEachNodeBeforeItsReboot(t *testing.T) {
	w := newUpdatingWorld(t)
	if FinishUpdate(w.Cluster, "n2", nil) != nil {
		t.Error("FinishUpdate accepted a result from another node")
	}
	w.finishUpdate("n1", nil)
	w.expectEnd("update n2")
	w.finishUpdate("n2", nil)
	w.expectEnd("finished")
	want := []string{"start for n1, n2",
		"drain n1", "update n1", "the update on n1 succeeded", "reboot n1", "n1 has rebooted",
		"return n1 to service", "n1 is done",
		"drain n2", "update n2", "the update on n2 succeeded", "reboot n2", "n2 has rebooted",
		"return n2 to service", "n2 is done",
		"finished"}
	if !slices.Equal(w.log, want) {
		t.Errorf("steps = %q, want %q", w.log, want)
	}
	if text := string(cib.Print(w.Doc.Root())); strings.Contains(text, testUpdate) {
		t.Errorf("the CIB contains the command:\n%s", text)
	}
}

func TestNext_UpdateMayRestartClusterServices(t *testing.T) {
	w := newUpdatingWorld(t)
	decisions.NodesStop([]string{"n1"})(w.Doc, w.Now)
	if step := Next(w.Cluster); step != nil {
		t.Fatalf("Next while n1 stops = %q, want it to wait", step.Text)
	}
	w.finishUpdate("n1", nil)
	w.leave("n1")
	w.expectEnd("the update on n1 succeeded")
	w.boot("n1")
	w.hosts[0].BootID = "boot" // only cluster services have restarted
	w.expectEnd("update n2")
}

func TestNext_DisturbancesOfUpdate(t *testing.T) {
	for want, disturb := range map[string]func(*world){
		"timed out after 15m0s while waiting for the update on n1 to end": (*world).timeOut,
		"timed out after 15m0s while waiting for n1 to come online":       func(w *world) { w.leave("n1"); w.timeOut() },
		"node n1 was taken out of standby":                                func(w *world) { w.setMode("standby", false, "n1") },
		"node n3 has left":                                                func(w *world) { w.leave("n3") },
		"an update needs gpcs 0.6.0":                                      func(w *world) { w.State.View.Level-- },
	} {
		w := newUpdatingWorld(t)
		w.must(CheckUpdate(w.Cluster, w.hosts, "job0", "n1"))
		disturb(w)
		if CheckUpdate(w.Cluster, w.hosts, "job0", "n1") == nil {
			t.Errorf("%s: CheckUpdate = nil, want a refusal", want)
		}
		w.expectEnd("halted: " + want)
	}
}

func TestCheckUpdate_NeedsTheRunningJobAndTheSameBoot(t *testing.T) {
	for name, change := range map[string]func(*world){
		"halted":   func(w *world) { w.store(Halt(w.Cluster, errExit)) },
		"aborted":  func(w *world) { w.must(w.control(api.RebootRequest{Do: api.RebootAbort})) },
		"rebooted": func(w *world) { w.boot("n1") },
		"finished": func(w *world) { w.finishUpdate("n1", nil) },
		"resumed": func(w *world) {
			w.finishUpdate("n1", errExit)
			w.must(w.control(api.RebootRequest{Do: api.RebootResume}))
			w.expectEnd("update n1")
		},
	} {
		w := newUpdatingWorld(t)
		change(w)
		if err := CheckUpdate(w.Cluster, w.hosts, "job0", "n1"); !errors.Is(err, errStopped) {
			t.Errorf("%s: CheckUpdate = %v, want %v", name, err, errStopped)
		}
	}
}

func TestControl_ResumeRepeatsFailedUpdate(t *testing.T) {
	w := newUpdatingWorld(t)
	w.finishUpdate("n1", errExit)
	w.expectEnd("halted: the update on n1 failed: exit status 100")
	resume := api.RebootRequest{Do: api.RebootResume}
	if p := w.plan(resume)[0]; p.Action() != "put in standby, update, reboot, take out of standby" ||
		p.LastUpdate != rebootjob.UpdateFailed {
		t.Errorf("plan for n1 = %q after the update %q, want it to repeat a failed update", p.Action(), p.LastUpdate)
	}
	w.boot("n2")
	w.expectRefusal(resume, "n2 has restarted, and no longer has the update command")
	resume.Update = testUpdate
	w.must(w.control(resume))
	w.expectEnd("update n1")
}

func TestControl_ResumeWaitsForSlowUpdateAndKeepsItsSuccess(t *testing.T) {
	w := newUpdatingWorld(t)
	if w.timeOut(); FinishUpdate(w.Cluster, "n1", nil) != nil {
		t.Error("FinishUpdate continued a job that has timed out")
	}
	w.expectEnd("halted: timed out")
	resume := api.RebootRequest{Do: api.RebootResume}
	w.expectRefusal(resume, "the update on n1 is still running")
	w.finishUpdate("n1", nil)
	if w.expectEnd("the update on n1 succeeded"); w.summary() != "n1(standby) n2 n3 halted" {
		t.Errorf("the cluster is %q, want the job to stay halted", w.summary())
	}
	if plans := w.plan(resume); plans[0].Updates || !plans[1].Updates {
		t.Errorf("plan = %+v, want an update only on n2", plans)
	}
	w.must(w.control(resume))
	w.expectEnd("update n2")
}

func TestNext_HaltedJobKeepsStandbyUntilUpdateEnds(t *testing.T) {
	w := newUpdatingWorld(t)
	w.ban("web", "n2")
	w.ban("web", "n3")
	w.timeOut()
	w.expectEnd("halted: timed out")
	w.finishUpdate("n1", nil)
	w.expectEnd("return n1 to service")
}

func TestControl_AbortKeepsStandbyOnlyDuringUpdate(t *testing.T) {
	abort := api.RebootRequest{Do: api.RebootAbort}
	for _, c := range []struct {
		hasFailed    bool
		action, want string
	}{
		{false, "keep in standby", "n1(standby) n2 n3 aborted"},
		{true, "take out of standby", "n1 n2 n3 aborted"},
	} {
		w := newUpdatingWorld(t)
		if c.hasFailed {
			w.finishUpdate("n1", errExit)
		}
		action := w.plan(abort)[0].Action()
		if w.must(w.control(abort)); action != c.action || w.summary() != c.want {
			t.Errorf("%+v: the plan is %q, and the result is %q", c, action, w.summary())
		}
	}
}

func TestFinishUpdate_RecordsResultAfterAbort(t *testing.T) {
	w := newUpdatingWorld(t)
	w.must(w.control(api.RebootRequest{Do: api.RebootAbort}))
	w.finishUpdate("n1", errExit)
	if got := rebootjob.Read(w.Doc).Nodes[0].Update; got != rebootjob.UpdateFailed || w.summary() != "n1(standby) n2 n3 aborted" {
		t.Errorf("the update is %q, and the job is %q; want the failure in an aborted job", got, w.summary())
	}
}

func TestControl_RefusesUpdate(t *testing.T) {
	w := newWorld(t, 3)
	w.State.View.Level = UpdateLevel
	for command, want := range map[string]string{
		" \n": "is empty", "a\x00b": "without NUL", "\xff": "UTF-8",
		strings.Repeat("x", MaxUpdateBytes+1): "longer than",
	} {
		w.expectRefusal(api.RebootRequest{Do: api.RebootStart, Update: command}, want)
	}
	w.expectRefusal(api.RebootRequest{Do: api.RebootAbort, Update: testUpdate}, "only when starting or resuming")
	w.State.View.Level--
	w.expectRefusal(api.RebootRequest{Do: api.RebootStart, Update: testUpdate}, "0.6.0 or later on all nodes")
}
