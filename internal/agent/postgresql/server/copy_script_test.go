package server

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// The backup is from timeline 1. The primary is on timeline 3, and the archive also has the timelines 2 and 4 of test restores.
func TestCopyByScript_FollowsOnlyThePrimary(t *testing.T) {
	forEachVersion(t, func(t *testing.T, a *Server) {
		home := a.Owner.Home
		p := newServerPair(t, a, fmt.Sprintf("archive_mode = on\narchive_command = 'cp %%p %s/%%f'\n", home))
		p.sql(a, "create table public.t as select 1 n")
		_, err := run(a.command(p.ctx, "pg_basebackup", "--checkpoint=fast", "--wal-method=none", "--pgdata="+home+"/backup", "--dbname="+a.Sessions.localConninfo()))
		check(t, err, a.Lifecycle.Stop(p.ctx, time.Minute), p.b.Timelines.Skip(1, 3), p.b.Lifecycle.Promote(p.ctx), p.b.SQL.PrepareForStandbys(p.ctx, "secret", nil))
		p.sql(p.b, "insert into public.t values (2); select pg_switch_wal(); insert into public.t values (3)")
		writeFiles(t, home, map[string]string{wal.HistoryFile(2): "1\t1/0\ttest\n", wal.HistoryFile(4): "1\t1/0\ttest\n"})
		_, err = editFile(a.configFile(), func(old string) string { return old + "restore_command = 'cp " + home + "/%f %p'\n" })
		check(t, err, os.Mkdir(home+"/wal", 0o700), a.Stash.Save(p.ctx, Keep{Configuration: true}))
		_, err = a.Mover.MoveAside("")
		up, registerErr := a.Peers.Register(p.ctx, socketOf(p.b), "a")
		check(t, err, registerErr)

		restore := func(script string) error {
			check(t, os.WriteFile(a.Copier.Script(), []byte(script), 0o600))
			return a.Copier.CopyByScript(p.ctx, socketOf(p.b), up, home+"/wal")
		}
		for script, want := range map[string]string{`touch "$PGDATA/part"; false; true`: "exit status 1", "true": "no database",
			`initdb --no-sync "$PGDATA"`: "another database"} {
			if err := restore(script); err == nil || !strings.Contains(err.Error(), want) || len(listDir(a.DataDir)) > 0 {
				t.Errorf("with %q, CopyByScript() = %v and leaves %v, want %q and an empty directory", script, err, listDir(a.DataDir), want)
			}
		}
		check(t, restore(`test "$(id -ru)" != 0; cp -a ~/backup/. "$PGDATA"; cp ~/*.history "$PGDATA/pg_wal"`))
		settings, err := a.Copier.CatchUpSettings(p.ctx, 3)
		check(t, err, a.Upstream.FetchFrom(socketOf(p.b)), a.Lifecycle.Start(p.ctx, time.Minute, append(recoverySettings, settings...)...))
		p.await(a, "select count(*) = 3 from public.t")
		check(t, a.Lifecycle.Stop(p.ctx, time.Minute), a.Lifecycle.Start(p.ctx, time.Minute, recoverySettings...))
		skipped, _ := os.ReadFile(home + "/wal/" + wal.HistoryFile(2))
		if got := p.timelineOf(a); got != 3 || string(skipped) != placeholderHistory || exists(a.inData("pg_wal", wal.HistoryFile(4))) {
			t.Errorf("the standby is on timeline %d with the files %v, want 3 and no foreign history", got, listDir(a.inData("pg_wal")))
		}
	})
}
