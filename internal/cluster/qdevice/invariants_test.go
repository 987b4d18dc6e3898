package qdevice

import (
	"log/slog"
	"testing"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cluster/qnetd/wire"
)

func TestCore_PublishesOnlyTheVoteThatTheServerAllows(t *testing.T) {
	for name, test := range map[string]struct {
		damage func(*Core)
		votes  bool
	}{
		"the vote was refused":  {func(c *Core) { c.verdict = wire.NACK }, false},
		"the node has left":     {func(c *Core) { c.left = true }, false},
		"the lease is too long": {func(c *Core) { c.leaseEnd += time.Hour }, true},
	} {
		t.Run(name, func(t *testing.T) {
			st := newFixture(t, nil)
			st.gpcsServer = true
			st.enter(5, 1)
			st.join()
			st.grantVote(5)
			defer invariant.LogTo(slog.New(slog.DiscardHandler))()
			before := invariant.Violations()

			test.damage(st.core)
			st.tick(2 * st.cfg.Tick)
			if st.vote.Votes != test.votes || st.vote.For > st.core.silence {
				t.Errorf("vote = %+v, want Votes %v for at most %v", st.vote, test.votes, st.core.silence)
			}
			if got := invariant.Violations() - before; got != 1 {
				t.Errorf("%d violations were reported, want 1", got)
			}
		})
	}
}
