package statuscmd

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
)

// AcknowledgeIncidents removes incidents from the status.
type AcknowledgeIncidents struct {
	IDs []string
	All bool
}

// Run implements Change.
func (r AcknowledgeIncidents) Run(ctx context.Context, env command.Env) error {
	if r.All == (len(r.IDs) > 0) {
		return command.Errorf("REQUIRED_OPTIONS_ARE_MISSING", nil, "Specify either the IDs of incidents or --all. Run 'pcs incident' to list the incidents")
	}
	if env.DryRun() {
		return nil
	}
	ids, err := env.Acknowledge(ctx, api.AcknowledgeRequest{IDs: r.IDs, All: r.All})
	switch {
	case err != nil:
		return command.Errorf("INCIDENT_ACKNOWLEDGE_ERROR", report.Payload{"reason": err.Error()}, "%s", err)
	case len(ids) == 0:
		env.Report(report.NewInfo("INCIDENTS_ACKNOWLEDGED", "There was nothing to acknowledge"))
	default:
		env.Report(report.NewInfo("INCIDENTS_ACKNOWLEDGED", "Acknowledged: "+strings.Join(ids, ", ")))
	}
	return nil
}

var _ = command.Declare(command.Plain, func(r *AcknowledgeIncidents) command.Descriptor {
	return command.Descriptor{
		Name:       "incident acknowledge",
		Usage:      "(<incident id>... | --all)",
		Summary:    "Acknowledge incidents, so that the status no longer mentions them.",
		Details:    "The command changes no resource and clears no failure. The history keeps the incidents' events.",
		Examples:   []string{"i3f2a9c01", "--all"},
		Permission: auth.Write, Plan: command.PlanEffects, NotInPcs: true,
		Syntax: command.Syntax{command.Args(0, &r.IDs), command.Flag(opt.All.WithHelp("Acknowledge all incidents."), &r.All)},
		API: []command.API{command.NewAPI("incident.acknowledge", auth.Write, param.IDs("incident_id_list", &r.IDs)),
			command.NewAPI("incident.acknowledge_all", auth.Write, command.SetParam(&r.All, true))},
	}
})

// TestAlert sends a test message to each recipient of a built-in alert.
type TestAlert struct{ ID string }

// Run implements Change.
func (r TestAlert) Run(ctx context.Context, env command.Env) error {
	if env.DryRun() {
		return nil
	}
	results, err := env.TestAlert(ctx, api.AlertTestRequest{Alert: r.ID})
	if err != nil {
		return command.Errorf("ALERT_TEST_ERROR", report.Payload{"reason": err.Error()}, "%s", err)
	}
	var reports report.List
	for _, result := range results {
		if result.Error == "" {
			env.Report(report.NewInfo("ALERT_TEST_SENT", fmt.Sprintf("Recipient '%s' has accepted the test message", result.Recipient)))
		} else {
			reports = append(reports, report.NewError("ALERT_TEST_ERROR", fmt.Sprintf("Unable to reach recipient '%s': %s", result.Recipient, result.Error)))
		}
	}
	return env.Conclude(reports)
}

var _ = command.Declare(command.Plain, func(r *TestAlert) command.Descriptor {
	return command.Descriptor{
		Name:       "alert test",
		Usage:      "<alert id>",
		Summary:    "Send a test message to each recipient of a built-in alert.",
		Details:    "This node sends the message. Any node may have to report an incident, so run the command on each one.",
		Examples:   []string{"ops"},
		Permission: auth.Write, Plan: command.PlanEffects, NotInPcs: true,
		Syntax: command.Syntax{command.Arg(&r.ID)},
		API:    []command.API{command.NewAPI("alert.test_alert", auth.Write, param.ID("alert_id", &r.ID).Label("Name"))},
	}
})
