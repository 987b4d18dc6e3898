package server

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"
)

const isStreaming = "select count(*) = 1 from pg_stat_wal_receiver where status = 'streaming'"

// newFollowingPair returns a pair whose standby needs its password, and has been told to follow while it ran.
func newFollowingPair(t *testing.T, a *Server) serverPair {
	p := newServerPair(t, a, "")
	_, err := editFile(a.inData("pg_hba.conf"), func(old string) string { return "local replication all scram-sha-256\n" + old })
	check(t, err, a.Processes.reload(), p.b.Credentials.SavePassword("secret"), p.b.Upstream.Follow(socketOf(a), "b"))
	ctx, cancel := context.WithCancel(p.ctx)
	var exited sync.WaitGroup
	exited.Go(func() { p.b.Upstream.WatchManualStarts(ctx) })
	t.Cleanup(func() {
		cancel()
		exited.Wait()
	})
	return p
}

func (p serverPair) byHand(s *Server, args ...string) {
	p.t.Helper()
	_, err := run(s.command(p.ctx, "pg_ctl", append(args, "--pgdata="+s.DataDir, "--log="+s.DataDir+".log")...))
	check(p.t, err)
}

// copyStandby stops the standby by hand, and copies its files.
func (p serverPair) copyStandby() *Server {
	p.byHand(p.b, "stop")
	dir := p.b.DataDir + ".test"
	c := New(Options{Layout: Layout{ConfigDir: dir, DataDir: dir, BinDir: p.b.BinDir}, Owner: p.b.Owner, Resource: "copy"})
	c.manualDir = dir + ".run"
	p.t.Cleanup(func() { check(p.t, c.Lifecycle.Stop(context.Background(), 0)) })
	check(p.t, os.CopyFS(dir, os.DirFS(p.b.DataDir)), os.Chmod(dir, 0o700))
	return c
}

func (p serverPair) requireNoUpstream(s *Server) {
	p.t.Helper()
	if upstream := p.sql(s, "show primary_conninfo"); upstream != "" {
		p.t.Errorf("%s would stream from %s", s.DataDir, upstream)
	}
}

// Commits may wait for such a standby.
func TestFollow_AppliesToStandbyStartedByHand(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newFollowingPair(t, a)
		if state, err := p.b.SQL.ReadStandby(p.ctx); err != nil || state.IsStartedByHand {
			t.Errorf("after Start, ReadStandby() = %+v, %v", state, err)
		}
		p.byHand(p.b, "stop")
		p.byHand(p.b, "start")
		p.sql(a, "set synchronous_commit = on; create table public.confirmed ()")
		state, err := p.b.SQL.ReadStandby(p.ctx)
		if err != nil || !state.IsStartedByHand {
			t.Errorf("after pg_ctl start, ReadStandby() = %+v, %v", state, err)
		}
		const receiver = "select pid from pg_stat_wal_receiver"
		before := p.sql(p.b, receiver)
		check(t, p.b.Settings.Reassert(state.Live))
		if p.sql(a, "set synchronous_commit = on; drop table public.confirmed"); p.sql(p.b, receiver) != before {
			t.Error("a monitor has ended the connection")
		}
		if state.Upstream != p.b.Settings.read()[settingUpstream] {
			t.Errorf("each monitor would reload the server, whose upstream is %q", state.Upstream)
		}
		check(t, p.b.Upstream.Detach())
		p.await(p.b, "select count(*) = 0 from pg_stat_wal_receiver")
	})
}

// A copy of the standby has the same postgresql.conf. If it streamed, it would confirm commits in the standby's name.
func TestFollow_DoesNotApplyToCopy(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newFollowingPair(t, a)
		c := p.copyStandby()
		check(t, p.b.Lifecycle.Start(p.ctx, time.Minute), p.b.Upstream.Follow(socketOf(a), "b"))
		p.byHand(c, "start", "--options=-p 5555")
		p.requireNoUpstream(c)

		check(t, p.b.Lifecycle.Stop(p.ctx, time.Minute))
		p.byHand(c, "restart")
		p.requireNoUpstream(c)
	})
}

// The copy starts while the standby is stopped, and while it runs by hand. It also gets the agent's own config_file.
func TestFollow_DoesNotApplyToCopyThatReplacesStandby(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newFollowingPair(t, a)
		c := p.copyStandby()
		p.byHand(c, "start", "--options=-p 5555")
		p.requireNoUpstream(c)

		p.byHand(p.b, "start")
		p.await(p.b, isStreaming)
		p.byHand(c, "restart", "--options=-p 5555 -c config_file="+p.b.rootFile())
		p.requireNoUpstream(c)
	})
}

// 'pg_ctl restart' keeps the agent's command line, but not its file descriptor.
func TestFollow_SurvivesRestartByHandAndReload(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		p := newFollowingPair(t, a)
		p.byHand(p.b, "restart")
		p.await(p.b, isStreaming)
		const receiver = "select pid from pg_stat_wal_receiver"
		before := p.sql(p.b, receiver)
		p.sql(p.b, "alter system set work_mem = '7MB'; select pg_reload_conf()")
		p.await(p.b, "select current_setting('work_mem') = '7MB'")
		if p.sql(a, "set synchronous_commit = on; create table public.confirmed ()"); p.sql(p.b, receiver) != before {
			t.Error("a reload has ended the connection")
		}
	})
}
