package command

import (
	"context"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
)

// The requests in this file have no Run or Query method, because their implementations prompt or format text for a
// terminal. The front end of each of them is in the CLI, and the worker calls the same function.

// ShowStatus returns the text of "pcs status".
type ShowStatus struct{ Full, HideInactive bool }

var _ = declare(readOnly, func(r *ShowStatus) Descriptor {
	return Descriptor{
		Name:       "status status",
		Usage:      "[--full] [--hide-inactive]",
		Summary:    "Show the state of the cluster, its nodes and its resources.",
		Examples:   []string{"--full"},
		Permission: auth.Read, Plan: PlanCIB, Delegate: ToDaemon, Default: true,
		Syntax: Syntax{check(requireBothFiles),
			flag(opt.Full.WithHelp("Add details such as node attributes, fail counts and fencing history."), &r.Full),
			flag(opt.HideInactive, &r.HideInactive),
			accepts(opt.File, opt.CorosyncConf, opt.RequestTimeout, opt.TextOrJSON)},
		API: []API{endpoint("status.full_cluster_status_plaintext", auth.Read,
			param.Bool("hide_inactive_resources", &r.HideInactive).Optional(),
			param.Bool("verbose", &r.Full).Optional()).onlyInV1()},
	}
})

// requireBothFiles fails if only one of -f and --corosync_conf is given. Combining a file with data from the live
// cluster would show a state that never existed.
func requireBothFiles(_ context.Context, in *Input) error {
	given, missing := "-f", "--corosync_conf"
	if in.Has(given) == in.Has(missing) {
		return nil
	}
	if in.Has(missing) {
		given, missing = missing, given
	}
	return grammar.Fail("When '%s' is specified, '%s' must be specified as well", given, missing)
}

// Undo reverts a change in the history.
type Undo struct {
	Change    string // if empty, the last change that a user made
	Confirmed bool   // do not prompt
}

var _ = declare(reversible, func(r *Undo) Descriptor {
	return Descriptor{
		Name:    "undo",
		Usage:   "[<change>] [--yes]",
		Summary: "Revert a configuration change.",
		Details: "All changes of one command are reverted together. The default is the most recent user command. " +
			"If later changes depend on the change, they are listed and must be reverted first. " +
			"Changes to corosync.conf, passwords and fencing cannot be reverted.",
		Examples:   []string{"", "c41 --yes"},
		Permission: auth.Super, Plan: PlanCIB, NotInPcs: true,
		Syntax: Syntax{rejectEmptyArgs(grammar.ErrUsage), optionalArg(&r.Change), flag(opt.Yes, &r.Confirmed)},
		API: []API{endpoint("history.undo", auth.Write,
			param.Text("change", &r.Change).Optional(), set(&r.Confirmed, true)).needsWholeCIB()},
	}
})

// CheckDaemons returns a map from each node to the state of its daemon, as "pcs status pcsd" shows it.
type CheckDaemons struct{ Nodes []string }

var _ = declare(plain, func(*CheckDaemons) Descriptor {
	return Descriptor{}
})
