package command

import (
	"context"
	"time"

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
	Wait  Wait
	// For, if not zero, is the time after which the cluster takes the nodes out of the mode again.
	For time.Duration
}

// Run implements Change.
func (r SetNodeMode) Run(ctx context.Context, env Env) error {
	set := func(doc *cib.Document) report.List { return node.SetModeForUser(doc, r.Mode, r.On, r.Nodes, r.All) }
	if r.On {
		set = expiring(env, r.For, set, r.overrides)
	} else if err := refuseDuration(r.For, "to turn "+r.Mode+" on"); err != nil {
		return err
	}
	return r.Wait.afterEditCheck(ctx, env, nil, set, func(_, after *snapshot) report.List {
		switch {
		case r.Mode != "standby" || !r.On:
			return nil
		case r.All:
			return after.stillOn(edit.KnownNodes(after.doc))
		}
		return after.stillOn(r.Nodes)
	})
}

func (r SetNodeMode) overrides(doc *cib.Document) []override.OverrideTarget {
	if r.All {
		return expiry.Targets(r.Mode, edit.KnownNodes(doc))
	}
	return expiry.Targets(r.Mode, r.Nodes)
}

var _ = declareVariants(configEdit, func(r *SetNodeMode) []Descriptor {
	describe := func(mode string, on bool, d Descriptor) Descriptor {
		d.Name, d.Fixed = "node "+choose(on, "", "un")+mode, fixed(&r.Mode, mode, fixed(&r.On, on)...)
		d.Syntax = Syntax{irregular(0, r.parse, r.print)}
		if name := "node." + mode + "_un" + mode; !on {
			d.Via = []string{name + "_all", name + "_list"}
		} else {
			d.Syntax = append(d.Syntax, accepts(opt.For))
			state := param.Bool(mode, &r.On)
			list := endpoint(name+"_list", auth.Write, state, nodeNamesParam(&r.Nodes), waitParam(&r.Wait), forParam(&r.For))
			list.PathV1 = PathV1(name)
			d.API = []API{
				endpoint(name+"_all", auth.Write, state, set(&r.All, true), waitParam(&r.Wait), forParam(&r.For)).inV1(), list,
			}
		}
		d.Syntax = append(d.Syntax, accepts(opt.All.WithHelp("Apply to all nodes."), opt.Wait, opt.File))
		return d
	}
	return []Descriptor{describe("standby", true, Descriptor{
		Usage:      "[--all | <node>...] [--for <duration>] [--wait[=n]]",
		Summary:    "Move all resources off nodes and keep them off.",
		Details:    "The default is this node. A node in standby still votes for quorum.",
		Examples:   []string{"node1 --wait", "node1 --for 2h --reason 'replace a disk'"},
		Permission: auth.Write, Plan: PlanCIB,
	}), describe("standby", false, Descriptor{
		Usage:      "[--all | <node>...] [--wait[=n]]",
		Summary:    "Allow nodes in standby to run resources again.",
		Details:    "The default is this node.",
		Examples:   []string{"node1"},
		Permission: auth.Write, Plan: PlanCIB,
	}), describe("maintenance", true, Descriptor{
		Usage:      "[--all | <node>...] [--for <duration>] [--wait[=n]]",
		Summary:    "Stop managing and monitoring the resources on nodes.",
		Details:    "The default is this node. The resources keep running.",
		Examples:   []string{"node1", "node1 --for 2h --reason 'replace a disk'"},
		Permission: auth.Write, Plan: PlanCIB,
	}), describe("maintenance", false, Descriptor{
		Usage:      "[--all | <node>...] [--wait[=n]]",
		Summary:    "Resume managing the resources on nodes.",
		Details:    "The default is this node.",
		Examples:   []string{"--all"},
		Permission: auth.Write, Plan: PlanCIB,
	})}
})

// parse selects the named nodes, all nodes, or by default this node.
func (r *SetNodeMode) parse(ctx context.Context, in *Input) error {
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
	if r.Wait = WaitFor(timeout); isLocal {
		state, err := in.LocalState(ctx)
		if err != nil {
			return err
		}
		r.Nodes = []string{state.Node}
	}
	r.For, err = in.ForOption()
	return err
}

func (r *SetNodeMode) print(l Line) Line {
	return l.arg(r.Nodes...).flag("--all", r.All).wait(r.Wait).expiresAfter(r.For)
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
func (r SetNodeAttributes) Run(ctx context.Context, env Env) error {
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

var _ = declare(configEdit, func(r *SetNodeAttributes) Descriptor {
	return Descriptor{
		Name:       "node attribute",
		Usage:      nodeValuesUsage,
		Summary:    "Show or set node attributes.",
		Details:    "An empty value removes an attribute.",
		Examples:   []string{"node1 rack=2", "--name rack"},
		Permission: auth.Write, Plan: PlanCIB,
		Syntax: Syntax{listNodeValues(false), optionalArg(&r.Node), pairArgs(0, &r.Values),
			force("Do not fail if an attribute to remove does not exist.", &r.AllowMissing),
			accepts(attributeFilter, opt.File, opt.OutputFormat)},
		API: []API{endpoint("node.attribute", auth.Write,
			nodeParam(&r.Node), param.RequiredPairs("attributes", &r.Values), param.Force(&r.AllowMissing))},
	}
})

// SetNodeUtilization sets utilization attributes of a node. An empty value removes an attribute.
type SetNodeUtilization struct {
	Node   string
	Values edit.Pairs
}

// Run implements Change.
func (r SetNodeUtilization) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return append(node.UtilizationWarning(doc), node.SetUtilization(doc, r.Node, r.Values)...)
	})
}

var _ = declare(configEdit, func(r *SetNodeUtilization) Descriptor {
	values := pairArgs(0, &r.Values)
	values.parse = r.parseValues
	return Descriptor{
		Name:       "node utilization",
		Usage:      nodeValuesUsage,
		Summary:    "Show or set the capacity that nodes provide to resources.",
		Details:    "Values are integers. An empty value removes an attribute.",
		Examples:   []string{"node1 cpu=8 memory=16384"},
		Permission: auth.Write, Plan: PlanCIB,
		Syntax: Syntax{listNodeValues(true), optionalArg(&r.Node), values,
			accepts(attributeFilter, opt.File, opt.Force.Ignored(), opt.OutputFormat)},
		API: []API{endpoint("node.utilization", auth.Write, nodeParam(&r.Node), utilizationParam(&r.Values))},
	}
})

func (r *SetNodeUtilization) parseValues(ctx context.Context, in *Input) (syntaxErr error) {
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
func listNodeValues(utilization bool) Term {
	return check(func(_ context.Context, in *Input) error {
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
		show := ShowNodeValues{Utilization: utilization, Node: in.next(), Name: name, Format: format}
		if format != "text" && (hasName || show.Node != "") {
			return grammar.Fail("filtering is not supported with --output-format=cmd|json")
		}
		return in.resultIn(show)
	})
}
