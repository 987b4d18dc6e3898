package library

import (
	"context"
	"fmt"
	"time"
)

// The maximum numbers of concurrent commands on one node.
const (
	MaxChanges       = 16 // the highest limit, because a change spends most of its time waiting for the cluster
	MaxRecovery      = 8  // fencing, its confirmation, and stopping cluster services
	MaxWriterQueries = 8  // plans and queries of users with the write permission
	MaxReaderQueries = 4  // plans and queries of other users
)

// queueTimeout is how long a command waits for a free slot before it is refused.
const queueTimeout = 2 * time.Second

// pool limits the number of concurrent commands of one kind.
type pool struct {
	kind  string
	slots chan struct{}
}

func newPool(kind string, size int) pool { return pool{kind, make(chan struct{}, size)} }

// acquire waits up to queueTimeout for a free slot. The caller must call release unless there is an error.
func (p pool) acquire(ctx context.Context) (release func(), err error) {
	select {
	case p.slots <- struct{}{}:
		return func() { <-p.slots }, nil
	case <-time.After(queueTimeout):
		return nil, fmt.Errorf("%d %s are in progress on this node, which is the maximum. Nothing was done. Try again later", cap(p.slots), p.kind)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
