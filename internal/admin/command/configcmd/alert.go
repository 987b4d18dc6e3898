package configcmd

import (
	"context"
	"slices"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// alertArgs returns the term for "<name>=<value>... [options ...] [meta ...]". names lists the attributes that may
// precede the keywords.
func alertArgs(least int, a *alert.Args, names ...string) command.Term {
	parse := func(_ context.Context, in *command.Input) error {
		return grammar.Form{
			{Read: func(s *grammar.Clause) (err error) {
				a.Plain, err = grammar.AllowedPairs(s.Args, names...)
				return err
			}},
			{Name: "options", Read: grammar.Pairs(&a.Options)},
			{Name: "meta", Read: grammar.Pairs(&a.Meta)},
		}.Read(in.Args)
	}
	return command.Irregular(least, parse, func(l command.Line) command.Line {
		return l.Pairs("", a.Plain).Pairs("options", a.Options).Pairs("meta", a.Meta)
	})
}

func asAlertPath(p param.Param) param.Param {
	return p.Label("Agent").Help("The path of an executable file that exists on every node, or gpcs:mail, gpcs:webhook or gpcs:heartbeat.")
}

func asRecipientValue(p param.Param) param.Param {
	return p.Label("Recipient").
		Help("The alert agent receives this value in CRM_alert_recipient. It is often an email address or a URL.")
}

func alertOptionsParam(a *alert.Args) param.Param {
	return param.Pairs("instance_attribute_dict", &a.Options).Label("Options").
		Help("The alert agent receives these options as environment variables.")
}

func alertMetaParam(a *alert.Args) param.Param {
	return param.Pairs("meta_attribute_dict", &a.Meta).Label("Meta attributes").
		Help("For example timeout, timestamp-format and enabled.")
}

const allowSameValueHelp = "Allow a value that another recipient of the alert already has."

// editAlerts applies an edit, unless it gives a built-in alert a new invalid setting.
func editAlerts(ctx context.Context, env command.Env, edit command.Edit) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		known, knownPaths := alert.BuiltinErrors(doc, env.Clock()), alert.PathErrors(doc)
		reports := edit(doc)
		return slices.Concat(reports, alert.NewErrors(doc, env.Clock(), known), alert.NewPathWarnings(doc, knownPaths))
	})
}

// CreateAlert creates an alert.
type CreateAlert struct{ Alert alert.Args }

// Run implements Change.
func (r CreateAlert) Run(ctx context.Context, env command.Env) error {
	return editAlerts(ctx, env, func(doc *cib.Document) report.List {
		return alert.Create(doc, r.Alert)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *CreateAlert) command.Descriptor {
	var path, description string
	var id edit.Pairs
	return command.Descriptor{
		Name: "alert create",
		Usage: "path=<path> [id=<id>] [description=<text>] [options [<name>=<value>]...] [meta " +
			"[<name>=<value>]...]",
		Summary: "Create an alert.",
		Details: "The cluster runs the alert agent at <path> for every node event, fencing event and resource event. The " +
			"agent receives the options as environment variables. The paths gpcs:webhook and gpcs:mail need no agent, and send a " +
			"message when an incident begins, when the state of its services changes, and when it ends. The path gpcs:heartbeat " +
			"requests a URL periodically.",
		Examples:   []string{"path=/usr/local/bin/alert_file.sh id=log meta timeout=15s", "path=gpcs:mail id=ops options server=smtp.example.com:587"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{alertArgs(1, &r.Alert, "path", "description", "id"), command.Accepts(opt.File, opt.IfNotExists)},
		API: []command.API{command.NewAPI("alert.create_alert", auth.Write,
			param.Pair("alert_id", "id", &id).Label("Name"), asAlertPath(param.ID("path", &path)),
			alertOptionsParam(&r.Alert), alertMetaParam(&r.Alert), param.Text("description", &description).Optional(),
			param.Implicit(func(*param.Values) {
				r.Alert.Plain = slices.Concat(command.OptionalPair("path", path), id, command.OptionalPair("description", description))
			})).InV1()},
	}
})

// UpdateAlert changes an alert. An empty value removes a setting.
type UpdateAlert struct {
	ID    string
	Alert alert.Args
}

// Run implements Change.
func (r UpdateAlert) Run(ctx context.Context, env command.Env) error {
	return editAlerts(ctx, env, func(doc *cib.Document) report.List {
		return alert.Update(doc, r.ID, r.Alert)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *UpdateAlert) command.Descriptor {
	return command.Descriptor{
		Name: "alert update",
		Usage: "<alert id> [path=<path>] [description=<text>] [options [<name>=<value>]...] [meta " +
			"[<name>=<value>]...]",
		Summary:    "Change an alert.",
		Details:    "An empty value removes an option.",
		Examples:   []string{"log meta timeout=30s"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID), alertArgs(0, &r.Alert, "path", "description"), command.Accepts(opt.File)},
		API: []command.API{command.NewAPI("alert.update_alert", auth.Write,
			param.ID("alert_id", &r.ID).Label("Name"), asAlertPath(param.Pair("path", "path", &r.Alert.Plain)),
			alertOptionsParam(&r.Alert), alertMetaParam(&r.Alert),
			param.Pair("description", "description", &r.Alert.Plain).Optional()).InV1()},
	}
})

// DeleteAlerts deletes alerts.
type DeleteAlerts struct{ IDs []string }

// Run implements Change.
func (r DeleteAlerts) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return alert.Delete(doc, r.IDs)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *DeleteAlerts) command.Descriptor {
	return command.Descriptor{
		Name:    "alert delete",
		Synonym: "remove", PrintSynonym: true,
		Usage:      "<alert id>...",
		Summary:    "Delete alerts and their recipients.",
		Examples:   []string{"log"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Args(1, &r.IDs), command.Accepts(opt.File)},
		API:    []command.API{command.NewAPI("alert.remove_alert", auth.Write, param.IDs("alert_id_list", &r.IDs)).InV1()},
	}
})

