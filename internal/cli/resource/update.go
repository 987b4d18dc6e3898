package resource

import (
	"context"

	"gpcs/internal/admin"
	"gpcs/internal/admin/edit"
	"gpcs/internal/agentmeta"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

func newUpdate() *verb.Command {
	return verb.New(verb.Spec{
		Use: "update <resource id> [resource options] [op [<operation action> <operation options>]...] [meta " +
			"<meta options>...] [--agent-validation] [--wait[=n]]",
		Summary: "Change the options, operations or meta attributes of a resource.",
		Details: "An empty value removes an option. An operation replaces the first existing one with the same " +
			"action and role.",
		Options: opt.List{
			opt.Force.WithHelp("Allow options that fail validation."),
			opt.File, opt.AgentValidation, opt.Wait,
		},
		Examples:   []string{"vip ip=192.0.2.101 op monitor interval=5s"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Form:       UpdateForm,
		FormAt:     1,
		Run:        func(ctx context.Context, c *console.Call) error { return Update(ctx, c, false) },
	})
}

// UpdateForm returns the keywords that may follow the ID in "update", for completion.
func UpdateForm(c *console.Call) verb.Form {
	return updateForm(c, new(admin.ResourceChange))
}

// Update changes a resource or a fence device.
func Update(ctx context.Context, c *console.Call, stonith bool) error {
	if len(c.Args) < 2 {
		return updateNothing(ctx, c, stonith)
	}
	change := admin.ResourceChange{Stonith: stonith, Force: c.Has("--force")}
	if err := updateForm(c, &change).Read(c.Args[1:]); err != nil {
		return err
	}
	return c.EditResources(ctx, c.Args[:1], func(doc *cib.Document) report.List {
		return updateIn(ctx, c, doc, change)
	})
}

// updateForm is what may follow the resource that is changed.
func updateForm(c *console.Call, change *admin.ResourceChange) verb.Form {
	return verb.Form{
		{Takes: "agent options...", Read: verb.LoosePairs(&change.Attributes)},
		{Name: "meta", Takes: "meta options...", Read: verb.LoosePairs(&change.Meta)},
		{Name: "op", Takes: "operation action...", Read: func(s *verb.Said) error {
			for _, words := range s.Each {
				ops, err := changedOperations(c, words)
				if err != nil {
					return err
				}
				change.Operations = append(change.Operations, ops...)
			}
			return nil
		}},
	}
}

// updateNothing is what update does without a change: it tells where a
// resource belongs to the other command before it shows its usage.
func updateNothing(ctx context.Context, c *console.Call, stonith bool) error {
	var err error
	if len(c.Args) == 1 && stonith {
		err = RefuseResources(ctx, c, c.Args, "update")
	} else if len(c.Args) == 1 {
		err = refuseStonith(ctx, c, c.Args, "stonith update")
	}
	if err != nil {
		return err
	}
	return console.ErrUsage
}

// updateIn changes a resource. Its agent is asked here, for the document says
// which one it is.
func updateIn(ctx context.Context, c *console.Call, doc *cib.Document, change admin.ResourceChange) report.List {
	var asked report.List
	if name, found := admin.AgentOf(doc, c.Args[0]); found && name.IsStonith() == change.Stonith {
		var agent agentmeta.Agent
		if agent, asked = AgentMetadata(ctx, c, name, true); asked.Failed() {
			return asked.Alone()
		}
		if c.Has("--agent-validation") {
			change.AgentValidation = func(p edit.Pairs) report.List { return ValidateByAgent(ctx, c, agent, p) }
		}
	}
	agents := func(name agentmeta.Name) agentmeta.Agent { return agentOrVoid(ctx, c, name) }
	return append(asked, admin.UpdateResource(doc, c.Args[0], change, agents)...)
}
