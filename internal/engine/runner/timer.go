package runner

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	"golang.org/x/sys/unix"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/unitname"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/timerrun"
)

// This file runs a systemd timer together with its job, which is the service that the timer starts. Pacemaker manages only the timer.
// A drop-in makes the job report to the daemon before it starts and after it has ended.
// docs/reference/timers.md lists the assumptions.

// TimerRuns gives access to the cluster's records of timers.
type TimerRuns interface {
	// IsAvailable reports whether the cluster stores records.
	IsAvailable() bool
	// MayLackRuns reports whether an absent node may have recorded runs that the present nodes do not know.
	MayLackRuns() bool
	// Update replaces the record of a timer by the result of change, if that differs, and returns the new record.
	Update(ctx context.Context, timer string, change func(timerrun.Record) timerrun.Record) (timerrun.Record, error)
}

// TimerCommand is the subcommand of gpcsd that the job of a timer runs.
const TimerCommand = "timer"

const (
	// stampDir is where systemd notes the last run of each persistent timer, as the modification time of a file.
	stampDir = "/var/lib/systemd/timers"
	// jobPollInterval is the time between two checks of a job that a stop waits for.
	jobPollInterval = 100 * time.Millisecond
	// recordTimeout limits the updates of a record that must not make an action fail.
	recordTimeout = 3 * time.Second
)

// timer is a timer unit under the cluster's control.
type timer struct {
	unit
	runs           TimerRuns // nil if the runs are not recorded
	idle           *idleCounter
	node, stampDir string
}

// timerSettings holds the properties of a timer unit.
type timerSettings struct {
	job          string // the unit that the timer starts
	isPersistent bool
	// hasOnlyCalendar is true if all due times are from OnCalendar. The other kinds count from events on one node.
	hasOnlyCalendar bool
	randomDelay     time.Duration
	triggered       time.Time // zero unless the timer has elapsed on this node since its start
}

// isExclusiveTimer reports whether a unit is a timer whose job must run on only one node. A cloned timer is an ordinary unit.
func isExclusiveTimer(u unit, req Request) bool {
	_, isClone := req.params()["CRM_meta_clone"]
	return unitname.IsTimer(u.name) && !isClone
}

func (r *Runner) timerOf(u unit) timer {
	t := timer{unit: u, idle: &r.idle, node: r.opts.Node, stampDir: stampDir}
	if r.opts.TimerRuns != nil && r.opts.TimerRuns.IsAvailable() {
		t.runs = r.opts.TimerRuns
	}
	return t
}

func (u unit) timerSettings(ctx context.Context) (s timerSettings, err error) {
	var p map[string]any
	err = u.manager.call(ctx, func(c systemdConn) (err error) {
		p, err = c.GetUnitTypePropertiesContext(ctx, u.name, "Timer")
		return err
	})
	monotonic, _ := p["TimersMonotonic"].([][]any)
	delay, _ := p["RandomizedDelayUSec"].(uint64)
	s.job, _ = p["Unit"].(string)
	s.isPersistent, s.hasOnlyCalendar, s.randomDelay = p["Persistent"] == true, len(monotonic) == 0, time.Duration(delay)*time.Microsecond
	if sinceBoot, _ := p["LastTriggerUSecMonotonic"].(uint64); sinceBoot > 0 { // a time from the stamp has no monotonic part
		micros, _ := p["LastTriggerUSec"].(uint64)
		s.triggered = time.UnixMicro(int64(micros))
	}
	return s, err
}

// hasService reports whether the timer starts a service. Other units cannot report their runs.
func (s timerSettings) hasService() bool { return strings.HasSuffix(s.job, unitname.Service) }

// run runs an action of the timer. ctx expires after the action's timeout.
func (t timer) run(ctx context.Context, action string, timeout time.Duration) ophistory.Outcome {
	switch action {
	case ophistory.Start:
		return t.start(ctx)
	case ophistory.Stop:
		return t.stop(ctx, timeout)
	case ophistory.Monitor, "status":
		return t.monitorWithJob(ctx)
	}
	return t.unit.run(ctx, action)
}

func (t timer) start(ctx context.Context) ophistory.Outcome {
	// A DC that has taken over can request the start again. The job may be running then.
	if t.runs == nil || t.monitor(ctx).RC == ophistory.RCOK {
		return t.unit.run(ctx, ophistory.Start)
	}
	if out, ok := t.prepareStart(ctx); !ok {
		return out
	}
	if err := t.prepareRuns(ctx); err != nil {
		return failed("failed to prepare the job of systemd unit %s: %v", t.name, err)
	}
	return t.runJob(ctx, ophistory.Start, systemdConn.StartUnitContext)
}

