package server

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

// The consumer is frozen, and its connection is full. The shutdown would wait for it forever.
func TestStop_LeavesConsumers(t *testing.T) { checkFrozenConsumers(t, (*Lifecycle).LeaveConsumers) }

func TestStop_EndsStalledConsumers(t *testing.T) { checkFrozenConsumers(t, func(*Lifecycle) {}) }

func checkFrozenConsumers(t *testing.T, prepare func(*Lifecycle)) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newServerPair(t, a, "wal_sender_timeout = 0\nwal_level = logical\n")
		check(t, os.Mkdir(a.Owner.Home+"/wal", 0o700))
		p.sql(a, "select pg_create_logical_replication_slot('feed', 'test_decoding')")
		for program, args := range map[string][]string{
			"pg_receivewal": {"--directory=" + a.Owner.Home + "/wal"}, "pg_recvlogical": {"--start", "--slot=feed", "--file=/dev/null"},
		} {
			consumer := a.command(p.ctx, program, append(args, "--no-loop", "--dbname="+a.Sessions.localConninfo())...)
			check(t, AsRoot(consumer.Start))
			t.Cleanup(func() { _, _ = consumer.Process.Kill(), consumer.Wait() })
			p.await(a, "select count(*) = 1 from pg_stat_replication where state = 'streaming' and application_name = "+literal(program))
			check(t, consumer.Process.Signal(syscall.SIGSTOP))
		}
		p.sql(a, "create table public.t as select repeat('x', 500) from generate_series(1, 20000)")
		prepare(a.Lifecycle)
		check(t, a.Lifecycle.Stop(p.ctx, time.Hour))
		control, err := a.Data.ReadControl(p.ctx)
		if check(t, err); !control.IsShutDown() {
			t.Fatalf("the server is %q, want a clean shutdown", control.state())
		}
		p.await(p.b, "select pg_last_wal_replay_lsn() > '"+control.Checkpoint().String()+"'")
	})
}

// The archive command hangs. It must outlast the server, but not its own limit.
func TestStop_LeavesArchiveCommandRunning(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		dir := a.Owner.Home
		p := newServerPair(t, a, fmt.Sprintf("archive_mode = on\narchive_command = 'cd %s && test ! -e slow || "+
			"{ cd data; echo $$ >../pid; sleep 1000; }'\n", dir))
		check(t, a.Archive.ApplyPlan(p.ctx, postgresql.ArchivePlan{Backlog: p.archiveOf(socketOf(a)).Backlog()}), os.WriteFile(dir+"/slow", nil, 0o600))
		file := p.sql(a, "select pg_current_xact_id() \\g /dev/null\nselect pg_walfile_name(pg_switch_wal())")
		var pid int
		check(t, Poll(p.ctx, func() (bool, error) {
			text, _ := os.ReadFile(dir + "/pid")
			pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
			return pid != 0, nil
		}))
		a.Lifecycle.LeaveBacklog()
		check(t, a.Lifecycle.Stop(p.ctx, time.Hour))
		control, err := a.Data.ReadControl(p.ctx)
		isAlive := func() bool { return a.Processes.isWorkingDirOf(fmt.Sprint("/proc/", pid)) }
		if check(t, err); !control.IsShutDown() || !isAlive() {
			t.Fatalf("the server is %q, and its command is alive: %t; want a clean shutdown and a running command", control.state(), isAlive())
		}
		check(t, a.Data.MarkStandby(), a.Archive.Close(p.ctx), a.Lifecycle.Start(p.ctx, time.Minute), a.Settings.Reassert(Live{}))
		if backlog := a.Archive.List().Stored; backlog.IsArchived(file) || !isAlive() {
			t.Errorf("after the start, the backlog is %+v, want %s pending and its command running", backlog, file)
		}
		check(t, os.Chtimes(a.Settings.archiver.file(), time.Time{}, time.Now().Add(-archiveCommandTime)), a.Settings.Reassert(Live{}))
		check(t, Poll(p.ctx, func() (bool, error) { return !isAlive(), nil }))
	})
}
