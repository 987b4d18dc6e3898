package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/protect"
	"gpcs/internal/base/printable"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(clusterProtect)

// protectResult is the JSON output of "pcs cluster protect". Steps lists what the command has done.
type protectResult struct {
	Changed bool `json:"changed"`
	protect.Plan
}

func clusterProtect(ctx context.Context, c *console.Call, r clustercmd.Protect) error {
	progress, isJSON, err := progressOutput(c)
	if err != nil {
		return err
	}
	var result protectResult
	r.Credentials = func() (string, string, error) { return c.Credentials(ctx) }
	if c.Plan == nil {
		r.Review = func(plan protect.Plan) error {
			result = protectResult{len(plan.Steps) > 0, plan}
			return reviewProtection(ctx, c, progress, plan)
		}
	}
	if err := c.Execute(ctx, r); err != nil || c.Plan != nil || !isJSON {
		return err
	}
	text, err := json.MarshalIndent(result, "", "  ")
	if err == nil {
		_, err = fmt.Fprintf(c.Stdout, "%s\n", text)
	}
	return err
}

// reviewProtection prints the plan, and returns an error if it has steps and the user does not confirm them.
func reviewProtection(ctx context.Context, c *console.Call, out io.Writer, plan protect.Plan) error {
	if len(plan.Steps) == 0 {
		fmt.Fprintln(out, "The cluster is already protected. Nothing was changed.")
	}
	for i, s := range plan.Steps {
		fmt.Fprintf(out, "%d. %s\n", i+1, printable.Line(strings.Join(s.Hosts, ", ")+": "+s.Description))
	}
	for _, note := range plan.Notes {
		fmt.Fprintf(out, "Note: %s\n", printable.Line(note))
	}
	if len(plan.Steps) == 0 {
		return nil
	}
	return confirmPlan(ctx, c, "resources keep running, but from now on the cluster fences a node that fails")
}
