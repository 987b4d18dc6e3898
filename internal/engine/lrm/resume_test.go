package lrm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/value"
)

// member is a testNode together with the CIB that receives its results.
type member struct {
	*testNode
	doc   *cib.Document
	runID string
}

var reloadable = ophistory.Agent{Reload: ophistory.ReloadAgent, Restart: []string{"port"}}

func newMember(t *testing.T) *member {
	m := &member{testNode: &testNode{t: t, now: Now{Time: time.Unix(1000, 0)}}, runID: "r1"}
	m.restart()
	m.eraseStatus()
	m.rejoin()
	return m
}

func (m *member) restart() {
	m.results = nil
	m.testNode.restart()
	m.core.SetServices(Services{RunID: m.runID, Agent: func(graph.Resource) *ophistory.Agent { return &reloadable }})
}

func (m *member) eraseStatus() {
	doc, err := cib.Parse([]byte(`<cib epoch="1" num_updates="0" admin_epoch="0"><configuration>` + dbConfig + `</configuration><status/></cib>`))
	if err != nil {
		m.t.Fatal(err)
	}
	m.doc = doc
}

func (m *member) change(ops ...cib.Op) {
	doc, err := txn.Apply(m.doc, txn.Request{Ops: ops}, "")
	if err != nil {
		m.t.Fatal(err)
	}
	m.doc = doc
}

// flush records the queued results, and passes the CIB to the core.
func (m *member) flush() {
	if ops := ophistory.Batch(m.doc, ophistory.Node{ID: "1", Name: "n1"}, m.results, m.loadedAgent, m.now.Unix()); len(ops) > 0 {
		m.change(ops...)
	}
	m.results = nil
	m.core.Submitted()
	m.apply(m.core.Document(m.now, m.doc, "1", fmt.Sprintf("%d-1", m.incarnation)))
}

// loadedAgent returns no metadata for the operation record, because a new daemon has not loaded any yet.
func (m *member) loadedAgent(ophistory.Op) ophistory.Agent {
	if ophistory.HasRecord(m.results) {
		return ophistory.Agent{}
	}
	return reloadable
}

func (m *member) rejoin() {
	m.incarnation++
	id := fmt.Sprintf("%d-1", m.incarnation)
	state := cib.NewElement("node_state", "id", "1", "uname", "n1", "crmd", "online", "incarnation", id)
	state.AddChild(cib.NewTransient("1", ophistory.AwaitRecord("1", id)))
	m.change(cib.ModifyStatus(state))
	m.flush() // the core sees the request
	m.flush() // the record reaches the CIB
}

// play runs steps such as "start 0", which are an operation and its exit status. "again 7" is the next run of the monitor.
func (m *member) play(steps ...string) {
	for _, step := range steps {
		operation, rc := "", 0
		_, _ = fmt.Sscan(step, &operation, &rc)
		if operation == "again" {
			m.wait(10 * time.Second)
			m.end(ophistory.Outcome{RC: rc})
		} else {
			m.run(operation, rc)
		}
		m.flush()
	}
}

