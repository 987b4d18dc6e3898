package cli

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newAlert() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "alert", Summary: "Manage alerts, which run a program on cluster events."},
		newAlertConfig(), newAlertRecipient(),
		newAlertGetAllAlerts(), newAlertShow(),
	)
}

func newAlertConfig() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "config [--output-format text|cmd|json]",
		Summary:    "Show the alerts and their recipients.",
		Options:    opt.List{opt.File, opt.OutputFormat},
		Examples:   []string{"", "--output-format cmd"},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Default:    true,
		Run:        subcommand.WithoutArgs(subcommand.WithFormatAndCIB(alertConfig)),
	})
}

func newAlertRecipient() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "recipient", Summary: "Manage the recipients of alerts."})
}

func newAlertGetAllAlerts() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "get_all_alerts",
		Summary:    "Print the alerts as JSON.",
		Options:    opt.List{opt.File},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Hidden:     true,
		Run: func(ctx context.Context, c *console.Call) error {
			doc, err := c.ReadCIB(ctx)
			if err == nil {
				fmt.Fprintln(c.Stdout, edit.JSONLine(alert.Read(doc, c.Clock()).List))
			}
			return err
		},
	})
}

func newAlertShow() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "show",
		ReplacedBy: "alert config",
		Options:    opt.List{opt.File, opt.OutputFormat},
		Permission: subcommand.Read,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithoutArgs(subcommand.WithFormatAndCIB(alertConfig)),
	})
}

func alertConfig(c *console.Call, format string, doc *cib.Document) error {
	alerts := alert.Read(doc, c.Clock())
	switch format {
	case "json":
		fmt.Fprintln(c.Stdout, edit.JSONIndented(alerts))
	case "cmd":
		c.Print(strings.Join(alerts.Commands(), ";\n"))
	default:
		c.PrintLines(alerts.Lines())
	}
	return nil
}
