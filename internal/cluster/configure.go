package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

// ErrRestart is returned by Configure if a change cannot be applied while cluster services are running.
var ErrRestart = errors.New("this change needs a restart of the cluster services")

// Configure applies a changed corosync.conf and cluster key at run time. It can change the nodes, links, votes, token
// and key. Members that remain configured are not lost, regardless of the order in which the nodes apply the change. If
// the change is not possible, the error wraps ErrRestart and nothing has changed.
func (c *Cluster) Configure(ctx context.Context, cfg Config, key []byte) error {
	cfg = cfg.withDefaults()
	if err := c.inLoop(ctx, func() error { return c.checkReconfigurable(cfg) }); err != nil {
		return err
	}
	if err := c.mesh.Configure(cfg.linkConfig(key)); err != nil {
		return fmt.Errorf("%w: %w", ErrRestart, err)
	}
	return c.inLoop(ctx, func() error {
		c.configure(cfg)
		return nil
	})
}

// inLoop runs f in the loop and returns its result. It returns ErrStopped if Run has returned.
func (c *Cluster) inLoop(ctx context.Context, f func() error) error {
	result := make(chan error, 1)
	c.inbox.Put(func() { result <- f() })
	select {
	case err := <-result:
		return err
	case <-c.done:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// checkReconfigurable returns an error if cfg cannot be applied at run time.
func (c *Cluster) checkReconfigurable(cfg Config) error {
	own, ok := cfg.node(c.self.ID)
	switch was, _ := c.config.node(c.self.ID); {
	case !ok:
		return fmt.Errorf("%w: this node is no longer in the nodelist", ErrRestart)
	case cmp.Or(own.Name, c.opt.Host) != cmp.Or(was.Name, c.opt.Host), cfg.Name != c.config.Name:
		return fmt.Errorf("%w: the name of the cluster or of this node has changed", ErrRestart)
	}
	return nil
}

// applyVotes passes the configured nodes and votes to the core, and ends any trial period of the quorum device.
func (c *Cluster) applyVotes() {
	c.device.trialEnd = 0
	change := membership.Configure{Nodes: c.config.ids(), Quorum: c.config.quorum(), Window: c.config.windowTicks(),
		FileID: c.config.fileID()}
	c.applyEffects(c.core.Configure(change, c.config.timing(), time.Now()))
}

// configure applies a new configuration in the loop.
func (c *Cluster) configure(cfg Config) {
	c.opt.Log.Info("applied new cluster configuration", "nodes", len(cfg.Nodes), "token", cfg.Fenced.Token)
	c.config = cfg
	maps.DeleteFunc(c.up, func(id uint32, _ membership.Peer) bool { return !slices.Contains(cfg.ids(), id) })
	c.updateNames(c.doc.get())
	c.roster.Configure(cfg.ids())
	if cfg.Device == nil { // stop counting a removed device before its vote is withdrawn
		c.applyVotes()
		c.configureDevice()
	} else if fresh := c.device.core == nil || c.device.trialEnd > 0; !c.configureDevice() || !fresh || !c.startDeviceTrial() {
		c.applyVotes()
	}
	c.roster.Wake()
	c.reportReach()
	c.publish()
}
