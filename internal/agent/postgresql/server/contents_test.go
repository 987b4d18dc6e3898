package server

import (
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

func TestIdentify_FindsUserObjects(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		ctx, pristine := t.Context(), s.DataDir+".pristine"
		if err := os.Rename(s.DataDir, pristine); err != nil {
			t.Fatal(err)
		}
		for _, tt := range []struct {
			statements    string
			isUnused      bool
			unloggedBytes int64
		}{
			{statements: "analyze; vacuum; alter role current_user password 'x'", isUnused: true},
			{statements: "create unlogged table public.t (n int primary key); insert into public.t values (1)", unloggedBytes: 8192},
			{statements: "create role app"},
			{statements: "create database app"},
			{statements: "create function public.f() returns int return 1"},
			{statements: "select lo_create(42)"},
		} {
			if err := errors.Join(os.RemoveAll(s.DataDir), exec.Command("cp", "-a", pristine, s.DataDir).Run(), s.Lifecycle.Start(ctx, time.Minute)); err != nil {
				t.Fatal(err)
			}
			_, queryErr := s.Sessions.query(ctx, tt.statements)
			runsUnused, stopErr := s.SQL.RunsUnused(ctx), s.Lifecycle.Stop(ctx, time.Minute)
			data, _, err := s.Data.Identify(ctx)
			if err := errors.Join(queryErr, stopErr, err); err != nil {
				t.Fatal(err)
			}
			if runsUnused != tt.isUnused || (data.Kind == postgresql.Unused) != tt.isUnused {
				t.Errorf("%s: RunsUnused = %t, and the kind is %s, want unused = %t", tt.statements, runsUnused, data.Kind, tt.isUnused)
			}
			if _, got := s.Data.Sizes(); got != tt.unloggedBytes {
				t.Errorf("%s: %d bytes are unlogged, want %d", tt.statements, got, tt.unloggedBytes)
			}
		}
	})
}
