package runner

import (
	"context"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/timerrun"
)

// fakeTimer is a systemd with the timer a.timer and its job a.service, and a cluster with their record.
type fakeTimer struct {
	fakeSystemd
	timer          map[string]any // the properties of the type
	isTimerActive  bool
	jobEndsAt      time.Time
	ignoresSIGTERM bool

	mu          sync.Mutex // guards record
	record      timerrun.Record
	mayLackRuns bool
}

func (f *fakeTimer) IsAvailable() bool { return true }
func (f *fakeTimer) MayLackRuns() bool { return f.mayLackRuns }
func (f *fakeTimer) Update(_ context.Context, _ string, change func(timerrun.Record) timerrun.Record) (timerrun.Record, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.record = change(f.record)
	return f.record, nil
}

func (f *fakeTimer) StartUnitContext(_ context.Context, _, _ string, done chan<- string) (int, error) {
	f.isTimerActive = true
	done <- "done"
	return 1, nil
}

func (f *fakeTimer) StopUnitContext(_ context.Context, name, _ string, done chan<- string) (int, error) {
	if name == "a.timer" {
		f.isTimerActive = false
		done <- "done"
	} else if !f.ignoresSIGTERM {
		f.jobEndsAt = time.Now()
	}
	return 1, nil
}

func (f *fakeTimer) KillUnitWithTarget(context.Context, string, systemd.Who, int32) error {
	f.jobEndsAt = time.Now()
	return nil
}

func (f *fakeTimer) GetUnitPropertiesContext(_ context.Context, name string) (map[string]any, error) {
	switch {
	case name == "a.timer" && f.isTimerActive:
		return map[string]any{"ActiveState": "active"}, nil
	case name == "a.service" && time.Now().Before(f.jobEndsAt):
		return map[string]any{"ActiveState": "activating"}, nil
	}
	return map[string]any{"ActiveState": "inactive"}, nil
}

func (f *fakeTimer) GetUnitTypePropertiesContext(context.Context, string, string) (map[string]any, error) {
	f.timer["Unit"] = "a.service"
	return f.timer, nil
}

func (f *fakeTimer) ReloadContext(context.Context) error { return nil }

func (f *fakeTimer) open(t *testing.T) timer {
	connect, log := func(context.Context) (systemdConn, error) { return f, nil }, slog.New(slog.DiscardHandler)
	u := unit{manager: &manager{connect: connect, log: log}, name: "a.timer", overrides: newOverrides(t.TempDir(), connect, log), jobCheck: time.Second}
	t.Cleanup(u.overrides.close)
	return timer{unit: u, runs: f, idle: &idleCounter{}, node: "n2", stampDir: t.TempDir()}
}

func TestTimer_StartContinuesFromTheRecord(t *testing.T) {
	const day, noStamp = 24 * time.Hour, -1
	for name, tc := range map[string]struct {
		properties  map[string]any
		mayLackRuns bool
		wantAge     time.Duration
	}{
		"persistent":            {map[string]any{"Persistent": true}, false, day},
		"not persistent":        {map[string]any{}, false, timerrun.CatchUpWindow},
		"peer has been unheard": {map[string]any{"Persistent": true}, true, 0},
		"relative times":        {map[string]any{"TimersMonotonic": [][]any{{"OnBootUSec"}}}, false, noStamp},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := &fakeTimer{timer: tc.properties, mayLackRuns: tc.mayLackRuns, record: timerrun.Record{CoveredUS: time.Now().Add(-day).UnixMicro()}}
			timer := f.open(t)
			out, age := timer.run(t.Context(), ophistory.Start, time.Minute), time.Duration(noStamp)
			if info, err := os.Stat(timer.stampDir + "/stamp-a.timer"); err == nil {
				age = time.Since(info.ModTime())
			}
			if out.RC != ophistory.RCOK || age != tc.wantAge || !timer.overrides.hasDropIn("a.service", timer.jobDropIn()) {
				t.Errorf("%s: start = %+v with a stamp of age %v, want %v and the job's drop-in", name, out, age, tc.wantAge)
			}
		})
	}
}

func TestTimer_StopEndsTheJobInTime(t *testing.T) {
	for _, tc := range []struct {
		remaining, want time.Duration
		ignoresSIGTERM  bool
	}{{0, 0, false}, {30 * time.Second, 30 * time.Second, false}, {time.Hour, 50 * time.Second, false}, {time.Hour, 75 * time.Second, true}} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			f := &fakeTimer{timer: map[string]any{}, isTimerActive: true, jobEndsAt: began.Add(tc.remaining), ignoresSIGTERM: tc.ignoresSIGTERM,
				record: timerrun.Record{Invocation: "x"}}
			out := f.open(t).run(t.Context(), ophistory.Stop, 100*time.Second)
			if took := time.Since(began).Round(time.Second); out.RC != ophistory.RCOK || took != tc.want || time.Now().Before(f.jobEndsAt) {
				t.Errorf("%+v: stop = %+v after %v, want a success and no job", tc, out, took)
			}
			if isReported := strings.Contains(f.record.Failure, "interrupted"); isReported != (tc.want < tc.remaining) {
				t.Errorf("%+v: recorded failure = %q", tc, f.record.Failure)
			}
		})
	}
}

func TestTimer_MonitorKeepsTheRecordTrue(t *testing.T) {
	const triggeredUS = 7_000_000
	f := &fakeTimer{timer: map[string]any{"LastTriggerUSec": uint64(triggeredUS), "LastTriggerUSecMonotonic": uint64(1)}, isTimerActive: true,
		record: timerrun.Record{CoveredUS: 1}}
	timer := f.open(t)
	var got []int64
	monitor := func() {
		out := timer.run(t.Context(), ophistory.Monitor, time.Minute)
		got = append(got, int64(out.RC), f.record.CoveredUS)
	}
	monitor() // someone else has started the timer
	if err := timer.overrides.addDropIn("a.service", timer.jobDropIn(), ""); err != nil {
		t.Fatal(err)
	}
	monitor() // the record has been discarded
	f.isTimerActive, f.jobEndsAt = false, time.Now().Add(time.Hour)
	monitor() // only the job runs
	if want := []int64{ophistory.RCOK, 0, ophistory.RCOK, triggeredUS, ophistory.RCError, triggeredUS}; !slices.Equal(got, want) {
		t.Errorf("exit statuses and coverage = %v, want %v", got, want)
	}
}

func TestBeginScript_JobRunsOnlyWithARecord(t *testing.T) {
	for gpcsd, want := range map[string]int{"exit 0": 0, "exit 75": 1, "exit 1": 255, "exit 2": 255, "kill -9 $$": 255, "": 0} {
		program := t.TempDir() + "/gpcsd" // it is not installed if its script is empty
		if gpcsd != "" {
			if err := os.WriteFile(program, []byte("#!/bin/sh\n"+gpcsd), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		sh := exec.Command("/bin/sh", "-c", beginScript, program, "a.timer")
		if err := sh.Run(); sh.ProcessState.ExitCode() != want {
			t.Errorf("with %q as gpcsd, the script ends with %v, want the status %d", gpcsd, err, want)
		}
	}
}
