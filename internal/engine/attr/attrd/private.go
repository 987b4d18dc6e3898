package attrd

import (
	"context"
	"encoding/json"
	"os"
	"strconv"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/attr"
)

// privateMessage carries private attributes, which nodes share outside the CIB. If Name is set, the message changes one
// attribute of the receiver. Otherwise it lists all attributes of the sender.
type privateMessage struct {
	Name  string            `json:"name,omitempty"`
	Value *string           `json:"value,omitempty"` // nil deletes the attribute
	All   map[string]string `json:"all,omitempty"`
	// Remote holds the attributes of the remote nodes that the sender is responsible for.
	Remote map[string]map[string]string `json:"remote,omitempty"`
	// Pending is a change of a transient attribute that alters attr.Pending.
	Pending *txn.Dampen `json:"pending,omitempty"`
}

func (s *Service) loadPrivate() {
	var all map[string]string
	text, err := os.ReadFile(privateFile(s.opts.Root))
	if err == nil && json.Unmarshal(text, &all) == nil {
		s.private.Replace(s.opts.NodeID, all)
	}
}

// setPrivate changes a private attribute of this node or of a remote node. It forwards a change for another cluster
// node to that node.
func (s *Service) setPrivate(ctx context.Context, d *txn.Dampen) error {
	id, err := strconv.ParseUint(d.Node, 10, 32)
	if err != nil { // remote nodes are identified by name
		s.updateRemote(ctx, func(p *attr.Private) { p.SetRemote(d.Node, d.Attribute, d.Value) })
		return nil
	}
	if node := uint32(id); node != s.opts.NodeID {
		return s.opts.Cluster.SendJSON(ctx, node, KindPrivate, privateMessage{Name: d.Attribute, Value: d.Value})
	}
	s.setOwnPrivate(ctx, d.Attribute, d.Value)
	return nil
}

func (s *Service) setOwnPrivate(ctx context.Context, name string, value *string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text, err := json.Marshal(s.private.Set(s.opts.NodeID, name, value))
	if err == nil {
		err = atomicfile.Write(privateFile(s.opts.Root), text, 0o600)
	}
	if err != nil {
		s.opts.Log.Warn("failed to save private attributes; they will be lost if gpcsd restarts", "err", err)
	}
	s.sendPrivateLocked(ctx, s.opts.Cluster.CachedState().OnlinePeers(), nil)
}

// ForgetRemote deletes the private attributes of a remote node whose connection this node holds.
func (s *Service) ForgetRemote(ctx context.Context, node string) {
	s.updateRemote(ctx, func(p *attr.Private) { p.ForgetRemote(node) })
}

// updateRemote changes the attributes of a remote node whose connection this node holds, and informs the peers.
func (s *Service) updateRemote(ctx context.Context, update func(*attr.Private)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	update(&s.private)
	s.sendPrivateLocked(ctx, s.opts.Cluster.CachedState().OnlinePeers(), nil)
}

// sendPrivateLocked sends peers the attributes of this node and of its remote nodes. pending may be nil.
func (s *Service) sendPrivateLocked(ctx context.Context, peers []uint32, pending *txn.Dampen) {
	message := privateMessage{All: s.private.Of(s.opts.NodeID), Remote: s.private.OwnedRemote(), Pending: pending}
	for _, id := range peers {
		if s.opts.Cluster.SendJSON(ctx, id, KindPrivate, message) != nil {
			s.informed.Missed(id) // an unreachable peer is informed in the next view
		}
	}
}

// HandlePrivate processes a message of kind KindPrivate. It applies a change before it returns, so that the change
// cannot overwrite a later one.
func (s *Service) HandlePrivate(from uint32, payload []byte) {
	var message privateMessage
	if err := json.Unmarshal(payload, &message); err != nil {
		s.opts.Log.Error("invalid message about private attributes", "node", from, "err", err)
		return
	}
	if message.Name != "" {
		s.setOwnPrivate(s.ctx, message.Name, message.Value)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.private.Replace(from, message.All)
	s.private.ReplaceRemote(message.Remote)
	if message.Pending != nil {
		s.addPendingLocked(message.Pending)
	}
}

// ViewChanged sends this node's private attributes to the members that are new in a view.
func (s *Service) ViewChanged(ctx context.Context, state cluster.State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sendPrivateLocked(ctx, s.informed.NewRecipients(state), nil)
}

// Private returns the private attributes of all members and remote nodes, by CIB node ID. They include the changes that
// wait for their delay; see attr.PendingPrefix.
func (s *Service) Private() map[string]map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	byNode := map[string]map[string]string{}
	for _, m := range s.opts.Cluster.CachedState().Members {
		if all := s.private.Of(m.ID); len(all) > 0 && (m.Online || m.ID == s.opts.NodeID) {
			byNode[strconv.FormatUint(uint64(m.ID), 10)] = all
		}
	}
	for node, all := range s.private.Remote() {
		if len(all) > 0 {
			byNode[node] = all
		}
	}
	s.pending.AddTo(byNode, time.Now(), s.valueInCIB)
	return byNode
}
