package server

import (
	"os"
	"testing"
	"time"
)

func TestPassword_IsStoredAndChecked(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		const password = `a':\b`
		ctx := t.Context()
		becomeOwner(t, s)
		check(t, s.Credentials.SavePassword(password), s.Lifecycle.Start(ctx, time.Minute), s.SQL.PrepareForStandbys(ctx, password, nil), s.SQL.PrepareForStandbys(ctx, "", nil))
		check(t, os.WriteFile(s.inData("pg_hba.conf"), []byte("local all "+Role+" scram-sha-256\nlocal all all trust\n"), 0o600))
		check(t, s.Lifecycle.Stop(ctx, time.Minute), s.Lifecycle.Start(ctx, time.Minute), s.Peers.CheckConnection(ctx, socketOf(s)))
		if got := s.Credentials.StoredPassword(); got != password {
			t.Errorf("the stored password is %q, want %q", got, password)
		}
		if !s.Peers.AcceptsPassword(ctx, socketOf(s), password) || s.Peers.AcceptsPassword(ctx, socketOf(s), "other") {
			t.Error("the server does not accept exactly the role's password")
		}
	})
}
