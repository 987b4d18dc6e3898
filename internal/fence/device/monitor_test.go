package device

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/fence"
	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/wait"
)

var usualTest = fence.TestRequest{TimeoutMS: 60_000, WindowMS: 60_000}

// recordResults collects the results that r passes to Tested.
func recordResults(r *Runner) func() []error {
	var mu sync.Mutex
	var results []error
	r.Tested = func(_ fence.Device, err error) {
		mu.Lock()
		defer mu.Unlock()
		results = append(results, err)
	}
	return func() []error {
		mu.Lock()
		defer mu.Unlock()
		return results
	}
}

// hangFirstAction makes the fake agent's first action hang, runs use in the background, and waits for that action.
func hangFirstAction(t *testing.T, dir string, use func()) (join func()) {
	touch(t, dir, "hang")
	var wg sync.WaitGroup
	wg.Go(use)
	wait.Until(t, "the agent to hang", func() bool { _, err := os.Stat(filepath.Join(dir, "hang")); return err != nil })
	return wg.Wait
}

func powerQuery(o Job) Job {
	o.Action = fence.Status
	return o
}

func TestRunner_TestYields(t *testing.T) {
	for name, use := range map[string]func(*Runner, Job) bool{
		"monitor":     func(r *Runner, o Job) bool { return r.Monitor(t.Context(), o.Device, 20*time.Second, 0) == nil },
		"query":       func(r *Runner, o Job) bool { return r.Query(t.Context(), o.Device, 20*time.Second) == nil },
		"power query": func(r *Runner, o Job) bool { return r.Fence(t.Context(), powerQuery(o)).OK },
		"fencing":     func(r *Runner, o Job) bool { return r.Fence(t.Context(), o).OK },
	} {
		for _, limit := range []string{"1", "-1"} {
			t.Run(name+limit, func(t *testing.T) {
				t.Parallel()
				r, dir := newFakeRunner(t)
				o, results := job(map[string]string{"pcmk_action_limit": limit}), recordResults(r)
				join := hangFirstAction(t, dir, func() { r.Test(t.Context(), o.Device, usualTest) })
				if !use(r, o) {
					t.Error("failed while a test was running")
				}
				if running, _ := os.ReadDir(r.agentDir()); len(running) > 0 {
					t.Error("the test's agent is still running")
				}
				if join(); errors.Join(results()...) != nil {
					t.Errorf("results = %v, want none for the canceled test", results())
				}
			})
		}
	}
}

func TestRunner_CanceledTestMayLogOut(t *testing.T) {
	r, dir := newFakeRunner(t)
	results := recordResults(r)
	touch(t, dir, "hold")
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { r.Test(ctx, job(nil).Device, usualTest) })
	wait.Until(t, "the agent to start", func() bool { return agentActions(t, dir) != "" })
	cancel()
	remove(t, dir, "hold")
	if wg.Wait(); len(results()) != 1 || results()[0] != nil {
		t.Errorf("results = %v, want the success of an agent that was not killed", results())
	}
}

func TestRunner_PowerQueryYieldsToFencing(t *testing.T) {
	r, dir := newFakeRunner(t)
	query := powerQuery(job(nil))
	query.TimeoutMS = time.Hour.Milliseconds()
	join := hangFirstAction(t, dir, func() { r.Fence(t.Context(), query) })
	r.Test(t.Context(), query.Device, usualTest)
	if reply := r.Fence(t.Context(), job(nil)); !reply.OK {
		t.Errorf("Fence() during a power query = %+v, want success", reply)
	}
	if join(); agentActions(t, dir) != "status off status" {
		t.Errorf("agent actions = %q, want the query and the fencing, and no test of the busy device", agentActions(t, dir))
	}
}

// The agents for clouds fail while a machine is stopping.
func TestRunner_FailedPowerQueryIsRepeated(t *testing.T) {
	r, dir := newFakeRunner(t)
	touch(t, dir, "flaky")
	if first, second := r.Fence(t.Context(), powerQuery(job(nil))), r.Fence(t.Context(), powerQuery(job(nil))); first.OK || !second.OK {
		t.Errorf("replies = %+v and %+v, want a failure and then a success", first, second)
	}
}

func TestRunner_ReadingYieldsToMonitor(t *testing.T) {
	r, dir := newFakeRunner(t)
	reading := powerQuery(job(nil))
	reading.TimeoutMS, reading.IsReading = time.Hour.Milliseconds(), true
	var reply fence.Reply
	join := hangFirstAction(t, dir, func() { reply = r.Fence(t.Context(), reading) })
	if err := r.Monitor(t.Context(), reading.Device, time.Minute, 0); err != nil {
		t.Errorf("Monitor() during a reading = %v, want success", err)
	}
	if join(); !reply.Yielded {
		t.Errorf("reply to the reading = %+v, want Yielded", reply)
	}
}

