package cluster

import (
	"context"
	"encoding/json"
)

// SendJSON encodes message as JSON and queues it for a node, with the guarantees of Send.
func (c *Cluster) SendJSON(ctx context.Context, to uint32, kind string, message any) error {
	payload, err := json.Marshal(message)
	if err != nil {
		return err
	}
	return c.Send(ctx, to, kind, payload)
}

// OnlinePeers returns the IDs of the online members other than this node.
func (s State) OnlinePeers() (ids []uint32) {
	for _, m := range s.Members {
		if m.Online && m.ID != s.Self.ID {
			ids = append(ids, m.ID)
		}
	}
	return ids
}
