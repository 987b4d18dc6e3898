package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/drill"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var (
	_ = subcommand.FrontEnd(clusterDrill)
	_ = subcommand.FrontEnd(drillStatus)
)

// drillOutput holds the destinations of a drill's progress and result.
type drillOutput struct {
	*console.Call
	json     bool
	progress io.Writer // standard error if standard output is JSON
	file     string    // for the HTML report, or ""
}

// newDrillOutput checks the output options, so that a mistake is not found only after the drill.
func newDrillOutput(c *console.Call) (drillOutput, error) {
	progress, isJSON, err := progressOutput(c)
	out := drillOutput{Call: c, json: isJSON, progress: progress}
	if err != nil {
		return out, err
	}
	file, given := c.Value("--report")
	if out.file = file; !given {
		return out, nil
	}
	dir, dirErr := os.Stat(filepath.Dir(file))
	if existing, err := os.Stat(file); file == "" || dirErr != nil || !dir.IsDir() || err == nil && existing.IsDir() {
		return out, console.Fail("cannot write the report to '%s'. Specify a file in an existing directory", file)
	}
	return out, nil
}

func clusterDrill(ctx context.Context, c *console.Call, r nodecmd.Drill) error {
	out, err := newDrillOutput(c)
	if err != nil {
		return err
	}
	r.Review = func(plan *drilljob.Report) error { return out.review(ctx, plan) }
	switch err := c.Execute(ctx, r); {
	case err != nil || c.Plan != nil:
		return err
	case r.Abort:
		c.Done("The drill injects no further fault. To see it restore the cluster, " +
			"run 'pcs cluster drill --status --follow'")
		return nil
	}
	fmt.Fprintln(out.progress, "The drill runs in the background. To follow it from any node, "+
		"run 'pcs cluster drill --status --follow'.")
	return out.follow(ctx)
}

// review prints the plan, and returns an error unless the user confirms it.
func (out drillOutput) review(ctx context.Context, plan *drilljob.Report) error {
	for i, step := range plan.Steps {
		fmt.Fprintf(out.progress, "%d. %s\n     %s\n", i+1, printable.Line(drill.Action(plan, step)),
			printable.Line(drill.Expectation(step)))
	}
	if plan.Probe != "" {
		fmt.Fprintf(out.progress, "Another node probes %s every %s.\n", printable.Line(plan.Probe), drill.IntervalOf(plan.Probe))
		if drill.MaySlowDown(plan.Probe) {
			fmt.Fprintln(out.progress, "The probe slows down while that node is busy.")
		}
	}
	return confirmPlan(ctx, out.Call, "these faults will interrupt services")
}

// readDrill returns the latest drill, or nil. It returns a running drill only if this node has quorum, because a node
// that has just booted may have a stale copy.
func readDrill(ctx context.Context, c *console.Call) (*drilljob.Job, error) {
	state, err := c.LocalState(ctx)
	if err != nil {
		return nil, err
	}
	doc, err := c.LiveCIB(ctx)
	if err != nil {
		return nil, err
	}
	job := drilljob.Read(doc)
	if job.IsRunning() && !state.View.Quorate {
		return nil, console.Fail("this node has no quorum, so its status of the drill may be stale. Try another node")
	}
	return job, nil
}

func drillStatus(ctx context.Context, c *console.Call, r nodecmd.ShowDrill) error {
	out, err := newDrillOutput(c)
	if err != nil {
		return err
	}
	job, err := readDrill(ctx, c)
	switch {
	case err != nil:
		return err
	case job == nil && (out.json || out.file != ""):
		return console.Fail("no drill is recorded")
	case job == nil:
		fmt.Fprintln(c.Stdout, "No drill is recorded.")
		return nil
	case !out.json:
		fmt.Fprintf(c.Stdout, "Drill by %s, started at %s\n", printable.Line(job.User),
			time.UnixMilli(job.StartedMS).Format(time.DateTime))
	}
	if r.Follow && job.IsRunning() {
		return out.follow(ctx)
	}
	return out.result(job.Masked())
}

// result prints a report and writes its HTML file. It returns an error if the drill failed or was aborted.
func (out drillOutput) result(report *drilljob.Report) error {
	verdict := printable.Line(drill.Verdict(report))
	if out.json {
		text, err := json.MarshalIndent(report, "", "  ")
		if err != nil {
			return err
		}
		fmt.Fprintf(out.Stdout, "%s\n", text)
	} else {
		fmt.Fprintf(out.Stdout, "\n%s\n%s.\n", drill.Table(report), verdict)
	}
	if out.file != "" {
		var page bytes.Buffer
		err := drill.WriteHTML(&page, report, out.Clock().Location())
		if err == nil {
			err = os.WriteFile(out.file, page.Bytes(), 0o644)
		}
		if err != nil {
			return console.Fail("cannot write the report: %s. Run 'pcs cluster drill --status --report FILE'", err)
		}
		fmt.Fprintf(out.progress, "The report is in %s.\n", printable.Line(out.file))
	} else if !out.json && report.State != drilljob.Running {
		fmt.Fprintln(out.Stdout, "For an HTML report, run 'pcs cluster drill --status --report FILE'.")
	}
	if report.State == drilljob.Failed || report.State == drilljob.Aborted {
		return console.ExitError{Code: 1}
	}
	return nil
}

// follow prints the events of the drill until it ends, and then its result.
func (out drillOutput) follow(ctx context.Context) error {
	var id string
	printed := map[int]int{} // number of events, by step
	for lastRead := time.Now(); ; {
		job, err := readDrill(ctx, out.Call)
		switch {
		case ctx.Err() != nil:
			return console.Fail("Interrupted. The drill continues. To end it, run 'pcs cluster drill --abort'")
		case err == nil && (job == nil || id != "" && job.ID != id):
			return console.Fail("the drill is no longer recorded in the CIB. See 'pcs history'")
		case err == nil:
			id, lastRead = job.ID, time.Now()
			out.printEvents(job, printed)
			if !job.IsRunning() {
				return out.result(job.Masked())
			}
		case time.Since(lastRead) > rebootReadTimeout:
			return err
		}
		ctxtime.Sleep(ctx, rebootPollInterval)
	}
}

// printEvents prints the events that the map printed does not count yet, and updates that map.
func (out drillOutput) printEvents(job *drilljob.Job, printed map[int]int) {
	for i, step := range job.Steps {
		for ; printed[i] < len(step.Events); printed[i]++ {
			event := step.Events[printed[i]]
			fmt.Fprintf(out.progress, "%s step %d: %s\n", time.UnixMilli(event.AtMS).Format(time.TimeOnly), i+1,
				printable.Line(event.Text))
		}
	}
}
