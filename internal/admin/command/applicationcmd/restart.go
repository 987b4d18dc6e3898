package applicationcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/application"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/override"
)

// Serves reports whether a node has one of the resources that follow the checks, or runs the only instance.
func (h Health) Serves(s *command.Snapshot, node string) bool {
	n := s.Cluster.Node(node)
	return n != nil && slices.ContainsFunc(n.Active, func(r *model.Resource) bool {
		return slices.Contains(h.Checks, r.Meta.Get(option.FollowCheck)) || r.ConfiguredID() == h.ID && r.Top().Kind != model.Clone
	})
}

// CheckRestart returns an error if a restart on a node would stop the last working instance of a clone.
func (h Health) CheckRestart(ctx context.Context, node string) error {
	s, err := command.Observe(ctx, h.Env)
	if err != nil {
		return err
	}
	isSubstitute := func(n *model.Node) bool { return n.Name != node && !n.Standby && h.Passes(s, n.Name) }
	if resource.CloneOrBundleOf(s.Doc, h.ID) != "" && h.Passes(s, node) && !slices.ContainsFunc(s.Cluster.Nodes, isSubstitute) {
		return fmt.Errorf("%s works only on %s, so its restart would be an outage. Repair another node first, or add --force", h.ID, node)
	}
	return nil
}

// Restart stops the primitive on a node, calls whileStopped, starts the primitive again, and waits as Verify does. Unlike "pcs resource
// restart", it also starts an instance that has failed. The address leaves the node first because of its constraints.
func (h Health) Restart(ctx context.Context, node string, whileStopped func() error) error {
	before, err := command.Observe(ctx, h.Env)
	if err != nil {
		return err
	}
	roles := resource.SaveTargetRoles(before.Doc, []string{h.ID})
	stop, start := command.Edit(roles.Stop), command.Edit(roles.Restore)
	if clone := resource.CloneOrBundleOf(before.Doc, h.ID); clone != "" {
		stop = func(doc *cib.Document) report.List { return resource.BanTemporarily(doc, clone, node) }
		start = func(doc *cib.Document) report.List { return resource.RemoveTemporaryBan(doc, clone, node) }
	}
	interrupt := func(doc *cib.Document) report.List {
		override.MarkRestart(doc)
		return stop(doc)
	}
	var stepErr error
	err = h.Env.Temporarily(ctx, command.Quietly(interrupt), command.Quietly(start), func() {
		if before, stepErr = h.awaitStop(ctx, before, node); stepErr == nil {
			stepErr = whileStopped()
		}
		if stepErr == nil && hasFailed(before, h.ID, node) {
			stepErr = h.Env.Refresh(ctx, api.RefreshRequest{Resource: h.ID, Node: node, Failed: true})
		}
	})
	if err := cmp.Or(err, stepErr); err != nil {
		return err
	}
	return h.await(ctx, before, node, application.VerdictDelay(before.Cluster, h.Checks))
}

// awaitStop returns the first state in which the primitive is stopped on a node. The resources that depend on it stop before it.
func (h Health) awaitStop(ctx context.Context, before *command.Snapshot, node string) (*command.Snapshot, error) {
	limit := 2 * h.timeout(before, ophistory.Stop)
	for deadline := time.Now().Add(limit); ctxtime.Sleep(ctx, pollInterval); {
		switch s, err := command.Observe(ctx, h.Env); {
		case err != nil:
			return nil, err
		case len(s.Active(h.ID).On(node)) == 0:
			return s, nil
		case time.Now().After(deadline):
			return nil, fmt.Errorf("%s has not stopped on %s within %v. See 'pcs why %[1]s'", h.ID, node, limit)
		}
	}
	return nil, ctx.Err()
}

// CanVerify reports whether the cluster runs the primitive on a node, or would after a cleanup.
func (h Health) CanVerify(s *command.Snapshot, node string) bool {
	n, instances := s.Cluster.Node(node), s.Primitives(h.ID)
	if n == nil || !n.Online || n.Standby || n.Maintenance || !instances[0].Managed || instances[0].TargetRole == model.RoleStopped {
		return false
	}
	return len(s.Active(h.ID).On(node)) > 0 || instances[0].Top().Kind == model.Clone && hasFailed(s, h.ID, node)
}

func hasFailed(s *command.Snapshot, id, node string) bool {
	return slices.ContainsFunc(s.Cluster.FailedOps, func(f model.FailedOp) bool { return f.Node.Name == node && f.Resource.ConfiguredID() == id })
}
