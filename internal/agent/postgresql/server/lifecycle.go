package server

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/agent/postgresql"
)

// Lifecycle configures, starts, promotes and stops the server.
type Lifecycle struct {
	*installation
	log       *Log
	processes *Processes
	data      *Data
	config    *Config
	sessions  *Sessions
	archiver  *archiver
	guard     *upstreamGuard
	settings  *Settings
	archive   *Archive
	timelines *Timelines
	prepared  *PreparedLimit

	leavesBacklog   bool // see LeaveBacklog
	leavesConsumers bool // see LeaveConsumers
}

// Start starts the server. It waits until the server accepts connections, or limit has passed. A recovery that takes
// longer is not an error. settings have the form NAME=VALUE.
func (l *Lifecycle) Start(ctx context.Context, limit time.Duration, settings ...string) error {
	if err := l.timelines.release(); err != nil {
		return err
	}
	return l.startAsItIs(ctx, limit, settings...)
}

// startAsItIs is like Start, but keeps the placeholders of Timelines.Skip.
func (l *Lifecycle) startAsItIs(ctx context.Context, limit time.Duration, settings ...string) error {
	log, err := l.log.Open()
	if err != nil {
		return err
	}
	defer log.Close()
	_, _ = log.WriteString(startMark) // a full log must not prevent the start
	cmd := l.command(context.WithoutCancel(ctx), "postgres", "-D", l.DataDir, "-c", "config_file="+l.rootFile())
	for _, setting := range append(l.prepared.startSettings(ctx), settings...) {
		cmd.Args = append(cmd.Args, "-c", setting)
	}
	cmd.Env = slices.DeleteFunc(cmd.Env, func(pair string) bool { return pair == untranslated })
	inherited := l.processSettings()
	cmd.Env = append(cmd.Env, inherited.environment...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Setsid = log, log, true
	dir, err := os.Open(l.Dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	cmd.ExtraFiles = []*os.File{dir} // dirDescriptor
	if err := AsRoot(cmd.Start); err != nil {
		return err
	}
	if err := inherited.applyOOMScore(cmd.Process.Pid); err != nil { // a container may forbid it
		fmt.Fprintf(log, "gpcs: cannot set the OOM score of PostgreSQL: %v\n", err)
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	began := time.Now()
	return Poll(ctx, func() (bool, error) {
		if len(exited) > 0 {
			return false, fmt.Errorf("PostgreSQL did not start: %s", l.log.exitCause())
		}
		f := l.processes.readPIDFile()
		isCurrent := f.pid == cmd.Process.Pid // the file may be left from a crash
		isSlow := f.status != "" && time.Since(began) > limit
		return isCurrent && (f.status == "ready" || isSlow), nil
	})
}

// Stop stops the server and all its processes. It tries a clean shutdown until limit has passed.
func (l *Lifecycle) Stop(ctx context.Context, limit time.Duration) error {
	const abortTime = 7 * time.Second // after SIGQUIT, the server waits 5 s before it kills its children
	isGone := func() (bool, error) { return !l.processes.Exist(), nil }
	l.guard.withdrawManualUpstream()
	if pid := l.processes.postmaster(); pid != 0 {
		if l.processes.isStopping() { // an earlier shutdown has not ended, and this one may not either
			limit = min(limit, stuckShutdownTime)
		}
		_ = syscall.Kill(pid, syscall.SIGINT) // isGone shows the result of each signal
		if !l.awaitShutdown(ctx, limit) && l.processes.postmaster() == pid {
			_ = syscall.Kill(pid, syscall.SIGQUIT)
			_, _ = PollFor(ctx, abortTime, isGone)
		}
	}
	err := Poll(ctx, func() (bool, error) {
		left := l.processes.list()
		for _, p := range left {
			_ = syscall.Kill(p.pid, syscall.SIGKILL)
		}
		return len(left) == 0, nil
	})
	if err != nil {
		return fmt.Errorf("processes of PostgreSQL in %s are still running after SIGKILL", l.DataDir)
	}
	return nil
}

// Promote ends the recovery, and waits until the server accepts writes.
func (l *Lifecycle) Promote(ctx context.Context) error {
	if _, err := run(l.command(ctx, "pg_ctl", "promote", "--no-wait", "--pgdata="+l.DataDir)); err != nil {
		return err
	}
	return Poll(ctx, func() (bool, error) {
		if err := l.processes.CheckAlive(); err != nil || l.data.IsStandby() {
			return false, err
		}
		answer, _ := l.sessions.query(ctx, "select pg_is_in_recovery()") // fails until the server accepts connections
		return answer == "f", nil
	})
}

// Configure writes the settings for the next start of the stopped server. A standby starts without an upstream.
// Configure returns the settings for the command line, which ALTER SYSTEM cannot override.
func (l *Lifecycle) Configure(ctx context.Context, p postgresql.Params,
	control Control) (enforced []string, err error) {
	values := retention(p.MaxWALKeep)
	maps.Copy(values, map[string]string{settingRetry: retryDetached, settingUpstream: "", settingSlot: "",
		settingStandbys: placeholderStandby})
	limits := control.sharedLimits()
	if !l.data.IsStandby() {
		values[settingStandbys], limits = l.settings.read()[settingStandbys], map[string]uint64{}
	}
	limits["max_wal_senders"], limits["max_replication_slots"] = max(limits["max_wal_senders"], 10), 10
	if err := l.settings.write(values); err != nil {
		return nil, err
	}
	if err := l.config.CheckStart(ctx); err != nil {
		return nil, err
	}
	if err := l.archive.keepUnarchivedAtStart(ctx, p); err != nil {
		return nil, err
	}
	configured, err := l.config.startSettings(ctx)
	if err != nil {
		return nil, err
	}
	enforced = append([]string{"hot_standby=on", "wal_log_hints=on"}, recoverySettings...)
	if configured["wal_level"] == "minimal" {
		enforced = append(enforced, "wal_level=replica")
	}
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		if value, _ := strconv.ParseUint(configured[name], 10, 64); value < limits[name] {
			enforced = append(enforced, fmt.Sprint(name, "=", limits[name]))
		}
	}
	if strings.Contains(configured["unix_socket_directories"], socketDir) {
		err = l.makeSocketDir()
	}
	if err == nil && configured["listen_addresses"] == "localhost" {
		err = l.settings.change(map[string]string{"listen_addresses": "*"})
	}
	return enforced, err
}
