// Package virtualip connects the agent runner's supervision of virtual IPs to the cluster. It tells the runner which
// addresses it may restore, and clears the failures of an address whose network interface has recovered. It also ends the
// TCP connections of an address that leaves its node.
package virtualip

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/runner"
)

// Cluster is the part of cluster.Cluster that a Supervisor uses.
type Cluster interface {
	Document() *cib.Document
	HoldsLease() bool
	LinkOwner(netip.Addr) string
	UntilBeat(period time.Duration) time.Duration
}

// Runner is the part of runner.Runner that a Supervisor uses.
type Runner interface {
	WatchAddresses(context.Context, runner.AddressSupervisor)
	ProtectLinks(runner.LinkOwner)
	RecoveredAddresses() []string
	ForgetLinkFailure(resource string)
}

// Options configures a Supervisor.
type Options struct {
	Log      *slog.Logger
	NodeName string
	Cluster  Cluster
	Runner   Runner
	// Monitor runs the recurring monitors of a resource immediately.
	Monitor func(resource string)
	// Evacuated reports whether this node has been evacuated. Unmanaged resources may remain. It must not block.
	Evacuated func() bool
	// Refresh deletes operation history from the CIB.
	Refresh func(context.Context, api.RefreshRequest) error
}

// Supervisor supervises the virtual IPs of one node.
type Supervisor struct{ opts Options }

// New returns a Supervisor, and tells the runner about the cluster links. The caller must run Watch and ClearLinkFailures.
func New(opts Options) *Supervisor {
	opts.Runner.ProtectLinks(opts.Cluster.LinkOwner)
	return &Supervisor{opts}
}

// Watch monitors the network interfaces of this node's virtual IPs and reacts to their state changes, until ctx ends.
func (s *Supervisor) Watch(ctx context.Context) error {
	s.opts.Runner.WatchAddresses(ctx, runner.AddressSupervisor{
		Monitor:    s.opts.Monitor,
		Managed:    s.managedHere,
		HoldsLease: func() bool { return !s.opts.Evacuated() && s.opts.Cluster.HoldsLease() },
	})
	return nil
}

// managedHere returns the subset of resources that the cluster manages on this node. If the CIB cannot be read, it
// returns none.
func (s *Supervisor) managedHere(resources []string) []string {
	c, err := model.UnpackForExecution(s.opts.Cluster.Document(), time.Now().Unix())
	if err != nil {
		return nil
	}
	return c.ManagedOn(s.opts.NodeName, resources)
}

// ClearLinkFailures lets a virtual IP start on this node again once its interface has recovered. Without that, a
// switch that reboots would leave the address banned from every node. It runs until ctx ends.
func (s *Supervisor) ClearLinkFailures(ctx context.Context) error {
	var checkedDoc *cib.Document
	var checked []string
	for {
		if !ctxtime.Sleep(ctx, s.opts.Cluster.UntilBeat(time.Second)) {
			return nil
		}
		recovered := s.opts.Runner.RecoveredAddresses()
		if len(recovered) == 0 || !s.opts.Cluster.HoldsLease() {
			continue
		}
		if doc := s.opts.Cluster.Document(); doc != checkedDoc || !slices.Equal(recovered, checked) {
			if s.cleanUpStranded(ctx, doc, recovered) {
				checkedDoc, checked = doc, recovered
			}
		}
	}
}

// cleanUpStranded clears this node's failures of the given resources that are stopped everywhere or, for a clone
// instance, stopped on this node (see isStranded). It reports whether it succeeded.
func (s *Supervisor) cleanUpStranded(ctx context.Context, doc *cib.Document, resources []string) bool {
	now := time.Now().Unix()
	c, err := model.UnpackForExecution(doc, now)
	if err != nil {
		return false
	}
	for _, id := range c.ManagedOn(s.opts.NodeName, resources) {
		r := c.Find(id)
		if r == nil || r.Removed {
			s.opts.Runner.ForgetLinkFailure(id)
			continue
		}
		if !isStranded(c, r, s.opts.NodeName) {
			continue
		}
		failed, _, err := controller.Forget(doc, now, controller.Refresh{Resource: r.ConfiguredID(), Node: s.opts.NodeName, Failed: true})
		if err != nil || len(failed) == 0 {
			continue
		}
		err = s.opts.Refresh(ctx, api.RefreshRequest{Resource: r.ConfiguredID(), Node: s.opts.NodeName, Failed: true, User: "hacluster",
			Reason: "the network interface of the virtual IP works again"})
		if err != nil {
			s.opts.Log.Warn("failed to clear failures of virtual IP; retrying", "rsc", id, "err", err)
			return false
		}
		s.opts.Log.Info("interface works again; cleared failures of stopped virtual IP", "rsc", id)
		s.opts.Runner.ForgetLinkFailure(id)
	}
	return true
}

// isStranded reports whether r is stopped on all nodes. For a clone instance, it reports whether no instance of the
// same resource is active on node. A resource that runs elsewhere keeps its failure, so that it does not move back to a
// node with an unreliable link.
func isStranded(c *model.Cluster, r *model.Resource, node string) bool {
	if r.Number < 0 {
		return len(r.RunningOn) == 0
	}
	n := c.Node(node)
	return n != nil && !slices.ContainsFunc(n.Active, func(other *model.Resource) bool { return other.ConfiguredID() == r.ConfiguredID() })
}
