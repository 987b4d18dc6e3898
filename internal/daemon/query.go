package daemon

import (
	"context"
	"encoding/json"

	"gpcs/internal/engine/controller"
)

// sendQuery asks a node which actions are still in flight. If the node is lost, the DC stops waiting for those actions
// at the next view change.
func (i *instance) sendQuery(ctx context.Context, q controller.Query) {
	_ = i.cluster.SendJSON(ctx, q.Node, kindQuery, q.Keys)
}

// respondToQuery reports to the DC which of the queried actions are not in progress on this node. It does not block.
func (i *instance) respondToQuery(dc uint32, payload []byte) {
	var keys []string
	if err := json.Unmarshal(payload, &keys); err != nil {
		i.log.Error("received an invalid query for in-flight actions from the DC", "node", dc, "err", err)
		return
	}
	i.mu.Lock()
	keys = i.accepted.NotInProgress(keys)
	i.mu.Unlock()
	if len(keys) > 0 {
		i.group.Go(func() error {
			_ = i.cluster.SendJSON(i.ctx, dc, kindEnded, keys) // an unreachable DC needs no response
			return nil
		})
	}
}
