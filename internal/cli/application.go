package cli

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newApplication() *subcommand.Command {
	return subcommand.Group(command.Descriptor{
		Name:     "application",
		NotInPcs: true,
		Summary:  "Run your own application behind a virtual IP.",
	})
}
