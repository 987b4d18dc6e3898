package filescmd

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/application"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/applicationcmd"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/command/postgresqlcmd"
	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/filesync"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
)

// SyncFiles copies the files of a resource from one node to the others, tests them, and reloads the service.
type SyncFiles struct {
	ID   string
	From string // empty for this node
	command.NodeOverrides
}

// Run implements Change.
func (r SyncFiles) Run(ctx context.Context, env command.Env) error {
	return changeFiles(ctx, env, r.NodeOverrides, r.ID, func(g *filesync.Group) (*rollout.Plan, error) {
		from, err := sourceNode(ctx, env, g, r.From)
		if err != nil {
			return nil, err
		}
		return g.PlanSync(ctx, from)
	})
}

// AffectsResources implements NodeChange.
func (SyncFiles) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *SyncFiles) command.Descriptor {
	return command.Descriptor{
		Name:    "resource files sync",
		Usage:   "<resource id> [from=<node>] [--force] [--skip-offline]",
		Summary: "Copy the files of a resource from this node to the others, test them, and reload the service.",
		Details: "from selects another source. The service's own test runs on the source, and then on each node before the next one is changed. " +
			"If a test fails, all files are put back, and nothing is reloaded. The replaced files are kept for 'restore'. " +
			"An application of 'pcs application create' is restarted on one node after the other, and must pass its health check each time. " +
			"'pcs plan' shows what the command would do.",
		Examples:   []string{"web", "db from=node2 --force"},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon, NotInPcs: true, Prose: true,
		Syntax: r.Syntax("Allow deleting files, replacing newer ones, removing ACL entries and capabilities, "+
			"and restarting the only healthy instance of an application.",
			command.Arg(&r.ID), command.KeywordArgs(command.Keyword{Name: "from", Field: &r.From})),
		API: []command.API{command.NewAPI("resource.files_sync", auth.Full, command.ResourceParam(&r.ID), sourceParam(&r.From),
			command.NodeOverridesParam(&r.NodeOverrides)).RequireWholeCIB().ReadsRootFiles()},
	}
})

// RestoreFiles puts back the files that a run of SyncFiles or RestoreFiles has replaced.
type RestoreFiles struct {
	ID      string
	Node    string // empty for all nodes that have the version
	Version string // empty for the newest
	command.NodeOverrides
}

// Run implements Change.
func (r RestoreFiles) Run(ctx context.Context, env command.Env) error {
	return changeFiles(ctx, env, r.NodeOverrides, r.ID, func(g *filesync.Group) (*rollout.Plan, error) {
		if r.Node != "" {
			if g.Nodes = slices.DeleteFunc(g.Nodes, func(n *filesync.Node) bool { return n.Name != r.Node }); len(g.Nodes) == 0 {
				return nil, command.Errorf("NODE_NOT_FOUND", nil, "'%s' cannot run on '%s'", g.Resource, r.Node)
			}
		}
		return g.PlanRestore(ctx, r.Version)
	})
}

// AffectsResources implements NodeChange.
func (RestoreFiles) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *RestoreFiles) command.Descriptor {
	return command.Descriptor{
		Name:    "resource files restore",
		Usage:   "<resource id> [node=<node>] [version=<version>] [--force] [--skip-offline]",
		Summary: "Put back the files that 'sync' has replaced, test them, and reload the service.",
		Details: "The default is the newest version, on each node that has it. 'show' lists the versions. The source of the copy has none, " +
			"because its files were not changed. The files that this command replaces become a version too.",
		Examples:   []string{"web", "web node=node2 version=20270104-101500-250k3xq"},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon, NotInPcs: true, Prose: true,
		Syntax: r.Syntax("Allow replacing files that have been edited since the copy.", command.Arg(&r.ID),
			command.KeywordArgs(command.Keyword{Name: "node", Field: &r.Node}, command.Keyword{Name: "version", Field: &r.Version})),
		API: []command.API{command.NewAPI("resource.files_restore", auth.Full, command.ResourceParam(&r.ID), command.OptionalNodeParam(&r.Node),
			param.Text("version", &r.Version).Optional().Label("Version").Help("The default is the newest."),
			command.NodeOverridesParam(&r.NodeOverrides)).RequireWholeCIB().ReadsRootFiles()},
	}
})

func changeFiles(ctx context.Context, env command.Env, overrides command.NodeOverrides, id string, plan func(*filesync.Group) (*rollout.Plan, error)) error {
	g := &filesync.Group{}
	err := overrides.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		opened, err := openFiles(ctx, env, e, id)
		if err != nil {
			return nil, err
		}
		if g = opened; g.IsOwnLine == nil {
			if err := addApplication(ctx, env, g); err != nil {
				return nil, err
			}
		}
		return plan(g)
	})
	if g.Close(); err == nil && g.RestartDue != nil && g.IsOwnLine != nil {
		awaitPendingRestart(ctx, env, g.Resource, g.RestartDue)
	}
	return err
}

