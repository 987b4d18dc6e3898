package cluster

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

// oldClusterVerbs are verbs of "cluster" of earlier versions of pcs, and one
// that only daemons call.
func oldClusterVerbs() []*verb.Command {
	old := func(spec verb.Spec, successor string) *verb.Command {
		run := spec.Run
		spec.Summary, spec.Hidden = "Deprecated. Use 'pcs "+successor+"'.", true
		spec.Run = func(ctx context.Context, c *console.Call) error {
			c.Say(report.NewDeprecation("COMMAND_REPLACED", fmt.Sprintf(
				"This command has been replaced with 'pcs %s'. See 'man pcs' -> Changes in pcs-0.12.", successor)))
			return run(ctx, c)
		}
		return verb.New(spec)
	}
	return []*verb.Command{
		old(verb.Spec{
			Use:        "certkey <certificate file> <key file>",
			Options:    opt.List{opt.Force.WithHelp("Overwrite the existing certificate and key.")},
			Permission: verb.Root,
			Run:        verb.Exactly(2, pcsdCertkey),
		}, "pcsd certkey"),
		old(verb.Spec{
			Use:        "pcsd-status [<node>]...",
			Options:    opt.List{opt.RequestTimeout},
			Permission: verb.Anyone,
			Delegate:   verb.ToDaemon,
			Run:        status.PcsdStatus,
		}, "pcsd status"),
		verb.New(verb.Spec{
			Use:        "remove_nodes_from_cib <node>...",
			Summary:    "Delete nodes from the CIB.",
			Permission: verb.Write,
			Plan:       verb.PlanNodes,
			Hidden:     true,
			Run:        verb.AtLeast(1, removeNodesFromCIB),
		}),
	}

}

func removeNodesFromCIB(ctx context.Context, c *console.Call) error {
	return c.DoHere(ctx, api.ClusterCommand{Do: "forget", Nodes: c.Args},
		fmt.Sprintf("Unable to remove node(s) '%s' from pacemaker", strings.Join(c.Args, "', '")))
}
