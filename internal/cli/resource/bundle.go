package resource

import "gpcs/internal/cli/subcommand"

func newBundle() *subcommand.Command {
	return subcommand.Group(
		subcommand.Spec{Use: "bundle", Summary: "Manage bundles, which run resources in containers."})
}
