package resourcecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/controller"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
)

// ForgetHistory deletes operation history, so that the cluster probes the resources again.
// Its messages and their order match crm_resource, because scripts parse them.
type ForgetHistory struct {
	// Resource, Node, Operation and Interval select the history. An empty field selects everything.
	Resource, Node, Operation, Interval string
	// OnlyFailed selects failed operations ("cleanup") instead of all operations ("refresh").
	OnlyFailed bool
	// Strict limits the command to Resource itself, instead of its whole group or clone.
	Strict bool
	// AllowManyProbes allows a refresh that causes more than maxRefreshProbes probes.
	AllowManyProbes bool
	// Stonith selects "pcs stonith" for the command line that is recorded in the history. It has no other effect.
	Stonith bool
}

const maxRefreshProbes = 100

// StartHint tells the user how to start a stopped cluster.
const StartHint = "the cluster is stopped on this node, to start it type: pcs cluster start"

// Run implements Change.
func (r ForgetHistory) Run(ctx context.Context, env command.Env) error {
	view, err := env.ClusterView(ctx, r.failure("crm_resource: Could not connect to the CIB: Transport endpoint is not connected\n"+
		"Error performing operation: Not connected\n"+StartHint))
	if err != nil {
		return err
	}
	const notFound = "crm_resource: %s '%s' not found\nError performing operation: No such object"
	intervalMS, isInterval := value.Milliseconds(r.Interval)
	switch {
	case r.Interval != "" && (!isInterval || intervalMS < 0):
		return r.failure(fmt.Sprintf("invalid interval '%s': expected a duration such as 30s", r.Interval))
	case r.Node != "" && !slices.ContainsFunc(view.Nodes, func(n *status.Node) bool { return n.Name == r.Node }):
		return r.failure(fmt.Sprintf(notFound, "Node", r.Node))
	case r.Resource != "" && view.Resource(r.Resource) == nil:
		return r.failure(fmt.Sprintf(notFound, "Resource", r.Resource))
	}
	if slices.ContainsFunc(view.Nodes, func(n *status.Node) bool { return !n.Online }) {
		r.warnOfAbsentNodes(ctx, env)
	}
	if r.Resource == "" {
		return r.forgetAll(ctx, env, view)
	}
	return r.forgetResource(ctx, env, view)
}

// warnOfAbsentNodes names the selected nodes that have left resources running.
func (r ForgetHistory) warnOfAbsentNodes(ctx context.Context, env command.Env) {
	doc, err := env.LiveCIB(ctx)
	if err != nil {
		return // the request itself reports why
	}
	for _, record := range leftrunning.Absent(doc) {
		if r.Node == "" || r.Node == record.Node {
			env.Report(report.NewWarning("RESOURCES_STILL_ON_NODE",
				"The history of an offline node's active resources is kept. "+status.LeftRunning(record).Warning()))
		}
	}
}

func (r ForgetHistory) code() string {
	return command.Choose(r.OnlyFailed, "RESOURCE_CLEANUP", "RESOURCE_REFRESH")
}

func (r ForgetHistory) failure(reason string) error {
	return command.Errorf(r.code()+"_ERROR", report.Payload{"reason": reason, "resource": r.Resource, "node": r.Node}, "Unable to %s %s\n%s",
		command.Choose(r.OnlyFailed, "forget failed operations", "delete history"),
		command.Choose(r.Resource == "", "of resources", "of resource: "+r.Resource), reason)
}

func (r ForgetHistory) send(ctx context.Context, env command.Env, resource, node string) error {
	request := api.RefreshRequest{Resource: resource, Node: node, Operation: r.Operation, Failed: r.OnlyFailed}
	if r.Interval != "" {
		intervalMS, _ := value.Milliseconds(r.Interval) // already validated by Run
		request.Interval = strconv.FormatInt(intervalMS, 10)
	}
	var err error
	if env.DryRun() {
		env.Assume(func(doc *cib.Document, now time.Time) {
			err = decisions.Refresh(doc, now, controller.Refresh{Resource: resource, Node: node,
				Operation: request.Operation, Interval: request.Interval, Failed: request.Failed})
		})
	} else {
		err = env.Refresh(ctx, request)
	}
	if err != nil {
		return r.failure(err.Error())
	}
	return nil
}

func (r ForgetHistory) progress(env command.Env, text string) {
	env.Report(report.NewInfo(r.code()+"_PROGRESS", text))
}

const lastReply = "Waiting for 1 reply from the controller\n... got reply (done)"

func (r ForgetHistory) forgetAll(ctx context.Context, env command.Env, view *status.View) error {
	if !r.OnlyFailed && r.Node == "" && view.Summary.Instances*len(view.Nodes) > maxRefreshProbes && !r.AllowManyProbes {
		return command.Forceable("RESOURCE_REFRESH_TOO_TIME_CONSUMING", fmt.Sprintf("Deleting history of all resources on all nodes will "+
			"execute more than %d operations in the cluster, which may negatively impact the responsiveness of the cluster. "+
			"Consider specifying resource and/or node", maxRefreshProbes))
	}
	if err := r.send(ctx, env, "", r.Node); err != nil {
		return err
	}
	if r.OnlyFailed {
		r.progress(env, "Cleaned up all resources on "+cmp.Or(r.Node, "all nodes"))
		if len(view.Failed) == 0 {
			return nil
		}
	}
	r.progress(env, lastReply)
	return nil
}

