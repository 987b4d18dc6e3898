package resource

import (
	"context"
	"fmt"
	"slices"

	"gpcs/internal/admin"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

func newRestart() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "restart <resource id> [node] [--wait=n]",
		Summary:    "Stop a resource and start it again.",
		Details:    "For a clone or a bundle, name a node to restart only the instance on that node.",
		Options:    opt.List{opt.Wait.WithHelp("Wait at most this long for the restart.")},
		Examples:   []string{"web", "db-clone node2 --wait=120"},
		Permission: verb.Write,
		Plan:       verb.PlanEffects,
		Run:        verb.AtLeast(1, verb.AtMost(2, Restart)),
	})
}

// Restart stops and starts a resource, and lets it start again even
// if the cluster did not get as far as stopping it.
func Restart(ctx context.Context, c *console.Call) error {
	if err := refuseStonith(ctx, c, c.Args[:1], ""); err != nil {
		return err
	}
	wait, err := c.WaitSeconds()
	if err != nil {
		return err
	}
	limit := wait
	if limit <= 0 {
		limit = console.LongestWait
	}
	stop, err := stopForNow(ctx, c)
	if err != nil {
		return err
	}
	var stopped bool
	var waitErr error
	err = console.Temporarily(ctx, c, silently(stop.set), silently(stop.unset), stop.undo, func() { stopped, waitErr = c.WaitIdle(ctx, limit) })
	if err != nil {
		return err
	}
	if waitErr != nil {
		return waitErr
	}
	started, err := c.WaitIdle(ctx, limit)
	if err != nil {
		return err
	}
	if !stopped || !started {
		return console.Fail("Error restarting resource: waiting timeout%s", c.NotDone(ctx))
	}
	c.Say(report.NewInfo("RESOURCE_RESTARTED", stop.resource+" successfully restarted"))
	return nil
}

// stopping is how a resource is stopped for a moment.
type stopping struct {
	resource   string
	set, unset func(*cib.Document) report.List
	undo       []string // the command that does what unset does
}

// stopForNow reads what is to be stopped: a resource everywhere, or a clone or bundle on one
// node. Instances are not restarted alone, so a resource in one stands for the whole.
func stopForNow(ctx context.Context, c *console.Call) (stopping, error) {
	s := stopping{resource: c.Args[0]}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return s, err
	}
	if whole := admin.CloneOrBundleOf(doc, s.resource); whole != "" {
		c.Say(report.NewWarning("RESOURCE_IN_CLONE", fmt.Sprintf(
			"using %s... (if a resource is a clone or bundle you must use the clone or bundle name)", whole)))
		s.resource = whole
	}
	where, err := c.PlacesOf(ctx, s.resource)
	if err != nil {
		return s, err
	}
	if len(c.Args) == 1 {
		if len(where.Nodes(false)) == 0 {
			return s, console.Fail("Error restarting resource: %s", where.Text(s.resource))
		}
		ids := []string{s.resource}
		s.set = func(doc *cib.Document) report.List { return admin.DisableResources(doc, ids) }
		s.unset = func(doc *cib.Document) report.List { return admin.EnableResources(doc, ids) }
		s.undo = []string{"resource", "enable", s.resource}
		return s, nil
	}
	node := c.Args[1]
	if reports := admin.KeepAwayForNow(doc.Copy(), s.resource, node); reports.Failed() {
		return s, c.Conclude(reports)
	}
	if !slices.Contains(where.Nodes(false), node) {
		return s, console.Fail("%s is not running on %s and so cannot be restarted there: %s", s.resource, node, where.Text(s.resource))
	}
	s.set = func(doc *cib.Document) report.List { return admin.KeepAwayForNow(doc, s.resource, node) }
	s.unset = func(doc *cib.Document) report.List { return admin.LetBack(doc, s.resource, node) }
	s.undo = []string{"constraint", "delete", admin.BanID(s.resource, node)}
	return s, nil
}
