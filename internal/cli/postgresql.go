package cli

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newPostgreSQL() *subcommand.Command {
	return subcommand.Group(command.Descriptor{
		Name:     "postgresql",
		NotInPcs: true,
		Summary:  "Run PostgreSQL with replication and automatic failover.",
	}, newPostgreSQLStatus(), newPostgreSQLRelease())
}