// history describes the entries of db as ID=OPERATION:STATUS, without the resource's name.
func (m *member) history() string {
	var list []string
	if history := cib.History(m.doc, "1", "db"); history != nil {
		for _, e := range cib.OperationsWithRecovered(history) {
			op := cib.ReadRawEntry(e)
			list = append(list, fmt.Sprintf("%s=%s:%s", strings.TrimPrefix(op.ID, "db_"), op.Task, op.ExitStatus))
		}
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

func TestCore_RestartKeepsHistory(t *testing.T) {
	for name, c := range map[string]struct {
		steps []string
		// want is the history after a restart of all daemons. If it is "", that is the same as before.
		want        string
		wantMonitor bool
	}{
		"started":                {[]string{"start 0", "monitor 0"}, "", true},
		"found by a probe":       {[]string{"probe 0", "monitor 0"}, "", true},
		"promoted, no monitor":   {[]string{"start 0", "promote 0"}, "", false},
		"failed stop":            {[]string{"start 0", "stop 1"}, "", false},
		"failing from the start": {[]string{"start 0", "monitor 1"}, "", true},
		"failing":                {[]string{"start 0", "monitor 0", "again 1"}, "last_0=start:0 last_failure_0=monitor:1", true},
		"stopped after failure":  {[]string{"start 0", "monitor 1", "stop 0"}, "", false},
		"restarted after failure": {[]string{"start 0", "monitor 1", "stop 0", "start 0"},
			"last_0=start:0 recovered_last_failure_0=monitor:1", false},
		"stopped after its recovery": {[]string{"start 0", "monitor 1", "stop 0", "start 0", "stop 0"},
			"last_0=stop:0 recovered_last_failure_0=monitor:1", false},
	} {
		for _, isKept := range []bool{true, false} {
			m := newMember(t)
			m.play(c.steps...)
			want, before := m.history(), string(cib.Print(cib.History(m.doc, "1", "db")))
			for range 2 {
				if m.restart(); !isKept {
					m.eraseStatus()
				}
				m.rejoin()
			}
			if !isKept && c.want != "" {
				want = c.want
			} else if after := string(cib.Print(cib.History(m.doc, "1", "db"))); isKept && after != before {
				t.Errorf("%s: the kept history has changed from\n%s\nto\n%s", name, before, after)
			}
			if got := m.history(); got != want {
				t.Errorf("%s, kept=%t: history = %q, want %q", name, isKept, got, want)
			}
			if isRunning := len(m.runs) == 1 && m.runs[0].Op.IntervalMS > 0; isRunning != c.wantMonitor || len(m.runs) > 1 {
				t.Errorf("%s, kept=%t: runs = %+v, want the monitor: %t", name, isKept, m.runs, c.wantMonitor)
			}
		}
	}
}

func TestCore_RestartKeepsReloadDigests(t *testing.T) {
	m := newMember(t)
	m.play("start 0")
	m.restart()
	m.eraseStatus()
	m.rejoin()
	if last := cib.FindEntry(m.doc, "1", "db", "db_last_0"); last == nil || cib.Value(last, "op-restart-digest") == "" {
		t.Errorf("history after the restart = %s, want the digests for a reload", cib.Print(m.doc.Root()))
	}
}

func TestCore_ResumedMonitorReportsOnlyChanges(t *testing.T) {
	for _, c := range []struct{ before, after, wantResults int }{{0, 0, 0}, {0, 7, 1}, {1, 1, 0}, {1, 0, 1}} {
		m := newMember(t)
		m.play("start 0", fmt.Sprint("monitor ", c.before))
		m.restart()
		m.rejoin()
		if m.end(ophistory.Outcome{RC: c.after}); len(m.results) != c.wantResults {
			t.Errorf("exit status %d, then %d: results = %+v, want %d", c.before, c.after, m.results, c.wantResults)
		}
	}
}

func TestCore_RestartProbesIfInDoubt(t *testing.T) {
	refresh := func(m *member) { m.change(cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("1", "db")}) }
	nothing := func(*member) {}
	for name, c := range map[string]struct{ before, after func(*member) }{ // the restart
		"lease lost":                {nothing, func(m *member) { m.core.LeaseLost() }},
		"no lease":                  {nothing, func(m *member) { m.now.NoLease = true }},
		"addresses withdrawn":       {nothing, func(m *member) { m.now.Epoch++ }},
		"another run":               {func(m *member) { m.runID = "r2" }, nothing},
		"clean departure":           {func(m *member) { m.apply(m.core.Left(m.now)) }, nothing},
		"record of release 0.4.0":   {func(m *member) { m.saved.Run, m.saved.Agent = "", nil }, nothing},
		"unknown metadata":          {func(m *member) { m.saved.Agent = nil }, nothing},
		"refresh during the pause":  {nothing, refresh},
		"refresh before the pause":  {func(m *member) { refresh(m); m.flush() }, (*member).eraseStatus},
		"failed probe":              {func(m *member) { m.play("probe 1") }, nothing},
		"the CIB has a later stop":  {func(m *member) { old := m.saved; m.play("stop 0"); m.saved = old }, nothing},
		"no entry":                  {func(m *member) { m.saved = Entry{} }, nothing},
		"second join":               {nothing, func(m *member) { m.rejoin(); m.end(ophistory.Outcome{}) }},
		"restart after a cold join": {func(m *member) { m.rejoin() }, (*member).eraseStatus},
	} {
		m := newMember(t)
		m.play("start 0", "monitor 0")
		c.before(m)
		m.restart()
		c.after(m)
		if m.rejoin(); m.history() != "" || len(m.runs) > 0 {
			t.Errorf("%s: history = %q and runs = %+v, want none until the DC's probe", name, m.history(), m.runs)
		}
	}
}

func TestCore_RestartCorrectsKeptHistory(t *testing.T) {
	pending := func(operation string) func(*member) {
		return func(m *member) { m.results = append(m.results, ophistory.PendingOp(dbOp(operation), 9, 0)); m.flush() }
	}
	for name, c := range map[string]struct {
		before func(*member)
		want   string
	}{
		"lost result":      {func(m *member) { m.run("promote", 0) }, "last_0=promote:0"},
		"lost failure":     {func(m *member) { m.wait(10 * time.Second); m.end(ophistory.Outcome{RC: 7}) }, "last_0=start:0 last_failure_0=monitor:7 monitor_10000=monitor:0"},
		"never begun":      {pending("promote"), "last_0=start:0 monitor_10000=monitor:0"},
		"lost stop":        {func(m *member) { m.run("stop", 0) }, ""},
		"stopped":          {func(m *member) { m.play("stop 0") }, "last_0=stop:0"},
		"stop in progress": {func(m *member) { m.request(dbOp("stop")) }, "last_0=stop:193"},
	} {
		m := newMember(t)
		m.play("start 0", "monitor 0")
		c.before(m)
		m.restart()
		if m.rejoin(); m.history() != c.want {
			t.Errorf("%s: history = %q, want %q", name, m.history(), c.want)
		}
	}
}

// The failure must keep its effect, for example on-fail=stop, unless that would harm a service that runs elsewhere.
func TestCore_ColdJoinRestoresFailureOfStoppedResource(t *testing.T) {
	const applies, shown = "last_0=monitor:7 last_failure_0=monitor:1", "last_0=monitor:7 recovered_last_failure_0=monitor:1"
	startElsewhere := func(m *member) {
		m.change(ophistory.Changes(m.doc, ophistory.Node{ID: "2", Name: "n2"}, ophistory.Result{Op: dbOp("start")}, reloadable, 0)...)
	}
	for name, c := range map[string]struct {
		meanwhile func(*member)
		want      string
	}{
		"status kept":                    {func(*member) {}, applies},
		"status kept, running elsewhere": {startElsewhere, applies},
		"status kept, cleaned up":        {func(m *member) { m.change(cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("1", "db")}) }, "last_0=monitor:7"},
		"status lost":                    {(*member).eraseStatus, applies},
		"status lost, running elsewhere": {func(m *member) { m.eraseStatus(); startElsewhere(m) }, shown},
	} {
		m := newMember(t)
		m.play("start 0", "monitor 1", "stop 0")
		m.restart()
		m.core.LeaseLost()
		c.meanwhile(m)
		m.rejoin()
		if m.play("probe 7"); m.history() != c.want {
			t.Errorf("%s: history = %q, want %q", name, m.history(), c.want)
		}
	}
}

