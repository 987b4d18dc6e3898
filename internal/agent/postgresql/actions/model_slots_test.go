package actions

import (
	"context"

	"gpcs/internal/agent/postgresql/server"
)

// The model has no consumers and no TLS. The tests of package server cover those.

func (modelSlotsPart) ConsumerNames() []string                   { return nil }
func (modelServer) SynchronizeSlots(bool) error                  { return nil }
func (modelServer) LeaveConsumers()                              {}
func (modelServer) FollowsWithOtherTLS(server.Peer, string) bool { return false }

func (modelSlotsPart) Read(context.Context, server.Peer) (server.SlotState, error) {
	return server.SlotState{}, nil
}

func (m modelServer) EndReceiver() {
	if s := m.local().server; s != nil {
		s.source = nil
	}
}

func (modelServer) WatchManualStarts(ctx context.Context) { <-ctx.Done() }
