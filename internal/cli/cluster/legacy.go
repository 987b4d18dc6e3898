package cluster

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

// legacyClusterCommands returns the hidden subcommands of "pcs cluster": those of older pcs versions, and
// remove_nodes_from_cib, which only daemons call.
func legacyClusterCommands() []*subcommand.Command {
	old := func(spec subcommand.Spec, successor string) *subcommand.Command {
		run := spec.Run
		spec.Summary, spec.Hidden = "Deprecated. Use 'pcs "+successor+"'.", true
		spec.Run = func(ctx context.Context, c *console.Call) error {
			c.Report(report.NewDeprecation("COMMAND_REPLACED", fmt.Sprintf(
				"This command has been replaced with 'pcs %s'. See 'man pcs' -> Changes in pcs-0.12.", successor)))
			return run(ctx, c)
		}
		return subcommand.New(spec)
	}
	return []*subcommand.Command{
		old(subcommand.Spec{
			Use:        "certkey <certificate file> <key file>",
			Options:    opt.List{opt.Force.WithHelp("Overwrite the existing certificate and key.")},
			Permission: subcommand.Root,
			Run:        subcommand.Exactly(2, pcsdCertkey),
		}, "pcsd certkey"),
		old(subcommand.Spec{
			Use:        "pcsd-status [<node>]...",
			Options:    opt.List{opt.RequestTimeout},
			Permission: subcommand.Anyone,
			Delegate:   subcommand.ToDaemon,
			Run:        status.PcsdStatus,
		}, "pcsd status"),
		subcommand.New(subcommand.Spec{
			Use:        "remove_nodes_from_cib <node>...",
			Summary:    "Delete nodes from the CIB.",
			Permission: subcommand.Write,
			Plan:       subcommand.PlanNodes,
			Hidden:     true,
			Run:        subcommand.AtLeast(1, removeNodesFromCIB),
		}),
	}

}

func removeNodesFromCIB(ctx context.Context, c *console.Call) error {
	return c.RunOnLocalNode(ctx, api.ClusterCommand{Do: "forget", Nodes: c.Args},
		fmt.Sprintf("Unable to remove node(s) '%s' from pacemaker", strings.Join(c.Args, "', '")))
}