func TestRunner_TestEndsWithItsWindow(t *testing.T) {
	for _, c := range []struct {
		req         fence.TestRequest
		wantResults int
	}{{fence.TestRequest{TimeoutMS: 3_600_000, WindowMS: 100}, 0}, {fence.TestRequest{TimeoutMS: 100, WindowMS: 3_600_000}, 1}} {
		r, dir := newFakeRunner(t)
		results := recordResults(r)
		touch(t, dir, "hang")
		if r.Test(t.Context(), job(nil).Device, c.req); len(results()) != c.wantResults {
			t.Errorf("Test(%+v) of a hanging agent reported %v, want %d failures", c.req, results(), c.wantResults)
		}
	}
}

func TestRunner_RefusedLoginStopsOptionalUses(t *testing.T) {
	b, r := startBMC(t), newBareRunner(t)
	o, results := b.job("password=lrm://"), recordResults(r)
	setPassword := func(password string) {
		filetest.Write(t, r.root.Join("/var/lib/pacemaker/lrm/secrets/d/password"), password, 0o600)
	}
	first := usualTest
	first.First = true
	optional := func() {
		r.Test(t.Context(), o.Device, usualTest)
		r.Fence(t.Context(), powerQuery(o))
	}
	setPassword("guess")
	for _, step := range []struct {
		name       string
		run        func()
		wantLogins int
	}{
		{"first refusal", optional, 1},
		{"afterwards", optional, 0},
		{"fencing", func() { r.Fence(t.Context(), o) }, 1},
		{"the device was restarted", func() { r.Test(t.Context(), o.Device, first); optional() }, 1},
		{"the password was corrected", func() { setPassword("secret"); optional() }, 2},
	} {
		before := b.logins()
		if step.run(); b.logins()-before != step.wantLogins {
			t.Errorf("%s: got %d logins, want %d", step.name, b.logins()-before, step.wantLogins)
		}
	}
	if got := results(); len(got) != 3 || !strings.Contains(got[0].Error(), "login refused") || got[2] != nil {
		t.Errorf("results = %v, want two refusals and a success", got)
	}
}

// A client does not wait for the response to an aborted login. That response must not reach the next login.
func TestRunner_IgnoresLateResponseToRefusedLogin(t *testing.T) {
	b, r := startBMC(t), newBareRunner(t)
	b.socket.delayNext.Store(true)
	r.Test(t.Context(), b.job("password=guess").Device, usualTest)
	wait.Until(t, "the BMC to abort the login", func() bool { return b.socket.delayed.Load() != nil })
	if err := r.Query(t.Context(), b.job().Device, time.Minute); err != nil || b.logins() != 2 {
		t.Errorf("Query() = %v after %d logins in total, want a success after 2", err, b.logins())
	}
}

// An installed agent's failure may be a refused login.
func TestRunner_FailingAgentIsTestedLessAndLess(t *testing.T) {
	r, dir := newFakeRunner(t)
	d := job(nil).Device
	touch(t, dir, "broken")
	var minutes []int // at which the agent ran
	for minute := range 3 * 24 * 60 {
		before := r.backoffs[loginKey{device: d.ID}].failures
		r.Test(t.Context(), d, usualTest)
		b := r.backoffs[loginKey{device: d.ID}]
		if b.failures != before {
			minutes = append(minutes, minute)
		}
		b.last = b.last.Add(-time.Minute)
		r.backoffs[loginKey{device: d.ID}] = b
	}
	if calls := strings.Fields(agentActions(t, dir)); len(calls) != 5 || minutes[1] != 1 || minutes[4] != 1+4+16+64 {
		t.Errorf("the agent ran %d times, at the minutes %v; want 0, 1, 5, 21 and 85", len(calls), minutes)
	}
	remove(t, dir, "broken")
	if err := r.Query(t.Context(), d, time.Minute); err != nil || !r.Fence(t.Context(), powerQuery(job(nil))).OK {
		t.Errorf("Query() = %v, want a success that ends the back-off", err)
	}
}

// The fencer matches a result with the parameters in the CIB, and may request a test as soon as Monitored is called.
func TestMonitor_ReportsConfiguredDeviceAfterLogout(t *testing.T) {
	b, r := startBMC(t), newBareRunner(t)
	d := b.job("password=lrm://").Device
	filetest.Write(t, r.root.Join("/var/lib/pacemaker/lrm/secrets/d/password"), "secret", 0o600)
	config, sessions := "", -1
	r.Tested = func(tested fence.Device, _ error) { config = fence.ConfigOf(tested) }
	r.Monitored = func(string, fence.MonitorRun) { sessions = b.Sessions.Count() }
	if err := r.Monitor(t.Context(), d, time.Minute, time.Minute); err != nil || config != fence.ConfigOf(d) || sessions != 0 {
		t.Errorf("Monitor() = %v for configuration %q with %d sessions, want success for %q with none", err, config, sessions, fence.ConfigOf(d))
	}
}
