package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/admin/checkup"
	"gpcs/internal/admin/command/statuscmd"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

// "pcs doctor" uses the same exit statuses as monitoring plugins do.
const (
	exitWarnings = 1
	exitErrors   = 2
	exitUnknown  = statuscmd.DoctorExitUnknown
)

var _ = subcommand.FrontEnd(checkAndRepair)

func checkAndRepair(ctx context.Context, c *console.Call, r statuscmd.CheckAndRepair) error {
	status, err := runDoctor(ctx, c, r)
	if err != nil {
		fmt.Fprintf(c.Stderr, "Error: %v\n", err)
		status = exitUnknown
	}
	if status != 0 {
		return console.ExitError{Code: status}
	}
	return nil
}

func runDoctor(ctx context.Context, c *console.Call, r statuscmd.CheckAndRepair) (status int, err error) {
	format, _ := c.Value("--output-format")
	if c.Has("--output-format") && format != "text" && format != "json" {
		return 0, console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	}
	ignored, err := r.Ignored()
	if err != nil {
		return 0, err
	}
	var result doctor.Report
	if c.BesidePacemaker() {
		result, err = examinePacemaker(ctx, c)
	} else {
		result, err = examineCluster(ctx, c, r, ignored)
	}
	if err != nil {
		return 0, err
	}
	result = result.Without(ignored)
	if format == "json" {
		err = history.PrintJSON(c, result)
	} else {
		fmt.Fprint(c.Stdout, doctor.Text(result.Findings))
		printAccepted(c, result.Accepted)
	}
	return exitStatus(result), err
}

// examineCluster checks a cluster that runs gpcs. If r says so, it repairs the findings that are not ignored, and checks again.
func examineCluster(ctx context.Context, c *console.Call, r statuscmd.CheckAndRepair, ignored []doctor.Acceptance) (doctor.Report, error) {
	e, err := newCheckup(c)
	if err != nil {
		return doctor.Report{}, err
	}
	e.SkipAgents = r.SkipAgents
	result, err := e.Run(ctx)
	if err == nil && r.Fix && applyRepairs(ctx, c, e, result.Without(ignored).Findings) {
		return e.Run(ctx)
	}
	return result, err
}

// examinePacemaker checks the Pacemaker cluster of this host.
func examinePacemaker(ctx context.Context, c *console.Call) (doctor.Report, error) {
	if _, err := c.CorosyncConf(); err != nil {
		return doctor.Report{}, console.Fail("%v. Run the command on a cluster node", err)
	}
	cluster, err := c.ReadPacemaker(ctx)
	if errors.Is(err, console.ErrPacemakerStopped) {
		err = console.Fail("Pacemaker is not running on this host, or you are not root. Run the command on a running node")
	}
	if err != nil {
		return doctor.Report{}, err
	}
	return checkup.OfPacemaker(ctx, c.Root, cluster, c.Clock())
}

func exitStatus(result doctor.Report) int {
	switch worst := result.Worst(); {
	case worst == finding.Error:
		return exitErrors
	case result.Unfinished:
		return exitUnknown
	case worst == finding.Warning:
		return exitWarnings
	}
	return 0
}

var _ = subcommand.FrontEnd(acceptFindings)

func acceptFindings(ctx context.Context, c *console.Call, r statuscmd.AcceptFindings) error {
	if err := c.Execute(ctx, r); err != nil {
		return err
	}
	done := "Accepted"
	if r.Remove {
		done = "No longer accepted"
	}
	c.Done(done + ": " + strings.Join(r.Findings, ", "))
	return nil
}

func printAccepted(c *console.Call, accepted []finding.Finding) {
	if len(accepted) == 0 {
		return
	}
	lines := []string{"", "Accepted findings:"}
	for _, f := range accepted {
		lines = append(lines, fmt.Sprintf("  [%s] %s (%s)", doctor.Acceptance{Code: f.Code, Object: strings.Join(f.Objects, ", ")}, f.Summary, f.Reason))
	}
	fmt.Fprintln(c.Stdout, strings.Join(printable.Lines(lines), "\n"))
}

func newCheckup(c *console.Call) (*checkup.Checkup, error) {
	corosync, err := c.CorosyncConf()
	if err != nil {
		return nil, console.Fail("%v. Run the command on a cluster node", err)
	}
	nodes, err := c.Rollout()
	if err != nil {
		return nil, err
	}
	return checkup.New(nodes, corosync, c.Clock)
}

// applyRepairs applies each repair once per node, and reports whether any succeeded.
func applyRepairs(ctx context.Context, c *console.Call, e *checkup.Checkup, findings []finding.Finding) (repaired bool) {
	type job struct {
		node string
		api.Repair
	}
	tried := map[job]bool{}
	for _, f := range findings {
		for _, node := range f.Nodes {
			if f.Repair == nil || tried[job{node, *f.Repair}] {
				continue
			}
			tried[job{node, *f.Repair}] = true
			name := strings.TrimSpace(f.Repair.Do + " " + f.Repair.Unit + f.Repair.Zone)
			if err := e.Target(node).Repair(ctx, *f.Repair); err != nil {
				c.Report(report.NewWarning("", fmt.Sprintf("%s: repair '%s' failed: %s", node, name, client.Reason(err))))
				continue
			}
			c.Done(fmt.Sprintf("%s: applied repair '%s'", node, name))
			repaired = true
		}
	}
	return repaired
}