// addApplication makes the health check of a resource, if it has one, verify the new files.
func addApplication(ctx context.Context, env command.Env, g *filesync.Group) error {
	doc, err := env.LiveCIB(ctx)
	if err != nil {
		return err
	}
	s, err := command.NewSnapshot(doc.Copy(), env.Clock())
	if err != nil || len(s.Primitives(g.Resource)) == 0 {
		return err
	}
	r := s.Primitives(g.Resource)[0]
	health := applicationcmd.Health{Env: env, ID: g.Resource, Checks: application.ChecksOf(s.Cluster, r)}
	g.RestartsByNode, g.Reloads = r.Top().Kind == model.Clone, r.Agent().Details().Files.Server != ""
	if health.Checks == nil {
		if r.HealthCheck() != "" {
			env.Report(report.NewWarning("FILES_NOT_VERIFIED", "The files are not verified, because the check "+r.HealthCheck()+" is disabled"))
		}
		return nil
	}
	g.Application = health
	for _, n := range g.Nodes {
		n.IsServing, n.WasHealthy = health.Serves(s, n.Name), health.Passes(s, n.Name)
		// A web server's check also fails for the application behind it. That must not keep a renewed certificate from taking effect.
		n.CanVerify = health.CanVerify(s, n.Name) && (n.WasHealthy || !g.Reloads)
	}
	if !slices.ContainsFunc(g.Nodes, func(n *filesync.Node) bool { return n.CanVerify }) {
		env.Report(report.NewWarning("FILES_NOT_VERIFIED", "The files are not verified, because no node can test "+g.Resource+" now. See 'pcs why'"))
	}
	return nil
}

// awaitPendingRestart waits until the next monitors have published the effect of a reload. "pcs postgresql restart" selects its order from
// that status.
func awaitPendingRestart(ctx context.Context, env command.Env, id string, nodes []string) {
	const limit = 30 * time.Second
	if t, err := postgresqlcmd.BeginTask(ctx, env, "reload", id, limit); err == nil {
		isUnpublished := func(node string) bool { return !t.Node(node).Status.NeedsRestart }
		_ = t.Await(ctx, nodes[0], func() (bool, error) { return !slices.ContainsFunc(nodes, isUnpublished), nil }) // the files are in place anyway
	}
}

// openFiles returns the nodes that have files of a resource. id may also name a group or clone, if only one of its members has files.
func openFiles(ctx context.Context, env command.Env, e *rollout.Env, id string) (*filesync.Group, error) {
	doc, err := env.LiveCIB(ctx)
	if err != nil {
		return nil, err
	}
	members, err := env.ClusterNodes()
	if err != nil {
		return nil, err
	}
	doc = doc.Copy()
	c, err := files.Unpack(doc, env.Clock().Unix())
	if err != nil {
		return nil, err
	}
	candidates, ids, sets := primitivesOf(doc, id), []string{}, map[string]files.Set{}
	var nodes []string
	for _, node := range slices.Sorted(slices.Values(members)) {
		for _, s := range files.SetsOn(c, doc, node) {
			if slices.Contains(candidates, s.Resource) {
				ids, nodes, sets[node] = append(ids, s.Resource), append(nodes, node), s
			}
		}
	}
	switch ids = slices.Compact(slices.Sorted(slices.Values(ids))); {
	case len(candidates) > 0 && len(ids) == 0:
		return nil, command.Errorf("FILES_UNKNOWN", nil, "gpcs knows no files of '%s', or no node may run it. Add files with 'pcs resource files add'", id)
	case len(ids) != 1:
		return nil, &command.Error{Report: notOneResource(id, ids)}
	}
	g := &filesync.Group{Resource: ids[0], Env: e, Run: filesync.RunName(env.Clock(), strings.ToLower(rand.Text()[:4])),
		RestartCommand: "pcs resource restart " + ids[0]}
	if sets[nodes[0]].Server == trait.ServerPostgreSQL {
		g.RestartCommand, g.IsOwnLine = "pcs postgresql restart "+ids[0], postgresql.SharedText{}.IsOwnLine
	}
	targets, reports := e.Members(nodes, true)
	for _, t := range targets {
		g.Nodes = append(g.Nodes, &filesync.Node{Name: t.Name, IsActive: sets[t.Name].IsActive, Call: t.Files})
	}
	return g, e.Conclude(reports)
}
