package server

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"gpcs/internal/agent/postgresql"
)

// appendLine adds a line to a file, and returns a function that removes it again.
func appendLine(t *testing.T, name, line string) (undo func()) {
	old, err := os.ReadFile(name)
	check(t, err)
	check(t, os.WriteFile(name, []byte(string(old)+line+"\n"), 0o600))
	return func() { check(t, os.WriteFile(name, old, 0o600)) }
}

func TestLocator_AsksPostgreSQL(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		dir := s.Owner.Home
		check(t, os.WriteFile(dir+"/postgresql.conf", []byte("data_directory = '/old'\ninclude 'more.conf'\n"), 0o644))
		check(t, os.WriteFile(dir+"/more.conf", []byte("data_directory '"+s.DataDir+"'\n"), 0o644))
		locator := Locator{Owner: s.Owner, PGData: dir, BinDir: s.BinDir}
		if l, err := locator.Find(t.Context()); err != nil || l.DataDir != s.DataDir {
			t.Errorf("layout %+v, error %v; want the data in %s", l, err, s.DataDir)
		}
		appendLine(t, dir+"/more.conf", "wrk_mem = 1")
		if l, err := locator.Find(t.Context()); l.DataDir != "" || err == nil || !strings.Contains(err.Error(), "wrk_mem") {
			t.Errorf("layout %+v, error %v; want no guess", l, err)
		}
	})
}

func TestInspect_NamesErrorsInFiles(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		appendLine(t, s.configFile(), "max_slot_wal_keep_size = 200GB")
		check(t, s.Lifecycle.Start(t.Context(), time.Minute))
		if got, err := s.Sessions.query(t.Context(), "show max_slot_wal_keep_size; show wal_keep_size"); got != "200GB\n1GB" {
			t.Errorf("the limits are %q, with the error %v", got, err)
		}
		expect := func(change, want string, hasClientRule bool) {
			state, err := s.SQL.ReadPrimary(t.Context())
			check(t, err)
			in := s.Access.Inspect(t.Context(), state.Live)
			if !strings.Contains(in.FileError, want) || want == "" && in.FileError != "" || in.HasClientRule != hasClientRule {
				t.Errorf("%s: inspection %+v, want the error %q", change, in, want)
			}
		}
		for _, tt := range []struct {
			file, line, want string
			hasClientRule    bool
		}{
			{"postgresql.conf", "work_mem = 64mb", "work_mem", false},
			{"postgresql.conf", "wrk_mem = 64MB", "ignores all changes", false},
			{"postgresql.conf", "shared_buffers = 9MB", "", false},
			{"postgresql.conf", "recovery_target_name = 'a'\nrecovery_target_xid = '9'", "", false},
			{"pg_hba.conf", "host all all samenet scram-sha-256", "", true},
			{"pg_hba.conf", "host replication,postgres " + Role + " 192.0.2.1/32 scram-sha-256", "", false},
			{"pg_hba.conf", "host all all samenet scram", "pg_hba.conf", false},
		} {
			undo := appendLine(t, s.inData(tt.file), tt.line)
			expect(tt.line, tt.want, tt.hasClientRule)
			undo()
		}
		appendLine(t, s.configFile(), "default_transaction_read_only = True")
		if state, err := s.SQL.ReadPrimary(t.Context()); !s.Access.Inspect(t.Context(), state.Live).IsReadOnly {
			t.Errorf("the server does not count as read-only, with the error %v", err)
		}
		check(t, os.Remove(s.inData("pg_hba.conf")))
		expect("no pg_hba.conf", "cannot read", false)
	})
}

func TestCheckRestart_RefusesMoreBuffersThanMemory(t *testing.T) {
	if policy, _ := os.ReadFile("/proc/sys/vm/overcommit_memory"); string(policy) == "1\n" {
		t.Skip("this kernel grants any amount of memory")
	}
	forEachVersion(t, func(t *testing.T, s *Server) {
		check(t, s.Config.CheckRestart(t.Context()))
		appendLine(t, s.configFile(), "shared_buffers = 4TB")
		if err := s.Config.CheckRestart(t.Context()); err == nil || !strings.Contains(err.Error(), "needs 4259840 MB") {
			t.Errorf("CheckRestart() = %v, want an error that names the size", err)
		}
	})
}

func TestReadPrimary_ReadsWhatAdmitsALogin(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		check(t, os.WriteFile(s.inData("pg_hba.conf"), []byte("local all all trust\nhost all app,old 192.0.2.0/24 md5\n"), 0o600))
		check(t, s.Lifecycle.Start(t.Context(), time.Minute))
		_, err := s.Sessions.query(t.Context(), "create user app; create user old valid until '2000-01-01'")
		check(t, err)
		expect := func(user, address, want string) {
			t.Helper()
			state, err := s.SQL.ReadPrimary(t.Context())
			check(t, err)
			state.Admission.Sessions = []postgresql.Login{{User: user, Database: "postgres", Address: netip.MustParseAddr(address)}}
			last, _ := postgresql.UsualLogins{}.Next(*state.Admission, time.Now()).LastRefused()
			if got := last.Refusal; !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("refusal of %s from %s = %q, want %q", user, address, got, want)
			}
		}
		expect("app", "192.0.2.7", "")
		expect("app", "198.51.100.7", "no line")
		expect("old", "192.0.2.7", "expired")
		check(t, os.Chtimes(s.inData("pg_hba.conf"), time.Time{}, time.Now().Add(time.Hour))) // as if it were not loaded
		expect("app", "198.51.100.7", "")
	})
}

