package configcmd

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
)

var _ = command.Declare(command.Reversible, func(r *Undo) command.Descriptor {
	return command.Descriptor{
		Name:    "undo",
		Usage:   "[<change>] [--yes]",
		Summary: "Revert a configuration change.",
		Details: "All changes of one command are reverted together. The default is the most recent user command. " +
			"If later changes depend on the change, they are listed and must be reverted first. " +
			"Changes to corosync.conf, passwords and fencing cannot be reverted.",
		Examples:   []string{"", "c41 --yes"},
		Permission: auth.Super, Plan: command.PlanCIB, NotInPcs: true,
		Syntax: command.Syntax{command.RejectEmptyArgs(grammar.ErrUsage), command.OptionalArg(&r.Change), command.Flag(opt.Yes, &r.Confirmed)},
		API: []command.API{command.NewAPI("history.undo", auth.Write,
			param.Text("change", &r.Change).Optional(), command.SetParam(&r.Confirmed, true)).RequireWholeCIB()},
	}
})

// Undo reverts a change in the history.
type Undo struct {
	Change    string // if empty, the last change that a user made
	Confirmed bool   // do not prompt
}
