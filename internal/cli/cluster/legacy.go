package cluster

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

// legacyClusterCommands returns the hidden subcommands of "pcs cluster": those of older pcs versions, and
// remove_nodes_from_cib, which only daemons call.
func legacyClusterCommands() []*subcommand.Command {
	old := func(d command.Descriptor, run subcommand.Handler, successor string) *subcommand.Command {
		d.Summary, d.Hidden = "Deprecated. Use 'pcs "+successor+"'.", true
		return subcommand.New(d, func(ctx context.Context, c *console.Call) error {
			c.Report(report.NewDeprecation("COMMAND_REPLACED", fmt.Sprintf(
				"This command has been replaced with 'pcs %s'. See 'man pcs' -> Changes in pcs-0.12.", successor)))
			return run(ctx, c)
		})
	}
	return []*subcommand.Command{
		old(command.Descriptor{
			Name:       "cluster certkey",
			Usage:      "<certificate file> <key file>",
			Syntax:     command.Options(opt.Force.WithHelp("Overwrite the existing certificate and key.")),
			Permission: auth.Super,
			Exempt:     command.LocalFiles,
		}, subcommand.Exactly(2, pcsdCertkey), "pcsd certkey"),
		old(command.Descriptor{
			Name:       "cluster pcsd-status",
			Usage:      "[<node>]...",
			Syntax:     command.Options(opt.RequestTimeout),
			Permission: auth.None,
			ReadOnly:   true,
			Delegate:   command.ToDaemon,
		}, status.PcsdStatus, "pcsd status"),
		subcommand.New(command.Descriptor{
			Name:       "cluster remove_nodes_from_cib",
			Usage:      "<node>...",
			Summary:    "Delete nodes from the CIB.",
			Permission: auth.Write,
			Via:        []string{"/remote/remove_nodes_from_cib"},
			Plan:       command.PlanNodes,
			Hidden:     true,
		}, subcommand.AtLeast(1, removeNodesFromCIB)),
	}
}

func removeNodesFromCIB(ctx context.Context, c *console.Call) error {
	return c.RunOnLocalNode(ctx, api.ClusterCommand{Do: "forget", Nodes: c.Args},
		fmt.Sprintf("Unable to remove node(s) '%s' from pacemaker", strings.Join(c.Args, "', '")))
}
