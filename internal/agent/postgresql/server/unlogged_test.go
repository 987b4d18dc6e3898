package server

import (
	"os"
	"testing"
	"time"
)

func TestHasUnloggedData_AgreesWithRecovery(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx := t.Context()
		const state = "select (select count(*) from public.t) || ' ' || is_called from public.t_n_seq"
		for _, step := range []struct {
			statements, want string
			isRecovered      bool
		}{
			{statements: "create unlogged table public.t (n serial primary key)", want: "0 false", isRecovered: true},
			{statements: "select nextval('public.t_n_seq')", want: "0 true"},
			{statements: "insert into public.t default values", want: "1 true"},
			{statements: "select", want: "0 false", isRecovered: true},
		} {
			check(t, s.Lifecycle.Start(ctx, time.Minute))
			_, err := s.Sessions.query(ctx, step.statements)
			check(t, err, s.Lifecycle.Stop(ctx, time.Minute), s.Data.MarkStandby(), os.Chown(s.inData("standby.signal"), int(s.Owner.credential.Uid), -1))
			if step.isRecovered {
				check(t, s.Lifecycle.Start(ctx, time.Minute), s.Lifecycle.Promote(ctx), s.Lifecycle.Stop(ctx, time.Minute))
			}
			if got := s.Data.HasUnloggedData(); got == step.isRecovered {
				t.Errorf("after %q: HasUnloggedData() = %t, want %t", step.statements, got, !got)
			}
			check(t, s.Data.MarkPrimary(), s.Lifecycle.Start(ctx, time.Minute))
			if got, err := s.Sessions.query(ctx, state); got != step.want {
				t.Errorf("after %q: the rows and the sequence are %q (%v), want %q", step.statements, got, err, step.want)
			}
			check(t, s.Lifecycle.Stop(ctx, time.Minute))
		}
	})
}

func TestIsContinuedInArchive_FindsLaterWAL(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx, dir := t.Context(), s.Owner.Home
		_, err := editFile(s.configFile(), func(old string) string {
			return "archive_mode = on\narchive_command = 'cp %p " + dir + "'\nrestore_command = 'cp " + dir + "/%f %p'\n" + old
		})
		check(t, err, os.Chown(s.configFile(), int(s.Owner.credential.Uid), -1), os.Mkdir(s.Timelines.fetchDir(), 0o700),
			os.Chown(s.Timelines.fetchDir(), int(s.Owner.credential.Uid), -1), s.Lifecycle.Start(ctx, time.Minute), s.Lifecycle.Stop(ctx, time.Minute))
		control, err := s.Data.ReadControl(ctx)
		if check(t, err); s.Timelines.IsContinuedInArchive(ctx, control) {
			t.Error("IsContinuedInArchive() = true after a clean shutdown")
		}
		check(t, s.Lifecycle.Start(ctx, time.Minute))
		_, err = s.Sessions.query(ctx, "create table public.t ()")
		if check(t, err, s.Lifecycle.Stop(ctx, time.Minute)); !s.Timelines.IsContinuedInArchive(ctx, control) {
			t.Error("IsContinuedInArchive() = false for an earlier shutdown")
		}
	})
}
