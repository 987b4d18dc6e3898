package link

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

func TestMarkLeft_StopsDiallingOnlyThatIncarnation(t *testing.T) {
	for _, tt := range []struct {
		name        string
		left, heard uint64
		wantDial    bool
	}{
		{"peer has left", 7, 7, false},
		{"peer has restarted", 7, 8, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var dialled atomic.Bool // a connection attempt can outlive maintainStream
			m := testMesh(t, 1, "secret", "alpha", func() (net.Conn, error) {
				dialled.Store(true)
				return nil, errors.New("unreachable")
			})
			m.detector.tolerance = time.Hour // the heartbeat must not expire during the test
			m.detector.ReceiveHeartbeat(membership.Peer{ID: 2, Incarnation: tt.heard}, Heartbeat{Sent: 1}, m.now())
			m.MarkLeft(membership.Peer{ID: 2, Incarnation: tt.left})

			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error)
			p := m.peers[2]
			go func() { done <- m.maintainStream(ctx, p) }()
			for range 3 { // the channel holds one value, so the third send shows that the first was handled
				p.wake <- struct{}{}
			}
			cancel()
			if err := <-done; err != nil || dialled.Load() != tt.wantDial {
				t.Errorf("maintainStream() = %v, dialled = %t, want nil, %t", err, dialled.Load(), tt.wantDial)
			}
		})
	}
}
