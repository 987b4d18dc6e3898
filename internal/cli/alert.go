package cli

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newAlert() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "alert", Summary: "Manage alerts, which run a program on cluster events."},
		newAlertConfig(), newAlertRecipient(),
		newAlertGetAllAlerts(), newAlertShow(),
	)
}

func newAlertConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "alert config",
		Usage:      "[--output-format text|cmd|json]",
		Summary:    "Show the alerts and their recipients.",
		Syntax:     command.Options(opt.File, opt.OutputFormat),
		Examples:   []string{"", "--output-format cmd"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Default:    true,
	}, subcommand.WithoutArgs(subcommand.WithFormatAndCIB(alertConfig)))
}

func newAlertRecipient() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "alert recipient", Summary: "Manage the recipients of alerts."})
}

func newAlertGetAllAlerts() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "alert get_all_alerts",
		Summary:    "Print the alerts as JSON.",
		Syntax:     command.Options(opt.File),
		Permission: auth.Read,
		Plan:       command.PlanCIB,
		Hidden:     true,
	}, func(ctx context.Context, c *console.Call) error {
		doc, err := c.ReadCIB(ctx)
		if err == nil {
			fmt.Fprintln(c.Stdout, edit.JSONLine(alert.Read(doc, c.Clock()).List))
		}
		return err
	})
}

func newAlertShow() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "alert show",
		ReplacedBy: "alert config",
		Syntax:     command.Options(opt.File, opt.OutputFormat),
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(subcommand.WithFormatAndCIB(alertConfig)))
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
