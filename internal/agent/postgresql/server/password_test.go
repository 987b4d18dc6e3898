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
		check(t, s.SavePassword(password), s.Start(ctx, time.Minute), s.PrepareForStandbys(ctx, password, nil), s.PrepareForStandbys(ctx, "", nil))
		check(t, os.WriteFile(s.inData("pg_hba.conf"), []byte("local all "+Role+" scram-sha-256\nlocal all all trust\n"), 0o600))
		check(t, s.Stop(ctx, time.Minute), s.Start(ctx, time.Minute), s.CheckConnection(ctx, socketOf(s)))
		if got := s.StoredPassword(); got != password {
			t.Errorf("the stored password is %q, want %q", got, password)
		}
		if !s.AcceptsPassword(ctx, socketOf(s), password) || s.AcceptsPassword(ctx, socketOf(s), "other") {
			t.Error("the server does not accept exactly the role's password")
		}
	})
}
