package cluster

import (
	"context"
	"fmt"
	"text/tabwriter"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/base/printable"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// newPermissions returns the command group "pcs pcsd permissions".
func newPermissions() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "pcsd permissions", Summary: "Manage the pcsd permissions of users and groups.", NotInPcs: true},
		subcommand.New(command.Descriptor{
			Name:       "pcsd permissions list",
			Summary:    "List the users and groups that have pcsd permissions.",
			Details:    "root and hacluster always have all permissions.",
			Examples:   []string{""},
			Permission: auth.Grant,
			ReadOnly:   true,
		}, subcommand.WithoutArgs(permissionsList)),
	)
}

func permissionsList(ctx context.Context, c *console.Call) error {
	list, err := c.Permissions(ctx)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(c.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "TYPE\tNAME\tPERMISSIONS")
	for _, p := range list.Entries {
		holder := printable.Lines([]string{p.Type, p.Name})
		fmt.Fprintf(w, "%s\t%s\t%s\n", holder[0], holder[1], p.Levels())
	}
	return w.Flush()
}