func TestCore_RestartLeavesSomeMonitorsToDC(t *testing.T) {
	for _, attr := range []value.Attr{{Name: "CRM_meta_interval_origin", Value: "02:00"}, {Name: "CRM_meta_on_node", Value: "former"},
		{Name: "CRM_meta_on_node_uuid", Value: "13"}} {
		m, monitor := newMember(t), dbOp(ophistory.Monitor)
		monitor.Attrs = []value.Attr{attr}
		m.play("start 0")
		m.request(monitor)
		m.end(ophistory.Outcome{})
		m.flush()
		m.restart()
		if m.rejoin(); m.history() != "last_0=start:0" || len(m.runs) > 0 {
			t.Errorf("%v: history = %q and runs = %+v, want only the start", attr, m.history(), m.runs)
		}
	}
}

func TestCore_RestartResumesVirtualIPWithoutMonitor(t *testing.T) {
	m, start := newMember(t), dbOp(ophistory.Start)
	start.Rsc.Provider, start.Rsc.Type = "heartbeat", "IPaddr2"
	m.request(start)
	m.end(ophistory.Outcome{})
	m.flush()
	m.restart()
	if m.rejoin(); len(m.runs) != 1 || !m.runs[0].Op.Probe() {
		t.Fatalf("runs = %+v, want a probe, after which the runner watches the address", m.runs)
	}
	if m.end(ophistory.Outcome{}); len(m.results) > 0 {
		t.Errorf("results = %+v, want none", m.results)
	}
}

