package attrd

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/engine/attr"
)

// dampen passes an attribute change to the DC, which delays the changes of all nodes together. If the DC fails while
// it holds a change, the agent's next monitor repeats the change.
func (s *Service) dampen(ctx context.Context, r txn.Request) error {
	v := s.opts.Cluster.CachedState().View
	switch {
	case v == nil:
		return &api.Error{Code: api.CodeNotRunning, Message: "this node has not joined the cluster yet"}
	case v.DC == s.opts.NodeID:
		s.dampened.Put(r)
		return nil
	}
	return s.opts.Cluster.SendJSON(ctx, v.DC, KindDampen, r)
}

// HandleDampen processes a message of kind KindDampen. It does not block.
func (s *Service) HandleDampen(from uint32, payload []byte) {
	var r txn.Request
	if err := json.Unmarshal(payload, &r); err != nil || r.Dampen == nil {
		s.opts.Log.Error("invalid dampened attribute change", "node", from, "err", err)
		return
	}
	s.dampened.Put(r)
}

// RunDampening submits dampened changes when their delay has passed, until ctx ends.
func (s *Service) RunDampening(ctx context.Context) error {
	var held attr.Held
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.dampened.Ready():
			for _, r := range s.dampened.Take() {
				held.Add(time.Now(), r, s.valueInCIB(r.Dampen.Node, r.Dampen.Attribute))
			}
		case <-timer.C:
			for _, r := range held.Due(time.Now(), s.isMember) {
				if _, err := s.opts.Cluster.Submit(ctx, r); err != nil {
					s.opts.Log.Warn("failed to write dampened node attribute", "request", r.ID, "err", err)
				}
			}
		}
		if at, ok := held.Next(); ok {
			timer.Reset(time.Until(at))
		}
	}
}

// sharePending makes a delayed change visible to queries on all members, or withdraws the one that d supersedes.
func (s *Service) sharePending(ctx context.Context, d *txn.Dampen) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.addPendingLocked(d) {
		s.sendPrivateLocked(ctx, s.opts.Cluster.CachedState().OnlinePeers(), d)
	}
}

func (s *Service) addPendingLocked(d *txn.Dampen) bool {
	return s.pending.Add(time.Now(), *d, s.valueInCIB(d.Node, d.Attribute))
}

func (s *Service) valueInCIB(nodeID, name string) *string {
	return TransientValue(s.opts.Cluster.Document(), nodeID, name)
}

// TransientValue returns the value of a transient node attribute in the CIB, or nil if the attribute is not set.
func TransientValue(doc *cib.Document, nodeID, name string) *string {
	for _, pair := range cib.Transient(cib.NodeState(doc, nodeID)) {
		if cib.Name(pair) == name {
			value := cib.PairValue(pair)
			return &value
		}
	}
	return nil
}

// isMember reports whether a node is in the current view. A non-numeric ID belongs to a remote node. Views do not
// include remote nodes, so they are always treated as members.
func (s *Service) isMember(nodeID string) bool {
	id, err := strconv.ParseUint(nodeID, 10, 32)
	v := s.opts.Cluster.CachedState().View
	return err != nil || v != nil && slices.ContainsFunc(v.Members, func(p membership.Peer) bool { return uint64(p.ID) == id })
}
