package lrm

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
)

// newMonitoredNode returns a node on which db runs and its 10 s monitor has succeeded.
func newMonitoredNode(t *testing.T) *testNode {
	n := newTestNode(t)
	n.run("start", ophistory.RCOK)
	n.run("monitor", ophistory.RCOK)
	return n
}

func (n *testNode) crash() (refusal string) {
	refusal, effects := n.core.RunMonitorEarly(n.now, "db", "killed")
	n.apply(effects)
	return refusal
}

func TestCore_EarlyMonitorLeavesVerdictToAgent(t *testing.T) {
	for _, tt := range []struct {
		out  ophistory.Outcome
		want string // reason of the reported failure, or "" if there is none
	}{
		{ophistory.Outcome{}, ""},
		{ophistory.Outcome{RC: ophistory.RCNotRunning}, "killed"},
		{ophistory.Outcome{RC: ophistory.RCError, Reason: "the agent's own"}, "the agent's own"},
	} {
		n := newMonitoredNode(t)
		deep := dbOp("monitor")
		deep.IntervalMS = 60000
		n.request(deep)
		n.end(ophistory.Outcome{})
		n.results = nil
		if refusal := n.crash(); refusal != "" || len(n.runs) != 1 || n.runs[0].Op.IntervalMS != 10000 {
			t.Fatalf("RunMonitorEarly() = %q with the runs %+v, want the 10 s monitor", refusal, n.runs)
		}
		n.end(tt.out)
		if tt.want == "" && len(n.results) > 0 || tt.want != "" && (len(n.results) != 1 || n.results[0].Reason != tt.want) {
			t.Errorf("results after %+v = %+v, want the reason %q", tt.out, n.results, tt.want)
		}
		if len(n.runs) > 0 {
			t.Errorf("runs after %+v = %+v, want none", tt.out, n.runs)
		}
	}
}

func TestCore_LaterFailureIsNotBlamedOnCrash(t *testing.T) {
	n := newMonitoredNode(t)
	n.crash()
	n.end(ophistory.Outcome{})
	n.wait(10 * time.Second)
	n.end(ophistory.Outcome{RC: ophistory.RCNotRunning})
	if last := n.results[len(n.results)-1]; !last.Failed() || last.Reason != "" {
		t.Errorf("last result = %+v, want a failure without a reason", last)
	}
}

func TestCore_EarlyMonitorFollowsRunThatMissedCrash(t *testing.T) {
	n := newMonitoredNode(t)
	n.wait(10 * time.Second)
	if refusal := n.crash(); refusal != "" || len(n.runs) != 1 {
		t.Fatalf("RunMonitorEarly() = %q with %d runs, want only the run in progress", refusal, len(n.runs))
	}
	n.end(ophistory.Outcome{})
	n.end(ophistory.Outcome{RC: ophistory.RCNotRunning})
	if last := n.results[len(n.results)-1]; last.Reason != "killed" {
		t.Errorf("last result = %+v, want a failure with the reason \"killed\"", last)
	}
}

func TestCore_EarlyMonitorNeedsHealthyUndisturbedResource(t *testing.T) {
	for name, tt := range map[string]struct {
		prepare func(*testNode)
		want    string
	}{
		"paused":   {func(n *testNode) { n.core.Cancel(n.now, "db", "monitor", 10000) }, "no recurring monitor"},
		"stopping": {func(n *testNode) { n.request(dbOp("stop")) }, "no recurring monitor"},
		"notified": {func(n *testNode) { n.request(dbOp("notify")) }, "another operation"},
		"queued":   {func(n *testNode) { n.wait(10 * time.Second); n.request(dbOp("notify")) }, "another operation"},
		"isolated": {func(n *testNode) { n.now.NoLease = true }, "lease"},
		"early":    {func(n *testNode) { n.crash() }, "already"},
		"failed":   {func(n *testNode) { n.wait(10 * time.Second); n.end(timeout) }, "not succeeded"},
		"tolerated": {func(n *testNode) {
			n.core.doc = thresholdCIB(t, "3")
			n.crash()
			n.end(timeout)
		}, "not succeeded"},
		"start-delay": {func(n *testNode) {
			op := dbOp("monitor")
			op.StartDelayMS = 5000
			n.request(op)
		}, "not succeeded"},
	} {
		n := newMonitoredNode(t)
		tt.prepare(n)
		before := len(n.runs)
		if got := n.crash(); !strings.Contains(got, tt.want) || len(n.runs) != before {
			t.Errorf("%s: RunMonitorEarly() = %q with %d new runs, want %q and none", name, got, len(n.runs)-before, tt.want)
		}
	}
}

