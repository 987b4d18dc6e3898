// Package board shares a value of each node with the other members, outside the CIB. Such a value only informs: a change runs no
// scheduler, and the value ends with its node's membership.
package board

import (
	"context"
	"encoding/json"
	"log/slog"
	"reflect"
	"sync"

	"gpcs/internal/cluster"
)

// Cluster is the part of cluster.Cluster that a Board uses.
type Cluster interface {
	CachedState() cluster.State
	SendJSON(ctx context.Context, to uint32, kind string, message any) error
}

// Board holds the last value that each peer has sent in a message of one kind.
type Board[T any] struct {
	cluster Cluster
	kind    string
	log     *slog.Logger

	// Only Share uses these fields.
	own      T
	informed Audience

	mu     sync.Mutex
	byPeer map[uint32]T // guarded by mu
}

// New returns a board without values.
func New[T any](c Cluster, kind string, log *slog.Logger) *Board[T] {
	return &Board[T]{cluster: c, kind: kind, log: log, informed: Audience{}, byPeer: map[uint32]T{}}
}

// Share sends this node's value to each member that lacks it. That includes an empty value, because a peer may have one from before
// this node's restart. The caller must repeat the call after a change of the membership, and must not change own afterwards.
// Calls must not overlap.
func (b *Board[T]) Share(ctx context.Context, own T) {
	if !reflect.DeepEqual(own, b.own) {
		b.own = own
		clear(b.informed)
	}
	state := b.cluster.CachedState()
	if !state.Open {
		return
	}
	for _, id := range b.informed.NewRecipients(state) {
		if b.cluster.SendJSON(ctx, id, b.kind, own) != nil {
			b.informed.Missed(id)
		}
	}
}

// Receive stores and returns the value in a peer's message. It logs an invalid message, and returns the zero value. It does not block.
func (b *Board[T]) Receive(from uint32, payload []byte) (value T) {
	var decoded T
	if err := json.Unmarshal(payload, &decoded); err != nil {
		b.log.Error("invalid message from a peer", "kind", b.kind, "node", from, "err", err)
		return value
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.byPeer[from] = decoded
	return decoded
}

// Entry is the value of a peer. It is the zero value until the peer has sent one.
type Entry[T any] struct {
	Node  string
	Value T
}

// Peers returns the values of the other online members, in the order of the members. The caller must not change them.
func (b *Board[T]) Peers() (entries []Entry[T]) {
	state := b.cluster.CachedState()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range state.Members {
		if m.Online && m.ID != state.Self.ID {
			entries = append(entries, Entry[T]{m.Name, b.byPeer[m.ID]})
		}
	}
	return entries
}
