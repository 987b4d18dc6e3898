package server

import (
	"strings"
	"testing"
	"time"
)

func TestStart_KeepsRoomForPreparedTransactions(t *testing.T) {
	forEachVersion(t, func(t *testing.T, s *Server) {
		p := serverPair{t: t, ctx: t.Context()}
		appendLine(t, s.configFile(), "max_prepared_transactions = 2")
		check(t, s.Lifecycle.Start(p.ctx, time.Minute))
		p.sql(s, "begin; create table public.t (); prepare transaction 'x'")
		appendLine(t, s.configFile(), "max_prepared_transactions = 0")
		if got := s.PreparedLimit.RestartObstacle(p.ctx); !strings.Contains(got, "pg_prepared_xacts") {
			t.Errorf("RestartObstacle() = %q, want it to name the transactions", got)
		}
		check(t, s.Lifecycle.Stop(p.ctx, time.Minute), s.Lifecycle.Start(p.ctx, time.Minute))
		p.sql(s, "commit prepared 'x'")
		if got := s.PreparedLimit.RestartObstacle(p.ctx); got != "" {
			t.Errorf("RestartObstacle() = %q after the commit, want none", got)
		}
		check(t, s.Lifecycle.Stop(p.ctx, time.Minute), s.Lifecycle.Start(p.ctx, time.Minute))
		if got := p.sql(s, "show max_prepared_transactions"); got != "0" {
			t.Errorf("max_prepared_transactions = %s after the commit and a restart, want 0", got)
		}
	})
}
