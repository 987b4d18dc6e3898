package statuscmd

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
)

// The requests in this file have no Run or Query method, because their implementations prompt or format text for a
// terminal. The front end of each of them is in the CLI, and the worker calls the same function.

// ShowStatus returns the text of "pcs status".
type ShowStatus struct{ Full, HideInactive bool }

var _ = command.Declare(command.ReadOnly, func(r *ShowStatus) command.Descriptor {
	return command.Descriptor{
		Name:       "status status",
		Usage:      "[--full] [--hide-inactive]",
		Summary:    "Show the state of the cluster, its nodes and its resources.",
		Examples:   []string{"--full"},
		Permission: auth.Read, Plan: command.PlanCIB, Delegate: command.ToDaemon, Default: true,
		Syntax: command.Syntax{command.Check(requireBothFiles),
			command.Flag(opt.Full.WithHelp("Add details such as node attributes, fail counts and fencing history."), &r.Full),
			command.Flag(opt.HideInactive, &r.HideInactive),
			command.Accepts(opt.File, opt.CorosyncConf, opt.RequestTimeout, opt.TextOrJSON)},
		API: []command.API{command.NewAPI("status.full_cluster_status_plaintext", auth.Read,
			param.Bool("hide_inactive_resources", &r.HideInactive).Optional(),
			param.Bool("verbose", &r.Full).Optional()).OnlyInV1()},
	}
})

// requireBothFiles fails if only one of -f and --corosync_conf is given. Combining a file with data from the live
// cluster would show a state that never existed.
func requireBothFiles(_ context.Context, in *command.Input) error {
	given, missing := "-f", "--corosync_conf"
	if in.Has(given) == in.Has(missing) {
		return nil
	}
	if in.Has(missing) {
		given, missing = missing, given
	}
	return grammar.Fail("When '%s' is specified, '%s' must be specified as well", given, missing)
}

// CheckDaemons returns a map from each node to the state of its daemon, as "pcs status pcsd" shows it.
type CheckDaemons struct{ Nodes []string }

var _ = command.Declare(command.Plain, func(*CheckDaemons) command.Descriptor {
	return command.Descriptor{}
})
