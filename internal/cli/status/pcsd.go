package status

import (
	"context"
	"fmt"
	"slices"

	"gpcs/internal/admin/command/statuscmd"
	"gpcs/internal/cli/console"
)

// PcsdStatus implements "pcs status pcsd".
func PcsdStatus(ctx context.Context, c *console.Call) error {
	nodes := c.Args
	if len(nodes) == 0 {
		conf, err := c.CorosyncConf()
		if err != nil {
			return err
		}
		nodes = conf.NodeNames()
	}
	results := queryDaemons(ctx, c, nodes)
	fmt.Fprint(c.Stdout, daemonLines(results))
	if slices.ContainsFunc(results, func(a DaemonStatus) bool { return a.State != daemonOnline }) {
		return console.ExitError{Code: 2}
	}
	return nil
}

// CheckDaemons returns the state of the daemon on each node.
func CheckDaemons(ctx context.Context, c *console.Call, r statuscmd.CheckDaemons) map[string]string {
	states := map[string]string{}
	for _, a := range queryDaemons(ctx, c, r.Nodes) {
		states[a.Node] = a.State
	}
	return states
}
