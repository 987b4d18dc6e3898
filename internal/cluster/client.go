package cluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/replica"
)

// Submit sends a change to the DC and returns the resulting CIB version once enough members have stored the change. It
// waits while no view is open, and repeats the request if the DC is replaced. The request's ID, which is generated if
// it is empty, prevents the change from being applied twice. If ctx is cancelled, the change may still be applied.
//
// The error can wrap an error of txn.Apply, such as cib.ErrConflict, ErrNotFound, ErrExists or ErrOlder. It wraps
// replica.ErrNotStored if too few members could write the change to disk.
func (c *Cluster) Submit(ctx context.Context, r txn.Request) (cib.Version, error) {
	reply, err := c.submit(ctx, r)
	return reply.Version, err
}

// SubmitShared is like Submit for a configuration change. It reports whether every set of nodes that could have quorum has
// the change on at least one disk.
func (c *Cluster) SubmitShared(ctx context.Context, r txn.Request) (isShared bool, err error) {
	reply, err := c.submit(ctx, r)
	return reply.IsShared, err
}

func (c *Cluster) submit(ctx context.Context, r txn.Request) (replica.Reply, error) {
	if r.ID == "" {
		r.ID = rand.Text()
	}
	if r.Origin == "" {
		r.Origin = c.state.get().Name(c.self.ID)
	}
	return c.await(ctx, r.ID, replica.Submit{Request: r})
}

// Read returns the DC's CIB, which contains all changes that were acknowledged before the call. The caller must not
// modify it.
func (c *Cluster) Read(ctx context.Context) (*cib.Document, error) {
	id := rand.Text()
	reply, err := c.await(ctx, id, replica.Read{ID: id})
	return reply.Doc, err
}

// await passes a request to the loop and waits for the response. Concurrent calls with the same id share one request.
func (c *Cluster) await(ctx context.Context, id string, ev replica.Event) (replica.Reply, error) {
	response := make(chan replica.Reply, 1)
	c.mu.Lock()
	first := len(c.clients[id]) == 0
	c.clients[id] = append(c.clients[id], response)
	c.mu.Unlock()
	if first {
		c.inbox.Put(func() { c.applyEffects(c.core.StepReplica(ev, time.Now())) })
	}
	select {
	case r := <-response:
		return r, r.Err
	case <-c.done:
		return replica.Reply{}, ErrStopped
	case <-ctx.Done():
		c.withdraw(id, response)
		if s := c.state.get(); s.DC == 0 {
			return replica.Reply{}, fmt.Errorf("the cluster currently has no DC: %w", ctx.Err())
		}
		return replica.Reply{}, fmt.Errorf("the cluster did not respond in time: %w", ctx.Err())
	}
}

// withdraw removes one waiter for a request. It cancels the request if no waiter is left.
func (c *Cluster) withdraw(id string, response chan replica.Reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	left := slices.DeleteFunc(c.clients[id], func(a chan replica.Reply) bool { return a == response })
	if c.clients[id] = left; len(left) == 0 {
		delete(c.clients, id)
		c.inbox.Put(func() { c.applyEffects(c.core.StepReplica(replica.Cancel{ID: id}, time.Now())) })
	}
}

func (c *Cluster) reply(r replica.Reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, a := range c.clients[r.ID] {
		a <- r
	}
	delete(c.clients, r.ID)
}

// Send queues a message for the daemon on a node, which may be this node. Messages to a node arrive in order and
// exactly once, unless this node installs a view without that node or its daemon restarts. The caller can detect both
// cases from the views. Send returns an error if the node is currently unreachable.
func (c *Cluster) Send(ctx context.Context, to uint32, kind string, payload []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if to == c.self.ID {
		c.apps.Put(link.App{From: c.self, Kind: kind, Payload: payload})
		return nil
	}
	return c.mesh.SendApp(to, kind, payload)
}

// Flush waits until the messages that were passed to Send have been written, for a maximum of timeout.
func (c *Cluster) Flush(timeout time.Duration) { c.mesh.Flush(timeout) }