func TestCore_LimitsEarlyMonitorsOfCrashLoop(t *testing.T) {
	n, early := newMonitoredNode(t), 0
	for range 2 * earlyRunWindow / time.Second {
		if n.crash() == "" {
			early++
			n.end(ophistory.Outcome{RC: ophistory.RCNotRunning})
		}
		for _, operation := range []string{"stop", "start", "monitor"} {
			n.run(operation, ophistory.RCOK)
		}
		n.wait(time.Second)
	}
	if early != 2*maxEarlyRuns {
		t.Errorf("a crash every second caused %d early monitors in two minutes, want %d", early, 2*maxEarlyRuns)
	}
}

func TestCore_RetriesStartAfterEarlyMonitor(t *testing.T) {
	const s = time.Second
	for name, tt := range map[string]struct {
		interval time.Duration
		isEarly  bool
		runTime  time.Duration
		want     []time.Duration // when each start begins; only the last failure is final
	}{
		"until polling would have found the crash": {10 * s, true, 0, []time.Duration{0, 2 * s, 6 * s, 10 * s}},
		"long interval":   {time.Hour, true, 0, []time.Duration{0, 2 * s, 6 * s, 14 * s, 30 * s}},
		"slow failure":    {10 * s, true, 10 * s, []time.Duration{0}},
		"regular monitor": {10 * s, false, 0, []time.Duration{0}},
	} {
		n := newTestNode(t)
		n.run("start", ophistory.RCOK)
		monitor := dbOp("monitor")
		monitor.IntervalMS = tt.interval.Milliseconds()
		n.request(monitor)
		if n.end(ophistory.Outcome{}); tt.isEarly {
			n.crash()
		} else {
			n.wait(tt.interval)
		}
		n.end(ophistory.Outcome{RC: ophistory.RCNotRunning})
		var got []time.Duration
		for crashedAt := n.now.Time; len(got) < 10; {
			n.run("stop", ophistory.RCOK)
			for n.request(dbOp("start")); len(n.runs) == 0; {
				n.wait(s)
			}
			got = append(got, n.now.Sub(crashedAt))
			n.wait(tt.runTime)
			n.end(ophistory.Outcome{RC: ophistory.RCInstalled})
			res := n.results[len(n.results)-1]
			if res.IsPremature != (res.RC == ophistory.RCError) || n.saved.Failure.IsPremature != res.IsPremature {
				t.Errorf("%s: result %+v, want a stored generic error if it is premature, and the agent's code otherwise", name, res)
			}
			if !res.IsPremature {
				break
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: starts at %v, want %v", name, got, tt.want)
		}
	}
}

func TestCore_SuccessfulStartEndsEarlyRecovery(t *testing.T) {
	n := newMonitoredNode(t)
	n.crash()
	n.end(ophistory.Outcome{RC: ophistory.RCNotRunning})
	for _, rc := range []int{ophistory.RCOK, ophistory.RCError} {
		n.run("stop", ophistory.RCOK)
		n.run("start", rc)
	}
	if res := n.results[len(n.results)-1]; res.IsPremature {
		t.Errorf("failure of a later start = %+v, want a final one", res)
	}
}
