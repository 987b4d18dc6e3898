package resource

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newBundle() *subcommand.Command {
	return subcommand.Group(
		command.Descriptor{Name: "resource bundle", Summary: "Manage bundles, which run resources in containers."})
}
