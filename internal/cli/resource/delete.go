package resource

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin"
	"gpcs/internal/admin/edit"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/engine/explain"
	"gpcs/internal/report"
)

func newDelete() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "delete <resource id|group id|bundle id|clone id>... [--no-stop] [--future]",
		Synonym: "remove",
		Summary: "Stop and delete resources.",
		Details: "Constraints that refer to them are deleted too, as are groups and clones that become empty.",
		Options: opt.List{
			opt.Force.WithHelp("Do not stop the resources first, and override errors that can be overridden."),
			opt.File, opt.Future.Ignored(), opt.NoStop,
		},
		Examples:   []string{"web"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(1, deleteNamed),
	})
}

func deleteNamed(ctx context.Context, c *console.Call) error {
	return Delete(ctx, c, c.Args, false)
}

// Delete deletes resources or fence devices. In a running cluster
// resources are stopped before: what is deleted while it runs is left to
// itself.
func Delete(ctx context.Context, c *console.Call, ids []string, stonith bool) error {
	if err := verb.UniqueWords(ids); err != nil {
		return err
	}
	_, file := c.Value("-f")
	if !file && !stonith && !c.Has("--no-stop") && !c.Has("--force") {
		if _, err := StopBeforeDelete(ctx, c, ids); err != nil {
			return err
		}
	}
	var nodes []string // that are gone with them
	err := c.EditCIB(ctx, func(doc *cib.Document) report.List {
		had := edit.RemoteNodeNames(doc)
		out := admin.DeleteResources(doc, ids, admin.Deletion{Stonith: stonith, Offline: file, Force: c.Has("--force")})
		have := edit.RemoteNodeNames(doc)
		nodes = slices.DeleteFunc(had, func(n string) bool { return slices.Contains(have, n) })
		return out
	})
	if err != nil || file || c.Plan != nil || len(nodes) == 0 {
		return err
	}
	c.Say(report.NewWarning("USE_COMMAND_REMOVE_REMOTE", "This command is not sufficient for removing remote and guest nodes. To complete the "+
		"removal, remove pacemaker authkey and stop and disable pacemaker_remote on the node(s) manually: 'pcs cluster destroy' on "+report.Quote(nodes)+" does that."))
	if _, err := c.WaitIdle(ctx, forgetPatience); err != nil {
		return err
	}
	return c.DoHere(ctx, api.ClusterCommand{Do: "forget", Nodes: nodes}, fmt.Sprintf("Unable to remove node(s) %s from pacemaker", report.Quote(nodes)))
}

// forgetPatience is how long to wait for the cluster to be done with nodes that are gone.
const forgetPatience = 30 * time.Second

// StopBeforeDelete stops the resources of ids and what goes with them, and fails if
// they do not stop. It returns those that it has disabled.
func StopBeforeDelete(ctx context.Context, c *console.Call, ids []string) (stopped []string, err error) {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	going, reports := admin.PrimitivesOf(doc, ids)
	if reports.Failed() {
		return nil, c.Conclude(reports)
	}
	var nodes []string // that go with them
	for _, id := range going {
		if node := edit.NodeOf(cib.FindResource(doc, id)); node != "" {
			nodes = append(nodes, node)
		}
	}
	running, err := runningOf(ctx, c, going)
	if err != nil {
		return nil, err
	}
	if len(running) == 0 {
		return nil, NothingStays(ctx, c, nodes)
	}
	c.Say(report.NewInfo("STOPPING_RESOURCES_BEFORE_DELETING", fmt.Sprintf("Stopping %s %s before deletion",
		console.PluralWord("resource", len(running)), report.Quote(running))))
	var waited error
	err = console.Temporarily(ctx, c, silently(func(doc *cib.Document) report.List { return admin.DisableResources(doc, running) }),
		silently(func(doc *cib.Document) report.List {
			if ctx.Err() == nil {
				return nil // they stay stopped until they are deleted
			}
			return admin.EnableResources(doc, running)
		}), append([]string{"resource", "enable"}, running...), func() { waited = c.Applied(ctx, 0) })
	if err != nil {
		return nil, err
	}
	if waited != nil {
		return running, waited
	}
	still, err := runningOf(ctx, c, running)
	if err != nil {
		return running, err
	}
	if len(still) == 0 {
		return running, NothingStays(ctx, c, nodes)
	}
	return running, c.Conclude(report.List{report.Passed("CANNOT_STOP_RESOURCES_BEFORE_DELETING", fmt.Sprintf(
		"Cannot stop %s %s before deleting", console.PluralWord("resource", len(still)), report.Quote(still)), report.Force, false)})
}

// NothingStays fails where something may still run on nodes that the cluster is to
// forget: it would be started elsewhere, too.
func NothingStays(ctx context.Context, c *console.Call, nodes []string) error {
	if len(nodes) == 0 || c.Plan != nil {
		return nil
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	stay, err := explain.Staying(doc, nodes, c.Clock())
	if err != nil || len(stay) == 0 {
		return err
	}
	return console.Fail("%s. It would be started elsewhere, too, so %s stays in the configuration. Run the command again once that is over; if the host is "+
		"off for good run 'pcs stonith confirm %s' before. Use --force to override", stay[0].Sentence(), report.Quote(nodes), nodes[0])
}

// EnableAgain lets resources run that were stopped to be deleted and were not.
func EnableAgain(ctx context.Context, c *console.Call, stopped []string) error {
	return c.EditCIB(ctx, silently(func(doc *cib.Document) report.List { return admin.EnableResources(doc, stopped) }))
}

// runningOf picks the resources that are active.
func runningOf(ctx context.Context, c *console.Call, ids []string) ([]string, error) {
	all, err := c.AllPlaces(ctx, ids)
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return len(all[id].Nodes(false)) == 0 }), err
}