func TestRefusal_ClassifiesLogins(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		await := func(want postgresql.Refusal) {
			t.Helper()
			check(t, Poll(ctx, func() (bool, error) {
				got, _ := s.Sessions.Refusal(ctx)
				return got == want, nil
			}))
		}
		check(t, s.Lifecycle.Start(ctx, time.Minute))
		stranger := New(Options{Layout: s.Layout, Owner: Owner{Name: "stranger"}})
		if stranger.Sessions.login(ctx, "postgres").Code != "28000" || s.Sessions.login(ctx, "postgres").Code != "" {
			t.Errorf("the logins fail with %q and %q", stranger.Sessions.login(ctx, "postgres").Code, s.Sessions.login(ctx, "postgres").Code)
		}
		catalog := s.inData("base", "5", "pg_filenode.map")
		check(t, os.Rename(catalog, catalog+".away"))
		await(postgresql.Damaged)
		check(t, os.Rename(catalog+".away", catalog))
		await(postgresql.Harmless)

		processes := s.Processes.list()
		checkpointer := processes[slices.IndexFunc(processes, func(p process) bool { return strings.Contains(p.title, "checkpointer") })].pid
		check(t, syscall.Kill(checkpointer, syscall.SIGSTOP))
		check(t, Poll(ctx, func() (bool, error) {
			before := s.Processes.recoveryProgress()
			return before == s.Processes.recoveryProgress(), nil
		}))
		stalled := s.Processes.recoveryProgress()
		check(t, syscall.Kill(s.Processes.postmaster(), syscall.SIGTERM))
		await(postgresql.Stopping)
		check(t, syscall.Kill(checkpointer, syscall.SIGCONT))
		if s.Processes.recoveryProgress() == stalled {
			t.Errorf("the progress is still %q", stalled)
		}
	})
}

func TestReadPrimary_WithoutFreeConnection(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		check(t, s.Lifecycle.Start(ctx, time.Minute, "max_connections=1", "superuser_reserved_connections=0"))
		if state, err := s.SQL.ReadPrimary(ctx); err != nil || state.IsFull {
			t.Errorf("without a client: IsFull = %t (%v), want false", state.IsFull, err)
		}
		var client *pgconn.PgConn
		for err := errors.New("no attempt"); err != nil; { // the backend of the query may still be exiting
			check(t, ctx.Err())
			client, err = pgconn.Connect(ctx, s.Sessions.localConninfo()+" user="+s.Owner.Name)
		}
		defer client.Close(ctx)
		if refusal, _ := s.Sessions.Refusal(ctx); refusal != postgresql.Harmless {
			t.Errorf("refusal %d, want a harmless one", refusal)
		}
		state, err := s.SQL.ReadPrimary(ctx)
		check(t, errors.Join(err, s.SQL.PrepareForStandbys(ctx, "secret", []string{"b"}), s.SQL.Checkpoint(ctx)))
		if !state.IsFull {
			t.Error("with a client: IsFull = false, want true")
		}
	})
}

func TestReadControl_RejectsBadChecksum(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		name := s.inData("global", "pg_control")
		data, err := os.ReadFile(name)
		check(t, err)
		data[0]++
		check(t, os.WriteFile(name, data, 0o600))
		if _, err := s.Data.ReadControl(t.Context()); err == nil {
			t.Error("a damaged control file is accepted")
		}
	})
}

func TestListeners(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.2:0")
	check(t, err)
	defer listener.Close()
	at := netip.MustParseAddrPort(listener.Addr().String())
	if got := listeners("127.0.0.2,192.0.2.1", int64(at.Port())); !slices.Contains(got, at.Addr()) {
		t.Errorf("listeners = %v, want %v", got, at.Addr())
	}
}

func TestWithReplicationRules(t *testing.T) {
	const rule, local = "host replication,postgres gpcs_replication 192.0.2.1/32 scram-sha-256", "local all all peer\n"
	for text, want := range map[string]string{
		"": "", local: rule + marker + local, local + "removed node" + marker: rule + marker + local,
		local + "  " + rule + "\n": local + "  " + rule + "\n",
	} {
		if got := withReplicationRules(text, "host", []netip.Addr{netip.MustParseAddr("192.0.2.1")}); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func TestLayout_Environment(t *testing.T) {
	dir := t.TempDir() + "/etc/postgresql/17/main"
	writeFiles(t, dir, map[string]string{"environment": "# A = 'no'\nB = 'it''s # here' # comment\n C=/path\n"})
	if got, want := (Layout{ConfigDir: dir}).debianEnvironment(), []string{"B=it's # here", "C=/path"}; !slices.Equal(got, want) {
		t.Errorf("environment = %q, want %q", got, want)
	}
}
