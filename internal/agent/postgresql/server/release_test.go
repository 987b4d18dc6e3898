package server

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestRelease_GivesWritableServer(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx := t.Context()
		check(t, s.Lifecycle.Start(ctx, time.Minute))
		_, err := s.Sessions.query(ctx, "select pg_create_physical_replication_slot(name, true) from unnest('{gpcs_b,backup}'::text[]) name")
		check(t, err, s.Lifecycle.Stop(ctx, time.Minute), s.Data.MarkStandby(), s.Access.AllowReplication(ctx, Live{}, []netip.Addr{netip.IPv6Loopback()}))
		_, err = editFile(s.configFile(), func(old string) string { return "synchronous_standby_names = 'former'\n" + old })
		giveToOwner := func() {
			files, _ := filepath.Glob(s.inData("*.conf"))
			for _, file := range files {
				check(t, os.Chown(file, int(s.Owner.credential.Uid), -1))
			}
		}
		check(t, err, os.Chmod(s.configFile(), 0o644), os.Chmod(s.inData("postgresql.auto.conf"), 0o644)) // the test has not called Assume
		notes, err := s.Service.Release(ctx)
		if check(t, err); len(notes) != 1 || !strings.Contains(notes[0], settingStandbys) {
			t.Errorf("Release() = %q, want a note about %s", notes, settingStandbys)
		}
		giveToOwner()
		_, err = run(s.command(ctx, "pg_ctl", "start", "-D", s.DataDir, "-l", filepath.Join(s.Owner.Home, "log")))
		check(t, err)
		got, err := s.Sessions.query(ctx, "create table public.t (); select concat_ws(' ', current_setting('synchronous_standby_names') = '', "+
			"(select string_agg(slot_name, ',') from pg_replication_slots), (select count(*) from pg_hba_file_rules where '"+Role+"' = any (user_name)))")
		if want := "t backup 0"; got != want {
			t.Errorf("whether no commit waits, the slots, and the agent's rules are %q (%v), want %q", got, err, want)
		}
	})
}
