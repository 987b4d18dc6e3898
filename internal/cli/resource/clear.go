package resource

import (
	"context"

	"gpcs/internal/admin"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

func newClear() *verb.Command {
	return verb.New(verb.Spec{
		Use:     "clear <resource id> [node] [--promoted] [--expired] [--wait[=n]]",
		Summary: "Remove the constraints that 'ban' and 'move-with-constraint' created.",
		Details: "If a node is named, remove only the constraints for that node.",
		Options: opt.List{
			opt.Expired.WithHelp("Remove only constraints whose lifetime has ended."),
			opt.File, opt.Promoted, opt.Wait,
		},
		Examples:   []string{"web"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        clearConstraints,
	})
}

func clearConstraints(ctx context.Context, c *console.Call) error {
	s, err := moveWords(c, "clear")
	if err != nil {
		return err
	}
	now := c.Clock()
	return c.EditResources(ctx, []string{s.Resource}, func(doc *cib.Document) report.List {
		return admin.ClearMoveConstraints(doc, s, c.Has("--expired"), now)
	})
}
