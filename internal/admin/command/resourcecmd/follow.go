package resourcecmd

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/resource"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// FollowCheck makes a primitive or a group run on a node on which a check passes.
type FollowCheck struct {
	ID, Check string
	// Attributes holds the parameters of a check to create. If it is empty, the check must exist.
	Attributes edit.Pairs
}

// Run implements Change.
func (r FollowCheck) Run(ctx context.Context, env command.Env) error {
	agent, reports := command.LoadAgent(ctx, env, resource.CheckName, report.Never, false)
	if err := env.Conclude(reports); err != nil {
		return err
	}
	now := env.Clock()
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		out := resource.FollowCheck(doc, r.ID, r.Check, r.Attributes, agent, now)
		if out.Failed() {
			return out
		}
		return append(out, colocationWarnings(doc, r.ID, now)...)
	})
}

// colocationWarnings names the mandatory colocations that tie a resource to one node of another resource, or that
// tie a promoted role to it.
func colocationWarnings(doc *cib.Document, id string, now time.Time) (out report.List) {
	c, err := model.Unpack(doc, now.Unix())
	if err != nil || c.Find(id) == nil {
		return nil
	}
	colocations, top := sched.ReadColocations(c), c.Find(id).Top()
	for _, r := range append([]*model.Resource{top}, top.Children...) {
		for _, c := range colocations.Followers(r) {
			if c.DependentRole == model.RolePromoted && max(c.Score, -c.Score) >= model.Infinity {
				out = append(out, report.NewWarning("CHECK_FOLLOWER_COLOCATED", fmt.Sprintf(
					"The check cannot move '%s', because constraint '%s' makes the promoted role of '%s' depend on it",
					id, c.ID, c.Dependent.ID)))
			}
		}
		for _, with := range colocations.With(r) {
			text := ""
			switch {
			case with.Score < model.Infinity:
			case with.PrimaryRole == model.RolePromoted:
				text = "The check cannot move '%s', because constraint '%s' keeps it with the promoted instance of '%s'"
			case with.Primary.Top().Kind < model.Clone:
				text = "Constraint '%[2]s' keeps '%[1]s' with '%[3]s'. The check moves both, or neither if " +
					"the constraint has no influence"
			}
			if text != "" {
				text = fmt.Sprintf(text, id, with.ID, with.Primary.ID)
				out = append(out, report.NewWarning("CHECK_FOLLOWER_COLOCATED", text))
			}
		}
	}
	return out
}

var _ = command.Declare(command.ConfigEdit, func(r *FollowCheck) command.Descriptor {
	return command.Descriptor{
		Name:    "resource follow",
		Usage:   "<resource id|group id> <check id> [<check options>]",
		Summary: "Run a resource on a node on which an HTTP, TCP or command check passes.",
		Details: "With options, the check is created on all cluster nodes. It needs url, tcp or command, and " +
			"'pcs resource describe ocf:gpcs:check' lists the other options. A command runs as root. The resource " +
			"stays where it is if the check passes on no other node. 'pcs resource delete <check id>' removes the check.",
		Examples: []string{
			"vip web-check url=http://127.0.0.1/health interval=500ms fall=3 rise=2",
			"vip6 web-check",
		},
		Permission: auth.Write, Plan: command.PlanCIB, NotInPcs: true,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Arg(&r.Check), command.PairArgs(0, &r.Attributes), command.Accepts(opt.File)},
		API: []command.API{command.NewAPI("resource.follow", auth.Write, command.ResourceParam(&r.ID),
			param.ID("check_id", &r.Check).Label("Check").Help("An existing check, or the name of a new one."),
			command.AttributesParam(&r.Attributes).Optional().Help("A new check needs one of url, tcp and command."))},
	}
})
