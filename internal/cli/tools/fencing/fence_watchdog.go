package fencing

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cli/tools/tool"
)

const fenceWatchdogOptions = `
action|o=ACTION  The only action is metadata. Without options, action=ACTION is read from standard input.
version|V        Print the version.
`

// fenceWatchdog implements the fence agent fence_watchdog, which other tools run to get its metadata. The cluster never
// runs it, and it cannot fence a node.
func fenceWatchdog(_ context.Context, t *tool.Invocation) int {
	action := t.LastValue("action")
	if len(t.Options) == 0 {
		for lines := bufio.NewScanner(t.Stdin); lines.Scan(); {
			if value, ok := strings.CutPrefix(strings.TrimSpace(lines.Text()), "action="); ok {
				action = value
			}
		}
	}
	if action != "metadata" {
		fmt.Fprintln(t.Stdout, "Watchdog fencing may be initiated only by the cluster, not this agent.")
		return tool.ExitError
	}
	fmt.Fprint(t.Stdout, builtin.Metadata("stonith", "", builtin.WatchdogAgent))
	return tool.ExitOK
}
