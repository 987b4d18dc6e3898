package filescmd

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/filesync"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/filepaths"
)

// ChangeFilePaths adds paths to the files of a resource, excludes paths, or removes such rules.
type ChangeFilePaths struct {
	ID     string
	Paths  []string
	Effect string // filepaths.Include or filepaths.Exclude; empty to remove the rules
}

// Run implements Change.
func (r ChangeFilePaths) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		ids := primitivesOf(doc, r.ID)
		switch {
		case len(r.Paths) == 0:
			return report.List{report.Stop("REQUIRED_OPTIONS_ARE_MISSING", "Name at least one path")}
		case r.Effect == "" && len(ids) == 0: // the rules outlive their resource
			return files.RemoveRules(doc, r.ID, r.Paths)
		case len(ids) != 1:
			return report.List{notOneResource(r.ID, ids)}
		case r.Effect == "":
			return files.RemoveRules(doc, ids[0], r.Paths)
		case cib.IsTag(cib.FindResource(doc, ids[0]).Parent(), "bundle"):
			return report.Fatalf("'%s' runs in a bundle, whose files gpcs cannot reach", ids[0])
		}
		return files.AddRules(doc, ids[0], r.Effect, r.Paths)
	})
}

func primitivesOf(doc *cib.Document, id string) (ids []string) {
	if resource := cib.FindResource(doc, id); resource != nil {
		for _, p := range cib.Primitives(resource) {
			ids = append(ids, cib.ID(p))
		}
	}
	return ids
}

func notOneResource(id string, members []string) report.Report {
	if len(members) == 0 {
		return report.Stop("ID_NOT_FOUND", "resource '"+id+"' does not exist. Run 'pcs resource' to list the resources")
	}
	return report.Stop("ID_BELONGS_TO_UNEXPECTED_TYPE", "'"+id+"' has several members. Name one of "+report.Quote(members))
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *ChangeFilePaths) (all []command.Descriptor) {
	for _, v := range []struct{ verb, effect, summary, details, example string }{
		{"add", filepaths.Include, "Add files or directories to those that must be the same on all nodes.",
			"The configuration of nginx, Apache, HAProxy, PostgreSQL and systemd units needs no such command. Nothing is copied before 'sync'.",
			"web /var/www/shop /etc/pki/shop"},
		{"exclude", filepaths.Exclude, "Exclude files or directories that may differ between the nodes.",
			"A path may have the wildcards * and ?, which do not match a slash.", "web /var/www/shop/cache '/etc/nginx/conf.d/*.local.conf'"},
		{"remove", "", "Forget that paths were added or excluded.", "No file is deleted.", "web /var/www/shop"},
	} {
		all = append(all, command.Descriptor{
			Name: "resource files " + v.verb, Usage: "<resource id> <path>...", Summary: v.summary, Details: v.details, Examples: []string{v.example},
			Permission: auth.Full, Plan: command.PlanCIB, NotInPcs: true, Prose: true, Fixed: command.Fixed(&r.Effect, v.effect),
			Syntax: command.Syntax{command.Arg(&r.ID), command.Args(1, &r.Paths), command.Accepts(opt.File)},
			API: []command.API{command.NewAPI("resource.files_"+v.verb, auth.Full, command.ResourceParam(&r.ID),
				param.List("paths", &r.Paths).Label("Paths"), command.SetParam(&r.Effect, v.effect))},
		})
	}
	return all
})

// ShowFiles describes the files of a resource on each node.
type ShowFiles struct{ ID string }

// Query implements Query. The result is a filesync.Overview.
func (r ShowFiles) Query(ctx context.Context, env command.Env) (any, error) {
	e, err := env.Rollout()
	if err != nil {
		return nil, err
	}
	g, err := openFiles(ctx, env, command.NodeOverrides{SkipOffline: true}.ApplyTo(e), r.ID)
	if err != nil {
		return nil, err
	}
	doc, err := env.LiveCIB(ctx)
	if err != nil {
		return nil, err
	}
	return g.Overview(ctx, filepaths.Read(doc)), nil
}

var _ = command.Declare(command.Plain, func(r *ShowFiles) command.Descriptor {
	return command.Descriptor{
		Name:       "resource files show",
		Usage:      "<resource id> [--output-format text|json]",
		Summary:    "Show which files must be the same on all nodes, and which versions are kept.",
		Details:    "The output also lists the omitted paths, and the links and includes that point to other files.",
		Examples:   []string{"web"},
		Permission: auth.Full, Delegate: command.ToDaemon, ReadOnly: true, NotInPcs: true,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Accepts(opt.TextOrJSON)},
		API:    []command.API{command.NewAPI("resource.files_show", auth.Full, command.ResourceParam(&r.ID)).RequireWholeCIB()},
	}
})

// CompareFiles returns the differences between the files of a resource on one node and on the others.
type CompareFiles struct {
	ID   string
	From string // empty for this node
}

// Query implements Query. The result is a filesync.Comparison.
func (r CompareFiles) Query(ctx context.Context, env command.Env) (any, error) {
	e, err := env.Rollout()
	if err != nil {
		return nil, err
	}
	g, err := openFiles(ctx, env, command.NodeOverrides{SkipOffline: true}.ApplyTo(e), r.ID)
	if err != nil {
		return nil, err
	}
	from, err := sourceNode(ctx, env, g, r.From)
	if err != nil {
		return nil, err
	}
	return g.Compare(ctx, from)
}

var _ = command.Declare(command.Plain, func(r *CompareFiles) command.Descriptor {
	return command.Descriptor{
		Name:    "resource files diff",
		Usage:   "<resource id> [from=<node>] [--output-format text|json]",
		Summary: "Show how the files of a resource differ between this node and the others.",
		Details: "from selects another node for the comparison. The lines that differ are shown for small text files, but never for private " +
			"keys. Differences do not affect the exit status.",
		Examples:   []string{"web", "db from=node2"},
		Permission: auth.Full, Delegate: command.ToDaemon, ReadOnly: true, NotInPcs: true,
		Syntax: command.Syntax{command.Arg(&r.ID), command.KeywordArgs(command.Keyword{Name: "from", Field: &r.From}), command.Accepts(opt.TextOrJSON)},
		API:    []command.API{command.NewAPI("resource.files_diff", auth.Full, command.ResourceParam(&r.ID), sourceParam(&r.From)).RequireWholeCIB()},
	}
})

func sourceParam(field *string) param.Param {
	return param.Text("from", field).Optional().Label("Source node").Refers("node").Help("The default is the node that gets the request.")
}

// sourceNode returns the named node, or else this one. It fails unless the group has that node.
func sourceNode(ctx context.Context, env command.Env, g *filesync.Group, name string) (string, error) {
	if name == "" {
		state, err := env.LocalState(ctx)
		if err != nil {
			return "", err
		}
		name = state.Node
	}
	var names []string
	for _, n := range g.Nodes {
		names = append(names, n.Name)
	}
	if !slices.Contains(names, name) {
		return "", command.Errorf("NODE_NOT_FOUND", nil, "'%s' cannot run on '%s'. Name one of %s with from=NODE", g.Resource, name, strings.Join(names, ", "))
	}
	return name, nil
}
