package cluster

import (
	"gpcs/internal/cli/subcommand"
)

func newClusterLink() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "link", Summary: "Manage the network links between the nodes."})
}
