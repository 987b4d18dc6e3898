package vote

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cluster/qnetd/wire"
)

// A bug makes the server believe that node 2 has released the vote. Node 1 must get the vote only after node 2 has
// replied to another NACK.
func TestCore_WithholdsVoteThatAnotherPartitionMayUse(t *testing.T) {
	for algorithm, damage := range map[wire.Algorithm]func(*cluster, *Client){
		wire.FFSplit: func(c *cluster, loser *Client) {
			loser.awaitingReply = false
			c.deliver(loser.cluster.grantVote(c.now))
		},
		wire.LMS: func(c *cluster, loser *Client) {
			loser.released = true
			c.send(1, wire.New(wire.AskForVote, 4))
		},
	} {
		t.Run(algorithm.String(), func(t *testing.T) {
			c := newCluster(t, algorithm)
			both := []uint32{1, 2}
			c.connect(both...)
			for _, n := range both {
				c.send(n, list(wire.InitialConfig, 0, both))
				c.send(n, wire.New(wire.SetOption, 3).U32(wire.Silence, 12000))
			}
			tick := func() {
				c.now += 3 * time.Second
				c.deliver(c.server.Tick(c.now))
			}
			c.form(1, wire.Undefined, both, both...)
			tick()
			c.want("together", 1, 2)
			c.mute[2] = true
			clear(c.votes)
			c.form(2, wire.Undefined, []uint32{2}, 2)
			c.form(2, wire.Undefined, []uint32{1}, 1)
			defer invariant.LogTo(slog.New(slog.DiscardHandler))()
			before := invariant.Violations()

			damage(c, c.server.clients[2])
			c.want("after the bug")
			c.log = nil
			c.mute[2] = false
			c.server.clients[2].awaitingReply = false // the first NACK stays without a reply
			tick()
			c.want("after the next decision", 1)
			if want := []string{"2: NACK", "1: ACK"}; !slices.Equal(slices.Compact(c.log), want) {
				t.Errorf("votes sent = %v, want %v", c.log, want)
			}
			if got := invariant.Violations() - before; got != 1 {
				t.Errorf("%d violations were reported, want 1", got)
			}
		})
	}
}
