package cli

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/command"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newAlert() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "alert", Summary: "Manage alerts, which run a program on cluster events."},
		newAlertConfig(), newAlertCreate(), newAlertUpdate(), newAlertDelete(), newAlertRecipient(),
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

func newAlertCreate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "create path=<path> [id=<id>] [description=<text>] [options [<name>=<value>]...] [meta " +
			"[<name>=<value>]...]",
		Summary: "Create an alert.",
		Details: "The cluster runs the alert agent at <path> for every node event, fencing event and resource event. The " +
			"agent receives the options as environment variables.",
		Options:    opt.List{opt.File, opt.IfNotExists},
		Examples:   []string{"path=/usr/local/bin/alert_file.sh id=log meta timeout=15s"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, alertCreate),
	})
}

func newAlertUpdate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "update <alert id> [path=<path>] [description=<text>] [options [<name>=<value>]...] [meta " +
			"[<name>=<value>]...]",
		Summary:    "Change an alert.",
		Details:    "An empty value removes an option.",
		Options:    opt.List{opt.File},
		Examples:   []string{"log meta timeout=30s"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, alertUpdate),
	})
}

func newAlertDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete <alert id>...",
		Synonym:    "remove",
		Summary:    "Delete alerts and their recipients.",
		Options:    opt.List{opt.File},
		Examples:   []string{"log"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, alertDelete),
	})
}

func newAlertRecipient() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "recipient", Summary: "Manage the recipients of alerts."},
		newAlertRecipientAdd(), newAlertRecipientUpdate(), newAlertRecipientDelete(),
	)
}

func newAlertRecipientAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "add <alert id> value=<value> [id=<id>] [description=<text>] [options [<name>=<value>]...] [meta " +
			"[<name>=<value>]...]",
		Summary: "Add a recipient to an alert.",
		Details: "The alert agent runs once for each recipient and receives its value, such as an address or a " +
			"file name.",
		Options: opt.List{
			opt.Force.WithHelp("Allow a value that another recipient of the alert already has."),
			opt.File, opt.IfNotExists,
		},
		Examples:   []string{"log value=/var/log/cluster-alerts.log id=log-file"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(2, recipientAdd),
	})
}

func newAlertRecipientUpdate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "update <recipient id> [value=<value>] [description=<text>] [options [<name>=<value>]...] [meta " +
			"[<name>=<value>]...]",
		Summary: "Change a recipient.",
		Details: "An empty value removes an option.",
		Options: opt.List{
			opt.Force.WithHelp("Allow a value that another recipient of the alert already has."),
			opt.File,
		},
		Examples:   []string{"log-file value=/var/log/alerts.log"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, recipientUpdate),
	})
}

func newAlertRecipientDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete <recipient id>...",
		Synonym:    "remove",
		Summary:    "Delete recipients.",
		Options:    opt.List{opt.File},
		Examples:   []string{"log-file"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.AtLeast(1, recipientDelete),
	})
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

// parseAlert parses "<name>=<value>... [options ...] [meta ...]". primary is the attribute that is allowed in addition
// to id and description: "path" for an alert, or "value" for a recipient.
func parseAlert(args []string, primary string, mayHaveID bool) (a alert.Args, err error) {
	allowed := []string{primary, "description"}
	if mayHaveID {
		allowed = append(allowed, "id")
	}
	err = subcommand.Form{
		{Read: func(s *subcommand.Clause) (err error) {
			a.Plain, err = subcommand.AllowedPairs(s.Args, allowed...)
			return err
		}},
		{Name: "options", Read: subcommand.Pairs(&a.Options)},
		{Name: "meta", Read: subcommand.Pairs(&a.Meta)},
	}.Read(args)
	return a, err
}

func alertCreate(ctx context.Context, c *console.Call) error {
	a, err := parseAlert(c.Args, "path", true)
	if err != nil {
		return err
	}
	return command.CreateAlert{Alert: a}.Run(ctx, c)
}

func alertUpdate(ctx context.Context, c *console.Call) error {
	a, err := parseAlert(c.Args[1:], "path", false)
	if err != nil {
		return err
	}
	return command.UpdateAlert{ID: c.Args[0], Alert: a}.Run(ctx, c)
}

func alertDelete(ctx context.Context, c *console.Call) error {
	return command.DeleteAlerts{IDs: c.Args}.Run(ctx, c)
}

func recipientAdd(ctx context.Context, c *console.Call) error {
	a, err := parseAlert(c.Args[1:], "value", true)
	if err != nil {
		return err
	}
	return command.AddRecipient{AlertID: c.Args[0], Recipient: a, AllowSameValue: c.Has("--force")}.Run(ctx, c)
}

func recipientUpdate(ctx context.Context, c *console.Call) error {
	a, err := parseAlert(c.Args[1:], "value", false)
	if err != nil {
		return err
	}
	return command.UpdateRecipient{ID: c.Args[0], Recipient: a, AllowSameValue: c.Has("--force")}.Run(ctx, c)
}

func recipientDelete(ctx context.Context, c *console.Call) error {
	return command.DeleteRecipients{IDs: c.Args}.Run(ctx, c)
}
