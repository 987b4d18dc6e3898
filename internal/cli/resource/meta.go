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

// NewMeta is the verb that sets meta attributes of resources or of fence devices.
func NewMeta(stonith bool) *verb.Command {
	use, what, example := "meta <resource id | group id | clone id> <meta options> [--wait[=n]]", "a resource", "web"
	if stonith {
		use, what, example = "meta <stonith id> <meta options> [--wait[=n]]", "a fence device", "fence-node1"
	}
	return verb.New(verb.Spec{
		Use:        use,
		Summary:    "Set the meta attributes of " + what + ".",
		Details:    "An empty value removes an attribute.",
		Options:    opt.List{opt.File, opt.Force.WithHelp("Allow changes that add or remove a guest node."), opt.Wait},
		Examples:   []string{example + " failure-timeout=10min"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(1, func(ctx context.Context, c *console.Call) error { return setMeta(ctx, c, stonith) }),
	})
}

func setMeta(ctx context.Context, c *console.Call, stonith bool) error {
	var err error
	if stonith {
		err = RefuseResources(ctx, c, c.Args[:1], "meta")
	} else {
		err = refuseStonith(ctx, c, c.Args[:1], "stonith meta")
	}
	if err != nil {
		return err
	}
	pairs, err := verb.ParsePairs(c.Args[1:])
	if err != nil {
		return err
	}
	return c.EditResources(ctx, c.Args[:1], func(doc *cib.Document) report.List {
		return admin.UpdateMeta(doc, c.Args[0], pairs, c.Has("--force"))
	})
}
