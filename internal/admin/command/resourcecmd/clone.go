package resourcecmd

import (
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/idempotent"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// CloneResource puts a resource or a group into a clone.
type CloneResource struct {
	ID    string
	Clone resource.Clone
	Force bool
	Wait  command.Wait
	// IfMissing accepts an existing clone that has the requested settings.
	IfMissing bool
}

// Run implements Change.
func (r CloneResource) Run(ctx context.Context, env command.Env) error {
	return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		if r.IfMissing && idempotent.IsClonedAs(doc, r.ID, r.Clone) {
			return nil
		}
		if out := resource.Cloneable(doc, r.ID); out.Failed() {
			return out
		}
		var loaded report.List
		out := resource.CloneResource(doc, r.ID, r.Clone, func(name metadata.Name) metadata.Agent {
			agent, reports := command.LoadAgent(ctx, env, name, report.Force, r.Force)
			loaded = append(loaded, reports...)
			return agent
		}, r.Force)
		if loaded.Failed() {
			return loaded.MarkFatal()
		}
		return append(loaded, out...)
	})
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *CloneResource) []command.Descriptor {
	describe := func(name, summary string, apis ...command.API) command.Descriptor {
		return command.Descriptor{
			Name:       "resource " + name,
			Usage:      "<resource id | group id> [<clone id>] [meta <clone meta options>] [--wait[=n]]",
			Summary:    summary,
			Details:    "The clone ID defaults to the resource ID followed by '-clone'.",
			Examples:   []string{"db meta clone-max=2"},
			Permission: auth.Write, Plan: command.PlanCIB,
			Fixed: command.Fixed(&r.Clone.Promotable, name == "promotable"),
			Syntax: command.Syntax{command.Arg(&r.ID), command.Irregular(0, r.parse, r.print),
				command.Force("Allow meta attributes that the agent does not support.", &r.Force), command.Accepts(opt.File),
				command.Flag(opt.IfNotExists, &r.IfMissing), command.Accepts(opt.Wait)},
			Form: func(*command.Input) grammar.Form { return cloneForm(&r.Clone, new(bool)) }, FormAt: 1,
			API: apis,
		}
	}
	promotable := describe("promotable", "Run a resource or a group on several nodes, with some instances promoted.")
	promotable.Via = []string{"resource.clone"}
	return []command.Descriptor{
		describe("clone", "Run a resource or a group on several nodes at once.", command.NewAPI("resource.clone", auth.Write,
			command.ResourceParam(&r.ID), cloneOptionsParam(&r.Clone).Optional(), command.WaitParam(&r.Wait), param.Force(&r.Force))),
		promotable,
	}
})

func cloneOptionsParam(clone *resource.Clone) param.Param {
	return param.Pairs("clone_meta_options", &clone.Meta).Label("Clone options").Options("clone")
}

// parse also reads --wait, because pcs reports an invalid --wait before invalid arguments.
func (r *CloneResource) parse(ctx context.Context, in *command.Input) (err error) {
	bare := false // true if meta attributes are given without the keyword "meta"
	syntaxErr := cloneForm(&r.Clone, &bare).Read(in.Args)
	if r.Wait, err = in.ResourceWaitOption(); err != nil {
		return err
	}
	if bare || syntaxErr != nil { // pcs reports an unsuitable resource before a syntax error
		doc, err := in.ReadCIB(ctx)
		if err != nil {
			return err
		}
		if out := resource.Cloneable(doc, r.ID); out.Failed() && !in.Has(opt.IfNotExists.Name()) {
			return in.Conclude(out)
		}
	}
	if bare {
		in.Deprecated("DEPRECATED_SYNTAX", "configuring meta attributes without specifying the 'meta' "+
			"keyword is deprecated and will be removed in a future release")
	}
	return syntaxErr
}

func (r *CloneResource) print(l command.Line) command.Line {
	return l.Arg(r.Clone.ID).Pairs("meta", r.Clone.Meta).Wait(r.Wait)
}

// cloneForm returns the syntax of the arguments that follow the ID of the resource to clone. Parsing fills in clone,
// and sets *bare if meta attributes are given without the keyword "meta".
func cloneForm(clone *resource.Clone, bare *bool) grammar.Form {
	return grammar.Form{
		{Name: "op", Read: func(*grammar.Clause) error {
			return grammar.Fail("op settings must be changed on base resource, not the clone")
		}},
		{Read: func(s *grammar.Clause) (err error) {
			var options []string
			clone.ID, options = cutCloneID(s.Args)
			*bare = len(options) > 0
			if meta := s.After("meta"); meta != nil {
				options = append(options, meta.Args...)
			}
			clone.Meta, err = grammar.ParsePairs(options)
			return err
		}},
		{Name: "meta", Takes: "meta options..."},
	}
}

// cutCloneID splits off the optional clone ID that precedes the options of a clone.
func cutCloneID(args []string) (string, []string) {
	if len(args) > 0 && !strings.Contains(args[0], "=") {
		return args[0], args[1:]
	}
	return "", args
}

// UncloneResource removes the clone around a resource or a group.
type UncloneResource struct {
	ID   string
	Wait command.Wait
}

// Run implements Change.
func (r UncloneResource) Run(ctx context.Context, env command.Env) error {
	return r.Wait.AfterEdit(ctx, env, []string{r.ID}, func(doc *cib.Document) report.List {
		return resource.Unclone(doc, r.ID)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *UncloneResource) command.Descriptor {
	return command.Descriptor{
		Name:       "resource unclone",
		Usage:      "<clone id | resource id | group id> [--wait[=n]]",
		Summary:    "Delete a clone, and keep its resource or group as a single instance.",
		Examples:   []string{"db-clone"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Accepts(opt.File), command.WaitOption(&r.Wait)},
		API:    []command.API{command.NewAPI("resource.unclone", auth.Write, command.ResourceParam(&r.ID), command.WaitParam(&r.Wait))},
	}
})
