package resource

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/engine/sched"
	"gpcs/internal/report"
)

func newMove() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "move <resource id> [destination node] [--promoted] [--strict] [--wait[=n]]",
		Summary: "Move a resource to another node without leaving a constraint behind.",
		Details: "Without a destination, the cluster chooses the node.",
		Options: opt.List{
			opt.Strict.WithHelp("Fail if the move would affect any other resource."),
			opt.File, opt.Promoted, opt.Wait,
		},
		Examples:   []string{"web node2"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        move,
	})
}

// move moves a resource and takes the constraint back once it is
// there. It fails if the resource is on the same nodes afterwards.
func move(ctx context.Context, c *console.Call) error {
	if err := ChangedSyntax(c, "-f"); err != nil {
		return err
	}
	s, err := moveWords(c, "move")
	if err != nil {
		return err
	}
	wait, err := c.ResourceWait()
	if err != nil {
		return err
	}
	before, err := moveFrom(ctx, c, &s)
	if err != nil {
		return err
	}
	if c.Has("--strict") {
		if err := affectsNoOther(ctx, c, s); err != nil {
			return err
		}
	}
	moved, err := constrainForNow(ctx, c, s, max(wait, 0))
	if err != nil {
		return err
	}
	c.Say(report.NewInfo("RESOURCE_MOVE_CONSTRAINT_REMOVED", fmt.Sprintf(
		"Location constraint created to move resource '%s' has been removed", s.Resource)))
	if moved != nil {
		return moved
	}
	if err := c.Applied(ctx, max(wait, 0)); err != nil {
		return err
	}
	after, err := c.PlacesOf(ctx, s.Resource)
	if err != nil {
		return err
	}
	text := after.Text(s.Resource)
	if len(after.Nodes(false)) == 0 || slices.Equal(before, after.Nodes(s.Promoted)) {
		return c.Conclude(report.List{report.NewError("RESOURCE_RUNNING_ON_NODES", text)})
	}
	c.Say(report.NewInfo("RESOURCE_RUNNING_ON_NODES", text))
	return nil
}

// moveFrom says where a resource that is to be moved runs. Without a node to
// go to, it is kept from the one where it is.
func moveFrom(ctx context.Context, c *console.Call, s *admin.MoveConstraint) ([]string, error) {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	if reports := admin.CheckMove(doc, *s); reports.Failed() {
		return nil, c.Conclude(reports)
	}
	where, err := c.PlacesOf(ctx, s.Resource)
	if err != nil {
		return nil, err
	}
	nodes := where.Nodes(s.Promoted)
	if len(nodes) == 0 {
		return nil, c.Conclude(report.List{report.NewError("CANNOT_MOVE_RESOURCE_NOT_RUNNING", where.Text(s.Resource))})
	}
	if s.Node == "" {
		if nodes = where.Nodes(len(where["Promoted"]) > 0); len(nodes) > 1 {
			return nil, console.Fail("resource '%s' is running on several nodes, name the node to move it to", s.Resource)
		}
		s.Ban, s.Node = true, nodes[0]
		return nodes, nil
	}
	if slices.Contains(nodes, s.Node) {
		return nil, console.Fail("cannot move resource '%s'\ncrm_resource: Error performing operation: Requested item already exists", s.Resource)
	}
	return nodes, nil
}

// affectsNoOther refuses a move after which the cluster would do something to
// other resources.
func affectsNoOther(ctx context.Context, c *console.Call, s admin.MoveConstraint) error {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	doc = doc.Copy()
	if reports := admin.AddMoveConstraint(doc, s); reports.Failed() {
		return c.Conclude(reports)
	}
	plan := sideEffects{own: map[string]bool{}, actions: map[string][]string{}}
	for _, id := range admin.WithMembers(doc, []string{s.Resource}) {
		plan.own[id] = true
	}
	result, err := sched.Schedule(doc, sched.Options{Now: c.Clock().Unix(), Sanitized: true})
	if err != nil {
		return console.Fail("unable to simulate changes in CIB: %v", err)
	}
	plan.collect(result)
	others := plan.others(false)
	if len(others) == 0 {
		return nil
	}
	return c.Conclude(report.List{report.NewError("RESOURCE_MOVE_AFFECTS_OTHER_RESOURCES", fmt.Sprintf(
		"Moving resource '%s' affects %s: %s", s.Resource, console.PluralWord("resource", len(others)), report.Quote(others)))})
}

// constrainForNow lets a constraint move a resource and takes it back, whether or
// not the cluster got there; moved is why it did not.
func constrainForNow(ctx context.Context, c *console.Call, s admin.MoveConstraint, limit time.Duration) (moved, err error) {
	set := func(doc *cib.Document) report.List { return admin.AddMoveConstraint(doc, s) }
	unset := func(doc *cib.Document) report.List {
		return admin.ClearMoveConstraints(doc, admin.MoveConstraint{Resource: s.Resource, Node: s.Node, Promoted: s.Promoted}, false, c.Clock())
	}
	undo := []string{"resource", "clear", s.Resource, s.Node}
	if s.Promoted {
		undo = append(undo, "--promoted")
	}
	err = console.Temporarily(ctx, c, silently(set), silently(unset), undo, func() {
		c.Say(report.NewInfo("RESOURCE_MOVE_CONSTRAINT_CREATED", fmt.Sprintf(
			"Location constraint to move resource '%s' has been created", s.Resource)))
		moved = c.Applied(ctx, limit)
	})
	return moved, err
}