// AddRecipient adds a recipient to an alert.
type AddRecipient struct {
	AlertID        string
	Recipient      alert.Args
	AllowSameValue bool
}

// Run implements Change.
func (r AddRecipient) Run(ctx context.Context, env command.Env) error {
	return editAlerts(ctx, env, func(doc *cib.Document) report.List {
		return alert.AddRecipient(doc, r.AlertID, r.Recipient, r.AllowSameValue)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *AddRecipient) command.Descriptor {
	var value, description string
	var id edit.Pairs
	return command.Descriptor{
		Name: "alert recipient add",
		Usage: "<alert id> value=<value> [id=<id>] [description=<text>] [options [<name>=<value>]...] [meta " +
			"[<name>=<value>]...]",
		Summary: "Add a recipient to an alert.",
		Details: "The alert agent runs once for each recipient and receives its value, such as an address or a " +
			"file name.",
		Examples:   []string{"log value=/var/log/cluster-alerts.log id=log-file"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.AlertID), alertArgs(1, &r.Recipient, "value", "description", "id"),
			command.Force(allowSameValueHelp, &r.AllowSameValue), command.Accepts(opt.File, opt.IfNotExists)},
		API: []command.API{command.NewAPI("alert.add_recipient", auth.Write,
			param.ID("alert_id", &r.AlertID).Label("Name"), asRecipientValue(param.ID("recipient_value", &value)),
			alertOptionsParam(&r.Recipient), alertMetaParam(&r.Recipient),
			param.Pair("recipient_id", "id", &id).Optional().Label("Recipient ID"),
			param.Text("description", &description).Optional(), param.Override("allow_same_value", &r.AllowSameValue),
			param.Implicit(func(*param.Values) {
				r.Recipient.Plain = slices.Concat(command.OptionalPair("value", value), id, command.OptionalPair("description", description))
			})).InV1()},
	}
})

// UpdateRecipient changes a recipient. An empty value removes a setting.
type UpdateRecipient struct {
	ID             string
	Recipient      alert.Args
	AllowSameValue bool
}

// Run implements Change.
func (r UpdateRecipient) Run(ctx context.Context, env command.Env) error {
	return editAlerts(ctx, env, func(doc *cib.Document) report.List {
		return alert.UpdateRecipient(doc, r.ID, r.Recipient, r.AllowSameValue)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *UpdateRecipient) command.Descriptor {
	return command.Descriptor{
		Name: "alert recipient update",
		Usage: "<recipient id> [value=<value>] [description=<text>] [options [<name>=<value>]...] [meta " +
			"[<name>=<value>]...]",
		Summary:    "Change a recipient.",
		Details:    "An empty value removes an option.",
		Examples:   []string{"log-file value=/var/log/alerts.log"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Arg(&r.ID), alertArgs(0, &r.Recipient, "value", "description"),
			command.Force(allowSameValueHelp, &r.AllowSameValue), command.Accepts(opt.File)},
		API: []command.API{command.NewAPI("alert.update_recipient", auth.Write,
			param.ID("recipient_id", &r.ID).Label("Recipient ID"), alertOptionsParam(&r.Recipient), alertMetaParam(&r.Recipient),
			asRecipientValue(param.Pair("recipient_value", "value", &r.Recipient.Plain)).Optional(),
			param.Pair("description", "description", &r.Recipient.Plain).Optional(),
			param.Override("allow_same_value", &r.AllowSameValue)).InV1()},
	}
})

// DeleteRecipients deletes recipients of alerts.
type DeleteRecipients struct{ IDs []string }

// Run implements Change.
func (r DeleteRecipients) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return alert.DeleteRecipients(doc, r.IDs)
	})
}

var _ = command.Declare(command.ConfigEdit, func(r *DeleteRecipients) command.Descriptor {
	return command.Descriptor{
		Name:    "alert recipient delete",
		Synonym: "remove", PrintSynonym: true,
		Usage:      "<recipient id>...",
		Summary:    "Delete recipients.",
		Examples:   []string{"log-file"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Args(1, &r.IDs), command.Accepts(opt.File)},
		API:    []command.API{command.NewAPI("alert.remove_recipient", auth.Write, param.IDs("recipient_id_list", &r.IDs)).InV1()},
	}
})
