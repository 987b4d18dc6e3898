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

func newManage() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "manage <resource id | tag id>... [--monitor]",
		Summary:    "Let the cluster start and stop resources again.",
		Options:    opt.List{opt.File, opt.Monitor.WithHelp("Also enable their monitor operations.")},
		Examples:   []string{"web --monitor"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run: func(ctx context.Context, c *console.Call) error {
			return changeState(ctx, c, "manage", func(doc *cib.Document, ids []string) report.List {
				return admin.ManageResources(doc, ids, c.Has("--monitor"))
			})
		},
	})
}

func newUnmanage() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "unmanage <resource id | tag id>... [--monitor]",
		Summary:    "Prevent the cluster from starting or stopping resources.",
		Options:    opt.List{opt.File, opt.Monitor.WithHelp("Also disable their monitor operations.")},
		Examples:   []string{"web --monitor"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run: func(ctx context.Context, c *console.Call) error {
			return changeState(ctx, c, "unmanage", func(doc *cib.Document, ids []string) report.List {
				return admin.UnmanageResources(doc, ids, c.Has("--monitor"))
			})
		},
	})
}
