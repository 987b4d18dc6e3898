package server

import (
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

func TestCommitSettings_CoverRolesDatabasesAndSubscriptions(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		const database, subscription = `it's a=\b`, `"Sub" :x`
		ctx := t.Context()
		check(t, s.Lifecycle.Start(ctx, time.Minute))
		_, err := s.Sessions.query(ctx, `create database "it's a=\b"; create role batch; create role careful;
			alter role batch set "Synchronous_Commit" = 'Local'; alter role careful set synchronous_commit = remote_apply;
			alter role careful in database postgres set synchronous_commit = off; alter database template1 set synchronous_commit = off`)
		check(t, err)
		_, err = s.Sessions.psql(ctx, s.Sessions.localConninfo()+" dbname="+quote(database), `
			create subscription """Sub"" :x" connection 'host=/nonexistent' publication p with (connect = false);
			create function public.forbid() returns event_trigger language plpgsql as $$begin raise 'frozen'; end$$;
			create event trigger forbid on ddl_command_start execute function public.forbid()`)
		check(t, err)
		want := func(settings string) {
			t.Helper()
			state, err := s.SQL.ReadPrimary(ctx)
			if got := state.CommitSettings.Unsafe(postgresql.Always).Warning(); got != "acknowledged commits can be lost with "+settings {
				t.Errorf("got %q, %v, want %q", got, err, settings)
			}
		}
		const first = `fsync=off and synchronous_commit=Local for the role "batch" and `
		const last = `synchronous_commit=off for the role "careful" in the database "postgres" and synchronous_commit=off in the database "template1"`
		want(first + `synchronous_commit=off for the subscription "\"Sub\" :x" in the database "it's a=\\b" and ` + last)
		check(t, s.SQL.SynchronizeSubscription(ctx, database, subscription))
		want(first + last)
	})
}
