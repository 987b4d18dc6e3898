package cluster

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newClusterLink() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster link", Summary: "Manage the network links between the nodes."})
}
