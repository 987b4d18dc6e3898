package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/resource"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools/crmsimulate"
	"gpcs/internal/engine/sched"
)

func newRelocate() *subcommand.Command {
	return subcommand.Group(command.Descriptor{
		Name:    "resource relocate",
		Summary: "Move resources to their preferred nodes, ignoring stickiness.",
	}, newRelocateDryRun(), newRelocateShow())
}

func newRelocateDryRun() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "resource relocate dry-run",
		Usage:      "[<resource id>]...",
		Summary:    "Show what 'relocate run' would do.",
		Syntax:     command.Options(opt.File),
		Examples:   []string{"web"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, relocateDryRun)
}

func newRelocateShow() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "resource relocate show",
		Summary:    "Show the resources and where they would run without stickiness.",
		Examples:   []string{""},
		Permission: auth.Read,
	}, subcommand.WithoutArgs(relocateShow))
}

// cibWithoutStickiness returns a copy of the CIB in which the given resources, or all resources if ids is empty, have
// no stickiness. It also returns the IDs of the affected resources.
func cibWithoutStickiness(ctx context.Context, c *console.Call, ids []string) (doc *cib.Document, touched []string, err error) {
	live, err := c.ReadCIB(ctx)
	if err != nil {
		return nil, nil, err
	}
	doc = live.Copy()
	touched, reports := resource.ClearStickiness(doc, ids)
	if reports.Failed() {
		return nil, nil, c.Conclude(report.List{report.Stop("RESOURCE_NOT_FOUND", reports[0].Text)})
	}
	return doc, touched, nil
}

// preferredNodes runs the scheduler without stickiness, and returns the nodes to which the given resources would
// move. An empty list selects all resources.
func preferredNodes(ctx context.Context, c *console.Call, ids []string) ([]resource.BestNode, error) {
	if err := resourcecmd.CheckKind(ctx, c, ids, false, ""); err != nil {
		return nil, err
	}
	doc, touched, err := cibWithoutStickiness(ctx, c, ids)
	if err != nil {
		return nil, err
	}
	s := crmsimulate.NewSimulation(c, doc)
	result, err := sched.Schedule(doc, sched.Options{Now: s.Now.Unix()})
	if err != nil {
		return nil, console.Fail("unable to simulate changes in CIB: %v", err)
	}
	return transitionTargets(result, func(id string) bool { return len(ids) == 0 || slices.Contains(touched, id) }), nil
}

// transitionTargets returns the node on which the transition starts or promotes each instance of the wanted resources.
func transitionTargets(result *sched.Result, wanted func(id string) bool) []resource.BestNode {
	var keys []string
	found := map[string]resource.BestNode{}
	for _, synapse := range result.Graph.Synapses {
		for _, a := range synapse.Actions {
			if a.Rsc == nil || !slices.Contains([]string{"start", "migrate_from", "promote"}, a.Operation) {
				continue
			}
			key := a.Rsc.LongID
			if key == "" {
				key = a.Rsc.ID
			}
			id, _, _ := strings.Cut(a.Rsc.ID, ":")
			if !wanted(id) {
				continue
			}
			w, seen := found[key]
			if !seen {
				keys = append(keys, key)
			}
			if w.Promoted && a.Operation != "promote" {
				continue // a promotion takes precedence over a start
			}
			found[key] = resource.BestNode{Resource: id, Node: a.Node, Promoted: a.Operation == "promote"}
		}
	}
	var list []resource.BestNode
	for _, k := range keys {
		list = append(list, found[k])
	}
	return list
}

func relocateDryRun(ctx context.Context, c *console.Call) error {
	targets, err := preferredNodes(ctx, c, c.Args)
	if err != nil || len(targets) == 0 {
		return err
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	doc = doc.Copy()
	c.Report(resource.Relocate(doc, targets)...)
	c.Done(resourcecmd.WaitingToMove)
	c.Report(resource.ClearRelocation(doc)...)
	return nil
}

var _ = subcommand.FrontEnd(relocateRun)

func relocateRun(ctx context.Context, c *console.Call, r resourcecmd.Relocate) (err error) {
	if r.Targets, err = preferredNodes(ctx, c, r.IDs); err != nil || len(r.Targets) == 0 {
		return err
	}
	return c.Execute(ctx, r)
}

// relocateShow prints the current status and the changes that the cluster would make without stickiness.
func relocateShow(ctx context.Context, c *console.Call) error {
	doc, _, err := cibWithoutStickiness(ctx, c, nil)
	if err != nil {
		return err
	}
	s := crmsimulate.NewSimulation(c, doc, "run")
	if err := s.Run(); err != nil {
		return console.Fail("unable to simulate changes in CIB: %v", err)
	}
	_, shown, _ := strings.Cut(s.Text.String(), "Current cluster status:\n")
	fmt.Fprint(c.Stdout, "Current cluster status:\n", shown)
	return nil
}