// prepareRuns makes the job report its runs, and makes the timer continue after the last run that the cluster has recorded.
func (t timer) prepareRuns(ctx context.Context) error {
	s, err := t.timerSettings(ctx)
	if err != nil || !s.hasService() {
		return err
	}
	record, err := t.runs.Update(ctx, t.name, func(r timerrun.Record) timerrun.Record {
		if t.runs.MayLackRuns() {
			r = r.WithoutCoverage()
		}
		return r.Resume(time.Now())
	})
	if err != nil {
		return fmt.Errorf("read the record of its runs: %w", err)
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	errs := []error{t.overrides.addDropIn(s.job, t.jobDropIn(), jobDropInText(program, t.name)),
		// With the default accuracy of a minute, two runs can merge into one during a move.
		t.overrides.addDropIn(t.name, timerDropIn, "[Timer]\nAccuracySec=1us\n")}
	if s.hasOnlyCalendar { // with a stamp, systemd would never trigger OnBootSec
		isPersistent := s.isPersistent && !t.hasLoaded(ctx, t.name, catchUpDropIn)
		if !isPersistent {
			errs = append(errs, t.overrides.addDropIn(t.name, catchUpDropIn, "[Timer]\nPersistent=true\n"))
		}
		errs = append(errs, t.writeStamp(record.CatchUpSince(time.Now(), isPersistent, s.randomDelay)))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return t.overrides.exclusively(ctx, func() error { return t.manager.reload(ctx) })
}

// jobDropIn returns the name of the job's drop-in. Several timers can start the same job.
func (t timer) jobDropIn() string { return "zz-gpcs-" + t.name + ".conf" }

// TimerSkipStatus is the exit status of "gpcsd timer begin" for a run that another node has started.
const TimerSkipStatus = 75

// beginScript takes the path of gpcsd and the timer. systemd skips the job after the status 1, and fails it after 255. The job runs
// without a record only if gpcsd is gone, as after a return to Pacemaker.
var beginScript = fmt.Sprintf(`[ -e "$0" ] || exit 0; "$0" %s begin "$1"; case $? in 0) ;; %d) exit 1 ;; *) exit 255 ;; esac`,
	TimerCommand, TimerSkipStatus)

// jobDropInText returns the drop-in with which a job reports to the daemon.
func jobDropInText(program, timer string) string {
	quote := func(word string) string {
		return strings.NewReplacer("%", "%%", "$", "$$").Replace(strconv.Quote(word))
	}
	return fmt.Sprintf("[Service]\nExecCondition=+/bin/sh -c %s %[2]s %[3]s\nExecStopPost=-+%[2]s %[4]s end %[3]s\n",
		quote(beginScript), quote(program), quote(timer), TimerCommand)
}

func (t timer) writeStamp(at time.Time) error {
	name := filepath.Join(t.stampDir, "stamp-"+t.name)
	return errors.Join(os.MkdirAll(t.stampDir, 0o755), os.WriteFile(name, nil, 0o644), os.Chtimes(name, at, at))
}

// hasLoaded reports whether systemd has read one of the cluster's drop-ins for a unit.
func (t timer) hasLoaded(ctx context.Context, unit, dropIn string) bool {
	p, _ := t.manager.properties(ctx, unit) // without a response, the next call fails too
	loaded, _ := p["DropInPaths"].([]string)
	return slices.Contains(loaded, t.overrides.dropInFile(unit, dropIn))
}

// monitorWithJob is like monitor. A timer is not stopped while its job is still running.
func (t timer) monitorWithJob(ctx context.Context) ophistory.Outcome {
	out := t.monitor(ctx)
	s, err := t.timerSettings(ctx)
	if err != nil || !s.hasService() {
		return out
	}
	switch isReporting := t.overrides.hasDropIn(s.job, t.jobDropIn()); {
	case out.RC == ophistory.RCNotRunning && isReporting && t.isRunning(ctx, s.job):
		return failed("systemd unit %s is stopped, but its job %s is still running", t.name, s.job)
	case out.RC == ophistory.RCOK && !isReporting: // someone else has started the timer, so the record misses its runs
		t.updateRecord(ctx, timerrun.Record.WithoutCoverage)
	case out.RC == ophistory.RCOK:
		t.settle(ctx, s)
	}
	return out
}

// settle completes the record of the last run on this node, unless the job is running.
func (t timer) settle(ctx context.Context, s timerSettings) {
	p, err := t.manager.properties(ctx, s.job)
	if err != nil || isJobRunning(p) {
		return
	}
	invocation, _ := p["InvocationID"].([]byte)
	t.updateRecord(ctx, func(r timerrun.Record) timerrun.Record {
		return r.Settle(t.node, s.triggered, hex.EncodeToString(invocation), p["ActiveState"] == "failed", time.Now())
	})
}

// updateRecord changes the record, and only logs a failure.
func (t timer) updateRecord(ctx context.Context, change func(timerrun.Record) timerrun.Record) {
	if t.runs == nil {
		return
	}
	limit := recordTimeout
	if deadline, exists := ctx.Deadline(); exists {
		limit = min(limit, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if _, err := t.runs.Update(ctx, t.name, change); err != nil {
		t.manager.log.Warn("failed to update the record of a timer", "err", err)
	}
}

// isRunning is like isJobRunning, and returns true if the state is unknown.
func (t timer) isRunning(ctx context.Context, job string) bool {
	p, err := t.manager.properties(ctx, job)
	return err != nil || isJobRunning(p)
}

// isJobRunning reports whether the properties of a service show that it has processes, or is about to start.
func isJobRunning(p map[string]any) bool {
	return hasJob(p) || p["ActiveState"] != "inactive" && p["ActiveState"] != "failed" && p["SubState"] != "exited"
}

// stop stops the timer, and gives its job half of the timeout to finish. The job then gets SIGTERM, and SIGKILL after another quarter.
func (t timer) stop(ctx context.Context, timeout time.Duration) ophistory.Outcome {
	began := time.Now()
	s, err := t.timerSettings(ctx)
	if job := unitname.DefaultJob(t.name); s.job == "" && t.overrides.hasDropIn(job, t.jobDropIn()) {
		s.job, err = job, nil // the timer's file has been deleted
	}
	if err != nil || !s.hasService() {
		return t.unit.run(ctx, ophistory.Stop)
	}
	if out := t.unit.run(ctx, ophistory.Stop); out.RC != ophistory.RCOK {
		return out
	}
	defer t.overrides.removeDropInsLater(s.job, t.jobDropIn())
	if t.awaitJob(ctx, s.job, began.Add(timeout/2), func() {}) {
		t.settle(ctx, s)
		return ophistory.Outcome{}
	}
	t.manager.log.Warn("terminating the job of a timer", "unit", s.job)
	failure := fmt.Sprintf("was interrupted, because the timer had to stop, and waits only %s for its job", formatDuration(timeout/2))
	var recording sync.WaitGroup // a cluster that does not respond must not delay the signals
	defer recording.Wait()
	recording.Go(func() {
		t.updateRecord(ctx, func(r timerrun.Record) timerrun.Record { return r.End(r.Invocation, failure, time.Now()) })
	})
	// An error shows as a job that continues.
	_ = t.manager.call(ctx, func(c systemdConn) error {
		_, err := c.StopUnitContext(ctx, s.job, "replace", nil)
		return err
	})
	kill := func() { // it is repeated for the commands that systemd runs afterwards, such as ExecStopPost
		_ = t.manager.call(ctx, func(c systemdConn) error { return c.KillUnitWithTarget(ctx, s.job, systemd.All, int32(unix.SIGKILL)) })
	}
	if t.awaitJob(ctx, s.job, began.Add(timeout*3/4), func() {}) || t.awaitJob(ctx, s.job, began.Add(timeout), kill) {
		return ophistory.Outcome{}
	}
	return failed("the job %s of systemd unit %s has survived SIGKILL", s.job, t.name)
}

// awaitJob calls whileRunning until the job has ended, and reports whether that has happened before the deadline.
func (t timer) awaitJob(ctx context.Context, job string, deadline time.Time, whileRunning func()) bool {
	if t.idle.onChange != nil && t.isRunning(ctx, job) { // the wait must not hold up the node's other actions
		t.idle.add(1)
		defer t.idle.add(-1)
	}
	for t.isRunning(ctx, job) {
		if whileRunning(); !time.Now().Before(deadline) || !ctxtime.Sleep(ctx, jobPollInterval) {
			return false
		}
	}
	return true
}

// TimerTrigger returns the time at which a timer has last elapsed on this node since its start, or the zero time.
func (r *Runner) TimerTrigger(ctx context.Context, name string) (time.Time, error) {
	if err := r.checkSystemd(); err != nil {
		return time.Time{}, err
	}
	m := &manager{connect: connectSystemd, log: r.log}
	defer m.close()
	s, err := unit{manager: m, name: name}.timerSettings(ctx)
	return s.triggered, err
}