// forgetResource deletes the resource's operation history on each node that has any.
func (r ForgetHistory) forgetResource(ctx context.Context, env command.Env, view *status.View) error {
	type target struct {
		resource, node string
		expectsReply   bool
	}
	var targets []target
	for _, primitive := range view.Resource(r.Resource).HistoryOwners(r.Strict) {
		for _, n := range slices.Backward(view.NodesWithHistory(primitive)) {
			if r.Node == "" || r.Node == n.Name {
				targets = append(targets, target{primitive.ID, n.Name, !r.OnlyFailed || view.HasFailed(primitive, n)})
			}
		}
	}
	for i, t := range targets {
		if err := r.send(ctx, env, t.resource, t.node); err != nil {
			return err
		}
		r.progress(env, fmt.Sprintf("Cleaned up %s on %s", t.resource, t.node))
		if t.expectsReply {
			r.progress(env, command.Choose(i == len(targets)-1, lastReply, "... got reply"))
		}
	}
	return nil
}

var _ = command.DeclareVariants(command.Plain, func(r *ForgetHistory) []command.Descriptor {
	strict := command.Flag(opt.Strict.WithHelp("Apply only to the named resource, not to its whole group or clone."), &r.Strict)
	api := func(k resourceKind, name string, operation, interval param.Param, more ...param.Param) []command.API {
		return []command.API{command.NewAPI(k.group+"."+name, auth.Write, append(more, k.asID(param.Text(k.id(), &r.Resource)).Optional(),
			command.OptionalNodeParam(&r.Node), operation.Optional(), interval.Optional(),
			param.Bool("strict", &r.Strict).Optional())...)}
	}
	cleanup := forEachKind(func(k resourceKind) command.Descriptor {
		return command.Descriptor{
			Name:       k.group + " cleanup",
			Usage:      "[<resource id>] [node=<node>] [operation=<operation> [interval=<interval>]] [--strict]",
			Summary:    "Clear failed operations and fail counts, then probe the affected resources again.",
			Details:    "The default is all resources on all nodes.",
			Examples:   []string{"", "node=node1 operation=monitor"},
			Permission: auth.Write, Plan: command.PlanEffects,
			Fixed:  command.Fixed(&r.Stonith, k.stonith, command.Fixed(&r.OnlyFailed, true)...),
			Syntax: command.Syntax{r.selectorArgs("node", "operation", "interval"), strict, command.Accepts(opt.RequestTimeout)},
			API:    api(k, "cleanup", param.Text("operation", &r.Operation), param.Text("interval", &r.Interval)),
		}
	})
	return append(cleanup, forEachKind(func(k resourceKind) command.Descriptor {
		return command.Descriptor{
			Name:       k.group + " refresh",
			Usage:      "[<resource id>] [node=<node>] [--strict]",
			Summary:    "Clear the whole operation history of resources, then probe them again.",
			Details:    "The default is all resources on all nodes. Use 'cleanup' to clear only failures.",
			Examples:   []string{"node=node1"},
			Permission: auth.Write, Plan: command.PlanEffects,
			Fixed: command.Fixed(&r.Stonith, k.stonith),
			Syntax: command.Syntax{command.Check(warnAboutFull), r.selectorArgs("node"),
				command.Force("Continue even if this causes a large number of probes.", &r.AllowManyProbes),
				command.Accepts(opt.Full.WithHelp("Deprecated, because refreshing all nodes is the default. pcs 0.12 rejects this option.")),
				strict, command.Accepts(opt.RequestTimeout)},
			API: api(k, "refresh", notInRefresh("operation"), notInRefresh("interval"), param.Force(&r.AllowManyProbes)),
		}
	})...)
})

// selectorArgs returns the term for "[<resource id>] [<name>=<value>]...", with the given names.
func (r *ForgetHistory) selectorArgs(names ...string) command.Term {
	parse := func(_ context.Context, in *command.Input) error {
		id, options, err := grammar.ResourceAndOptions(in.Args, names...)
		r.Resource, r.Node, r.Operation, r.Interval = id, options["node"], options["operation"], options["interval"]
		return err
	}
	return command.Irregular(0, parse, func(l command.Line) command.Line {
		return l.Arg(r.Resource).Pair("node", r.Node).Pair("operation", r.Operation).Pair("interval", r.Interval)
	})
}

// warnAboutFull warns about "refresh --full". Earlier releases accept the option, so scripts may use it.
func warnAboutFull(_ context.Context, in *command.Input) error {
	if in.Has("--full") {
		in.Deprecated("DEPRECATED_OPTION", "Option '--full' is deprecated and might be removed in a future release, "+
			"the history of all resources is deleted if no resource is specified")
	}
	return nil
}

// notInRefresh returns a parameter of "cleanup" that must be null in "refresh".
func notInRefresh(name string) param.Param {
	return param.Custom(name, api.ParamJSON, func(p *param.Values, name string) {
		if p.Has(name) {
			p.WrongType(name, "null: a refresh applies to all operations")
		}
	})
}
