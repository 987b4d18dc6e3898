package nodecmd

import (
	"context"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/expiry"
	"gpcs/internal/admin/node"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/override"
)

// SetNodeMode puts nodes into standby or maintenance mode, or takes them out of it.
type SetNodeMode struct {
	Mode  string // "standby" or "maintenance"
	On    bool
	Nodes []string
	All   bool // all nodes instead of Nodes
	Wait  command.Wait
	// For, if not zero, is the time after which the cluster takes the nodes out of the mode again.
	For time.Duration
}

// Run implements Change.
func (r SetNodeMode) Run(ctx context.Context, env command.Env) error {
	set := func(doc *cib.Document) report.List { return node.SetModeForUser(doc, r.Mode, r.On, r.Nodes, r.All) }
	if r.On {
		set = command.Expiring(env, r.For, set, r.overrides)
	} else if err := command.RefuseDuration(r.For, "to turn "+r.Mode+" on"); err != nil {
		return err
	}
	return r.Wait.AfterEditCheck(ctx, env, nil, set, func(_, after *command.Snapshot) report.List {
		switch {
		case r.Mode != "standby" || !r.On:
			return nil
		case r.All:
			return after.StillOn(edit.KnownNodes(after.Doc))
		}
		return after.StillOn(r.Nodes)
	})
}

func (r SetNodeMode) overrides(doc *cib.Document) []override.OverrideTarget {
	if r.All {
		return expiry.Targets(r.Mode, edit.KnownNodes(doc))
	}
	return expiry.Targets(r.Mode, r.Nodes)
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *SetNodeMode) []command.Descriptor {
	describe := func(mode string, on bool, d command.Descriptor) command.Descriptor {
		d.Name, d.Fixed = "node "+command.Choose(on, "", "un")+mode, command.Fixed(&r.Mode, mode, command.Fixed(&r.On, on)...)
		d.Syntax = command.Syntax{command.Irregular(0, r.parse, r.print)}
		if name := "node." + mode + "_un" + mode; !on {
			d.Via = []string{name + "_all", name + "_list"}
		} else {
			d.Syntax = append(d.Syntax, command.Accepts(opt.For))
			state := param.Bool(mode, &r.On)
			list := command.NewAPI(name+"_list", auth.Write, state, command.NodeNamesParam(&r.Nodes), command.WaitParam(&r.Wait), command.ForParam(&r.For))
			list.PathV1 = command.PathV1(name)
			d.API = []command.API{
				command.NewAPI(name+"_all", auth.Write, state, command.SetParam(&r.All, true), command.WaitParam(&r.Wait), command.ForParam(&r.For)).InV1(),
				list,
			}
		}
		d.Syntax = append(d.Syntax, command.Accepts(opt.All.WithHelp("Apply to all nodes."), opt.Wait, opt.File))
		return d
	}
	return []command.Descriptor{describe("standby", true, command.Descriptor{
		Usage:      "[--all | <node>...] [--for <duration>] [--wait[=n]]",
		Summary:    "Move all resources off nodes and keep them off.",
		Details:    "The default is this node. A node in standby still votes for quorum.",
		Examples:   []string{"node1 --wait", "node1 --for 2h --reason 'replace a disk'"},
		Permission: auth.Write, Plan: command.PlanCIB,
	}), describe("standby", false, command.Descriptor{
		Usage:      "[--all | <node>...] [--wait[=n]]",
		Summary:    "Allow nodes in standby to run resources again.",
		Details:    "The default is this node.",
		Examples:   []string{"node1"},
		Permission: auth.Write, Plan: command.PlanCIB,
	}), describe("maintenance", true, command.Descriptor{
		Usage:      "[--all | <node>...] [--for <duration>] [--wait[=n]]",
		Summary:    "Stop managing and monitoring the resources on nodes.",
		Details:    "The default is this node. The resources keep running.",
		Examples:   []string{"node1", "node1 --for 2h --reason 'replace a disk'"},
		Permission: auth.Write, Plan: command.PlanCIB,
	}), describe("maintenance", false, command.Descriptor{
		Usage:      "[--all | <node>...] [--wait[=n]]",
		Summary:    "Resume managing the resources on nodes.",
		Details:    "The default is this node.",
		Examples:   []string{"--all"},
		Permission: auth.Write, Plan: command.PlanCIB,
	})}
})

// parse selects the named nodes, all nodes, or by default this node.
func (r *SetNodeMode) parse(ctx context.Context, in *command.Input) error {
	r.Nodes, r.All = in.Args, in.Has("--all")
	isLocal := len(r.Nodes) == 0 && !r.All
	switch {
	case len(r.Nodes) > 0 && r.All:
		return grammar.Fail("Cannot specify both --all and a list of nodes.")
	case isLocal && in.Offline():
		return grammar.Fail("Node(s) must be specified if -f is used")
	}
	timeout, err := in.WaitSeconds()
	if err != nil {
		return err
	}
	if r.Wait = command.WaitFor(timeout); isLocal {
		state, err := in.LocalState(ctx)
		if err != nil {
			return err
		}
		r.Nodes = []string{state.Node}
	}
	r.For, err = in.ForOption()
	return err
}

