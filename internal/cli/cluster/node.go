package cluster

import (
	"gpcs/internal/admin/command"
	"gpcs/internal/cli/subcommand"
)

func newClusterNode() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "cluster node", Summary: "Add, remove and rename cluster nodes."})
}
