package gossip

import (
	"context"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/cluster/link"
)

// silentNetwork has peers that accept a stream but never respond.
type silentNetwork struct{}

func (silentNetwork) SendPacket(uint32, []byte)  {}
func (silentNetwork) UseRoster(link.RosterHooks) {}
func (silentNetwork) MayJoin(uint32) bool        { return true }

func (silentNetwork) DialRoster(context.Context, uint32) (net.Conn, error) {
	conn, _ := net.Pipe()
	return conn, nil
}

func TestRun_StopsDuringJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(Options{Self: 1, Nodes: []uint32{1, 2, 3}, Network: silentNetwork{}, Log: slog.New(slog.DiscardHandler), Changed: func() {}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		r.Wake()
		begin := time.Now()
		if err := r.Run(ctx); err != nil || time.Since(begin) != time.Second {
			t.Errorf("Run() = %v after %v of simulated time, want nil after 1s", err, time.Since(begin))
		}
	})
}
