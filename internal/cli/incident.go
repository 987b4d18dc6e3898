package cli

import (
	"context"
	"fmt"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/history/incident"
)

func newIncident() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "incident", Summary: "Show and acknowledge incidents, such as a lost node.", NotInPcs: true},
		subcommand.New(command.Descriptor{
			Name:       "incident list",
			Usage:      "[--output-format text|json]",
			Summary:    "Show the incidents that nobody has acknowledged.",
			Details:    "Each incident has its cause, the outage, what the cluster did and what to do next.",
			Syntax:     command.Options(opt.TextOrJSON),
			Examples:   []string{"", "--output-format json"},
			Permission: auth.Read,
			Default:    true,
			NotInPcs:   true,
		}, subcommand.WithoutArgs(listIncidents)))
}

// incidentList is the JSON output of "pcs incident list".
type incidentList struct {
	Incidents      []api.Incident `json:"incidents"`
	Unacknowledged int            `json:"unacknowledged"`
}

func listIncidents(ctx context.Context, c *console.Call) error {
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	state, err := c.LocalState(ctx)
	if err != nil {
		return err
	}
	if !state.Running {
		return console.Fail("cluster services are not running on this node. Run the command on another node, or run 'pcs history'")
	}
	if state.IsRestricted {
		return console.Fail("incidents are not available to a user who is restricted by ACLs")
	}
	waiting := slices.DeleteFunc(append([]api.Incident{}, state.Incidents...), func(i api.Incident) bool { return !i.NeedsAttention() })
	if format == "json" {
		return history.PrintJSON(c, incidentList{waiting, state.UnacknowledgedIncidents})
	}
	if len(waiting) == 0 {
		c.PrintLines([]string{"No incident awaits an acknowledgement"})
	}
	if older := state.UnacknowledgedIncidents - len(waiting); older > 0 {
		c.PrintLines([]string{fmt.Sprintf("Older incidents that are not shown: %d", older), ""})
	}
	for n, i := range waiting {
		if n > 0 {
			c.PrintLines([]string{""})
		}
		c.PrintLines(incident.Lines(i, c.Clock().Location()))
	}
	return nil
}