func (r *SetNodeMode) print(l command.Line) command.Line {
	return l.Arg(r.Nodes...).Flag("--all", r.All).Wait(r.Wait).ExpiresAfter(r.For)
}

// SetNodeAttributes sets permanent attributes of a node. An empty value removes an attribute.
type SetNodeAttributes struct {
	Node         string
	Values       edit.Pairs
	AllowMissing bool // allow removing an attribute that is not set
}

// MissingAttributeError means that SetNodeAttributes was asked to remove an attribute that is not set. The error has
// already been reported to the user.
type MissingAttributeError struct{ error }

// Unwrap returns the error of the edit.
func (e MissingAttributeError) Unwrap() error { return e.error }

// Run implements Change.
func (r SetNodeAttributes) Run(ctx context.Context, env command.Env) error {
	missing := false
	err := env.EditCIB(ctx, func(doc *cib.Document) report.List {
		out := node.SetAttributes(doc, r.Node, r.Values, r.AllowMissing)
		missing = len(out) > 0 && out[0].Code == node.ErrNoAttribute
		return out
	})
	if err != nil && missing {
		return MissingAttributeError{err}
	}
	return err
}

var _ = command.Declare(command.ConfigEdit, func(r *SetNodeAttributes) command.Descriptor {
	return command.Descriptor{
		Name:       "node attribute",
		Usage:      nodeValuesUsage,
		Summary:    "Show or set node attributes.",
		Details:    "An empty value removes an attribute.",
		Examples:   []string{"node1 rack=2", "--name rack"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{listNodeValues(false), command.OptionalArg(&r.Node), command.PairArgs(0, &r.Values),
			command.Force("Do not fail if an attribute to remove does not exist.", &r.AllowMissing),
			command.Accepts(attributeFilter, opt.File, opt.OutputFormat)},
		API: []command.API{command.NewAPI("node.attribute", auth.Write,
			command.NodeParam(&r.Node), param.RequiredPairs("attributes", &r.Values), param.Force(&r.AllowMissing))},
	}
})

// SetNodeUtilization sets utilization attributes of a node. An empty value removes an attribute.
type SetNodeUtilization struct {
	Node   string
	Values edit.Pairs
}

// Run implements Change.
func (r SetNodeUtilization) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return append(node.UtilizationWarning(doc), node.SetUtilization(doc, r.Node, r.Values)...)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *SetNodeUtilization) command.Descriptor {
	values := command.PairArgs(0, &r.Values)
	values.Parse = r.parseValues
	return command.Descriptor{
		Name:       "node utilization",
		Usage:      nodeValuesUsage,
		Summary:    "Show or set the capacity that nodes provide to resources.",
		Details:    "Values are integers. An empty value removes an attribute.",
		Examples:   []string{"node1 cpu=8 memory=16384"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{listNodeValues(true), command.OptionalArg(&r.Node), values,
			command.Accepts(attributeFilter, opt.File, opt.Force.Ignored(), opt.OutputFormat)},
		API: []command.API{command.NewAPI("node.utilization", auth.Write, command.NodeParam(&r.Node), command.UtilizationParam(&r.Values))},
	}
})

func (r *SetNodeUtilization) parseValues(ctx context.Context, in *command.Input) (syntaxErr error) {
	if r.Values, syntaxErr = grammar.ParsePairs(in.Args); syntaxErr == nil {
		return nil
	}
	doc, err := in.ReadCIB(ctx)
	if err != nil {
		return err
	}
	in.Report(node.UtilizationWarning(doc)...) // pcs prints this warning before the syntax error
	return syntaxErr
}

// ShowNodeValues lists the attributes or the utilization of nodes.
type ShowNodeValues struct {
	Utilization bool
	Node, Name  string // filters; empty for all nodes or all attributes
	Format      string // see Input.OutputFormat
}

const nodeValuesUsage = "[[<node>] [--name <name>] | <node> <name>=<value>...]"

var attributeFilter = opt.Name.WithHelp("Show only this attribute.")

// listNodeValues returns a term that results in a ShowNodeValues if the command line has no values to set.
func listNodeValues(utilization bool) command.Term {
	return command.Check(func(_ context.Context, in *command.Input) error {
		format, err := in.OutputFormat()
		name, hasName := in.Value("--name")
		switch hasValues := len(in.Args) > 1; {
		case err != nil:
			return err
		case hasValues && (hasName || in.Has("--output-format")):
			return grammar.ErrUsage
		case hasValues:
			return nil
		}
		show := ShowNodeValues{Utilization: utilization, Node: in.Next(), Name: name, Format: format}
		if format != "text" && (hasName || show.Node != "") {
			return grammar.Fail("filtering is not supported with --output-format=cmd|json")
		}
		return in.ResultIn(show)
	})
}
