package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/checkup"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status/doctor"
)

// "pcs doctor" uses the same exit statuses as monitoring plugins do.
const (
	exitWarnings = 1
	exitErrors   = 2
	exitUnknown  = 3
)

func newDoctor() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "doctor [--fix] [--skip-agents] [--ignore <findings>] [--accept <findings> --reason <text>] [--unaccept <findings>] [--output-format text|json]",
		Summary: "Check the nodes, the network and the configuration, and show how to fix each problem.",
		Details: "The command also works if the cluster is stopped or split. The exit status is 0 without problems, " +
			"1 with warnings, 2 with errors, and 3 if the cluster could not be checked. A finding is named by its code, or by its " +
			"code and a resource or node, as in file-differs:web.",
		Options: opt.List{opt.Fix, opt.SkipAgents, opt.Ignore, opt.Accept, opt.Unaccept,
			opt.Reason.WithHelp("Record why the findings are accepted."), opt.TextOrJSON},
		Examples: []string{"", "--fix", "--ignore file-differs,node-standby --output-format json",
			"--accept no-failover-target:backup --reason 'runs only on node1'"},
		Permission:   subcommand.Full,
		Prose:        true,
		Delegate:     subcommand.ToDaemon,
		NotInPcs:     true,
		DeniedStatus: exitUnknown,
		Run: subcommand.WithoutArgs(func(ctx context.Context, c *console.Call) error {
			if c.Has("--accept") || c.Has("--unaccept") {
				return acceptFindings(ctx, c)
			}
			status, err := runDoctor(ctx, c)
			if err != nil {
				fmt.Fprintf(c.Stderr, "Error: %v\n", err)
				status = exitUnknown
			}
			if status != 0 {
				return console.ExitError{Code: status}
			}
			return nil
		}),
	})
}

func runDoctor(ctx context.Context, c *console.Call) (status int, err error) {
	format, _ := c.Value("--output-format")
	if c.Has("--output-format") && format != "text" && format != "json" {
		return 0, console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	}
	ignored, err := command.ParseFindings(listOption(c, "--ignore"))
	if err != nil {
		return 0, err
	}
	e, err := newCheckup(c)
	if err != nil {
		return 0, err
	}
	e.SkipAgents = c.Has("--skip-agents")
	examine := func() (doctor.Report, error) {
		result, err := e.Run(ctx)
		return result.Without(ignored), err
	}
	result, err := examine()
	if err == nil && c.Has("--fix") && applyRepairs(ctx, c, e, result.Findings) {
		result, err = examine()
	}
	if err != nil {
		return 0, err
	}
	if format == "json" {
		err = history.PrintJSON(c, result)
	} else {
		printFindings(c, result.Findings)
		printAccepted(c, result.Accepted)
	}
	return exitStatus(result), err
}

func exitStatus(result doctor.Report) int {
	switch worst := result.Worst(); {
	case worst == doctor.Error:
		return exitErrors
	case result.Unfinished:
		return exitUnknown
	case worst == doctor.Warning:
		return exitWarnings
	}
	return 0
}

// listOption returns the comma-separated values of an option.
func listOption(c *console.Call, name string) []string {
	text, _ := c.Value(name)
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' })
}

func acceptFindings(ctx context.Context, c *console.Call) error {
	if c.Has("--fix") || c.Has("--skip-agents") || c.Has("--ignore") || c.Has("--output-format") || c.Has("--accept") && c.Has("--unaccept") {
		return console.Fail("--accept and --unaccept cannot be combined with each other, or with the options of the checks")
	}
	reason, _ := c.Value("--reason")
	request, done := command.AcceptFindings{Findings: listOption(c, "--accept"), Reason: reason}, "Accepted"
	if c.Has("--unaccept") {
		request, done = command.AcceptFindings{Findings: listOption(c, "--unaccept"), Remove: true}, "No longer accepted"
	} else if strings.TrimSpace(reason) == "" {
		return console.Fail("--accept needs a reason. Add it with --reason")
	}
	if err := c.Execute(ctx, request); err != nil {
		return err
	}
	c.Done(done + ": " + strings.Join(request.Findings, ", "))
	return nil
}

func printAccepted(c *console.Call, accepted []doctor.Finding) {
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
func applyRepairs(ctx context.Context, c *console.Call, e *checkup.Checkup, findings []doctor.Finding) (repaired bool) {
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

func printFindings(c *console.Call, findings []doctor.Finding) {
	isProblem := func(f doctor.Finding) bool { return f.Severity != doctor.Note || f.Code == doctor.CheckIncomplete }
	isHealthy := !slices.ContainsFunc(findings, isProblem)
	if isHealthy {
		fmt.Fprintln(c.Stdout, "No problems found.")
	}
	for i, f := range findings {
		if i > 0 || isHealthy {
			fmt.Fprintln(c.Stdout)
		}
		lines := []string{fmt.Sprintf("%s [%s] %s", strings.ToUpper(string(f.Severity)), f.Code, f.Summary)}
		if len(f.Nodes) > 0 {
			lines = append(lines, "  Nodes:    "+strings.Join(f.Nodes, ", "))
		}
		label := "  Evidence: "
		for _, evidence := range f.Evidence {
			lines, label = append(lines, label+evidence), strings.Repeat(" ", len(label))
		}
		if lines = append(lines, "  Fix:      "+f.Fix); f.Repair != nil {
			lines = append(lines, label+"or: pcs doctor --fix")
		}
		fmt.Fprintln(c.Stdout, strings.Join(printable.Lines(lines), "\n"))
	}
}
