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
	return subcommand.Group(subcommand.Spec{Use: "permissions", Summary: "Manage the pcsd permissions of users and groups.", NotInPcs: true},
		subcommand.New(subcommand.Spec{
			Use:        "list",
			Summary:    "List the users and groups that have pcsd permissions.",
			Details:    "root and hacluster always have all permissions.",
			Examples:   []string{""},
			Permission: subcommand.Grant,
			Run:        subcommand.WithoutArgs(permissionsList),
		}),
		subcommand.New(subcommand.Spec{
			Use:     "set user|group <name> (read|write|grant|full)...",
			Summary: "Replace the pcsd permissions of a user or group on all nodes.",
			Details: "'write' includes 'read'. 'grant' allows changing permissions and ACLs. 'full' includes the other three. " +
				"Only a user who has 'full' can grant or revoke it.",
			Examples:   []string{"user anna read write", "group operators read"},
			Permission: subcommand.Grant,
			Plan:       subcommand.PlanNodes,
			Run:        subcommand.AtLeast(3, permissionsSet),
		}),
		subcommand.New(subcommand.Spec{
			Use:        "remove user|group <name>",
			Summary:    "Remove the pcsd permissions of a user or group on all nodes.",
			Details:    "A user still has the permissions that are granted to the user's groups.",
			Examples:   []string{"user anna"},
			Permission: subcommand.Grant,
			Plan:       subcommand.PlanNodes,
			Run:        subcommand.Exactly(2, permissionsSet),
		}),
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

func permissionsSet(ctx context.Context, c *console.Call) error {
	return command.SetPermission{Permission: auth.Permission{Type: c.Args[0], Name: c.Args[1], Allow: c.Args[2:]}}.Run(ctx, c)
}
