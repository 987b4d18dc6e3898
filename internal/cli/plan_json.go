package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/database"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	eventhistory "gpcs/internal/history"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/forecast"
)

// planCollector collects the reports and the error output of a planned command, for a plan in JSON format. If it is
// nil, the output is printed as text.
type planCollector struct {
	line    string
	private redact.PrivateParameters
	reports report.List
	text    bytes.Buffer
}

// jsonCollector returns a collector if --output-format requests JSON, and nil for text. The option may be on either
// side of "--". It is removed from the inner command line.
func jsonCollector(c *console.Call, cmdline *console.CommandLine) (*planCollector, error) {
	const option = "--output-format"
	if !c.Has(option) && cmdline.Has(option) {
		c.Values[option] = cmdline.Values[option]
	}
	delete(cmdline.Values, option)
	format, given := c.Value(option)
	switch {
	case !given || format == "text":
		return nil, nil
	case format != "json":
		return nil, console.Fail("Unknown value '%s' for '%s' option. Supported values are: 'json', 'text'", format, option)
	}
	return newPlanCollector(c, c.Args), nil
}

// newPlanCollector returns the collector for the plan of a command line.
func newPlanCollector(c *console.Call, argv []string) *planCollector {
	return &planCollector{line: console.Env{Root: c.Root}.WithCommandLine("pcs", argv).HistoryLine, private: c.Agents().PrivateParameters}
}

// attach redirects the reports and the standard error of c to the collector. It does not redirect them if h is nil.
func (h *planCollector) attach(c *console.Call) {
	delete(c.Values, "--output-format") // the option applies to the plan, not to the inner command
	if h != nil {
		c.OnReport = func(r report.Report) { h.reports = append(h.reports, r) }
		c.Stderr = &h.text
	}
}

// wouldFail prints that the planned command would fail, and returns an error with the command's exit status.
func (h *planCollector) wouldFail(c *console.Call, status int) error {
	if h == nil {
		fmt.Fprintln(c.Stderr, "The command would fail as shown. Nothing was changed.")
		return console.ExitError{Code: status}
	}
	out := h.plan(&console.Planned{})
	text := strings.TrimSpace(strings.ReplaceAll("\n"+h.text.String(), "\nError: ", "\n"))
	if text != "" && (len(out.Errors) == 0 || text != console.ErrUnable.Error()) {
		out.Errors = append(out.Errors, api.Refusal{Text: text})
	}
	if err := history.PrintJSON(c, out); err != nil {
		return err
	}
	return console.ExitError{Code: status}
}

// plan converts the result of a dry run, with the collected reports, to its JSON form.
func (h *planCollector) plan(p *console.Planned) api.Plan {
	out := api.Plan{Line: h.line, Diff: []string{}, Stages: []api.PlanStage{}, Stopped: p.Stopped, Downtimes: p.Downtimes}
	for _, r := range h.reports {
		switch r.Severity {
		case report.Error:
			out.Errors = append(out.Errors, api.RefusalOf(r))
		default:
			out.Warnings = append(out.Warnings, r.Text)
		}
	}
	if p.First != nil {
		out.Version = p.First.Version().Configuration()
		out.Diff = append(out.Diff, eventhistory.Compare(p.First, p.Doc, h.private)...)
	}
	for i, o := range p.Outlooks {
		if i == 0 {
			out.AlreadyPending = o.AlreadyPlanned
		}
		out.Stages = append(out.Stages, api.PlanStage{Changes: o.Changes, Disruptive: o.Disruptive, Steps: o.Steps, NeverSettles: o.Endless})
	}
	if p.Work != nil {
		for _, step := range slices.Concat(p.Work.Steps, p.Work.Then) {
			out.Work = append(out.Work, step.String())
		}
	}
	return out
}

// completePlan computes what the cluster would do after the command has run on the copy of the CIB.
func completePlan(ctx context.Context, c *console.Call, p *console.Planned) error {
	if err := p.Simulate(ctx, c); err != nil {
		return err
	}
	if err := findStopped(p, p.Forecaster(ctx, c)); err != nil {
		return console.Fail("cannot compute what the cluster would do: %v", err)
	}
	for _, text := range decisions.FencingLosses(p.First, p.Doc, p.Now.Unix()) {
		c.Advise(report.NewWarning("NODE_NO_LONGER_FENCEABLE", text))
	}
	c.Advise(database.CommitWarnings(p.First, p.Doc, p.Now.Unix())...)
	if !p.File {
		p.Downtimes = history.EstimateDowntime(c, p.Outlooks)
	}
	return nil
}

// findStopped sets p.Stopped. A resource that only waits for the first promotion of a clone does not stay stopped.
func findStopped(p *console.Planned, f decisions.Forecaster) (err error) {
	if p.Stopped, err = f.LeftStopped(p.First, p.Doc); err != nil || p.Stopped == nil {
		return err
	}
	before, beforeErr := model.Unpack(p.First.Copy(), p.Now.Unix())
	after, afterErr := model.Unpack(p.Doc.Copy(), p.Now.Unix())
	if err := cmp.Or(beforeErr, afterErr); err != nil {
		return err
	}
	scored, err := forecast.New(p.Doc, after, forecast.Facts{Now: p.Now, Fencing: f.Fencing}).ScoreNewClones(before)
	if err != nil || scored.Doc == p.Doc {
		return err
	}
	stopped, err := f.LeftStopped(p.First, scored.Doc)
	if last := p.Outlooks[len(p.Outlooks)-1]; len(stopped) < len(p.Stopped) {
		last.Changes = append(last.Changes, "The resources that need the promoted role would start after the promotion.")
	}
	p.Stopped = stopped
	return err
}