func TestCore_CallIDsExceedKeptHistory(t *testing.T) {
	m := newMember(t)
	m.play("start 0", "monitor 0", "stop 0")
	m.restart()
	m.rejoin()
	if id, _ := m.core.Do(m.now, dbOp("start")); id <= ophistory.LastCallID(m.doc, "1") {
		t.Errorf("call ID = %d, want more than %d", id, ophistory.LastCallID(m.doc, "1"))
	}
}

func TestCore_RestartKeepsFenceDeviceStarted(t *testing.T) {
	for _, hasLostLease := range []bool{false, true} {
		m, start := newMember(t), dbOp(ophistory.Start)
		start.Rsc.Class = "stonith"
		m.request(start)
		m.end(ophistory.Outcome{})
		m.flush()
		m.restart()
		if ids := m.core.Active(); len(ids) > 0 || m.core.RecordState().HasActive {
			t.Errorf("Active() = %v, want no fence device", ids)
		}
		want := "last_0=start:0"
		if hasLostLease {
			want = ""
			m.core.LeaseLost()
		}
		if m.rejoin(); m.history() != want || m.saved.Empty() != hasLostLease {
			t.Errorf("lease lost = %t: history = %q and entry = %+v, want %q", hasLostLease, m.history(), m.saved, want)
		}
	}
}

func TestCore_StopFailsBehindUnkillableProbeOfResumedVirtualIP(t *testing.T) {
	m, start, stop := newMember(t), dbOp(ophistory.Start), dbOp(ophistory.Stop)
	start.Rsc.Provider, start.Rsc.Type = "heartbeat", "IPaddr2"
	stop.Rsc, stop.TimeoutMS = start.Rsc, 20000
	m.request(start)
	m.end(ophistory.Outcome{})
	m.flush()
	m.restart()
	m.rejoin()
	timedOut := ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout}
	m.apply(m.core.Unkillable(m.now, m.runs[0].ID, timedOut))
	m.request(stop)
	m.wait(20 * time.Second)
	m.end(timedOut)
	finished := slices.DeleteFunc(m.results, func(r ophistory.Result) bool { return r.Status == cib.ExecPending })
	if len(finished) != 1 || finished[0].Op.Operation != ophistory.Stop || finished[0].Status != cib.ExecTimeout {
		t.Errorf("results = %+v, want only the timeout of the stop", finished)
	}
	if len(m.core.blocked) > 0 {
		t.Error("the resource is still blocked after the probe has exited")
	}
}
