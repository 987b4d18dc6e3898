package drill

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"gpcs/internal/base/printable"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/status/forecast"
)

// Action describes the fault of a step.
func Action(r *drilljob.Report, step drilljob.Step) string {
	switch step.Scenario {
	case drilljob.Standby:
		return "put " + step.Node + " in standby"
	case drilljob.Kill:
		return "kill the processes of " + r.Resource + " on " + step.Node
	case drilljob.Cut:
		return "cut the cluster links of " + step.Node + ", which gets it fenced"
	}
	return "fence " + step.Node
}

func nodeList(nodes []string) string {
	if len(nodes) == 0 {
		return "no node"
	}
	return strings.Join(nodes, ", ")
}

// Expectation describes where the services of a step are expected to run after the fault.
func Expectation(step drilljob.Step) string {
	var parts []string
	for rest := slices.Clone(step.Services); len(rest) > 0; {
		var names []string
		nodes := rest[0].Expected
		rest = slices.DeleteFunc(rest, func(p drilljob.Placement) bool {
			if slices.Equal(p.Expected, nodes) {
				names = append(names, p.Service)
			}
			return slices.Equal(p.Expected, nodes)
		})
		parts = append(parts, forecast.DescribeServices(names)+" on "+nodeList(nodes))
	}
	if len(parts) == 0 {
		return "no service is affected"
	}
	return "expect " + strings.Join(parts, "; ")
}

func seconds(ms int64) string { return fmt.Sprintf("%.2f s", float64(ms)/1000) }

// hasResult reports whether a step has ended after its fault.
func hasResult(step drilljob.Step) bool { return step.FaultMS != 0 && step.Phase.HasEnded() }

func describeOutage(o drilljob.Outage) string {
	if o.Ongoing {
		return "more than " + seconds(o.DurationMS)
	}
	return seconds(o.DurationMS)
}

// describeOutages lists the outages of a step.
func describeOutages(step drilljob.Step) string {
	switch {
	case !hasResult(step):
		return "-"
	case step.Observer == "":
		return "not measured"
	case len(step.Outages) == 0:
		return "none"
	}
	var parts []string
	for _, o := range step.Outages {
		parts = append(parts, describeOutage(o))
	}
	return strings.Join(parts, ", ")
}

// describePlacement summarizes where the services of a step ran after the fault.
func describePlacement(step drilljob.Step) string {
	differs := func(p drilljob.Placement) bool { return !slices.Equal(p.Actual, p.Expected) }
	switch i := slices.IndexFunc(step.Services, differs); {
	case !hasResult(step):
		return "-"
	case len(step.Services) == 0:
		return "no services"
	case i >= 0:
		return forecast.DescribeServices([]string{step.Services[i].Service}) + " on " + nodeList(step.Services[i].Actual)
	}
	return "as expected"
}

// Table returns a table with one row for each step.
func Table(r *drilljob.Report) string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "Step\tNode\tScenario\tResult\tPlacement\tOutage")
	for i, step := range r.Steps {
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%s\n", i+1, printable.Line(step.Node), step.Scenario, step.Phase,
			printable.Line(describePlacement(step)), describeOutages(step))
	}
	_ = w.Flush() // a strings.Builder does not fail
	return text.String()
}

// Verdict returns sentences that state the result of a drill, without a final period.
func Verdict(r *drilljob.Report) string {
	text := map[drilljob.State]string{drilljob.Running: "The drill is running", drilljob.Passed: "The drill passed",
		drilljob.Aborted: "The drill was aborted", drilljob.Failed: "The drill failed"}[r.State]
	if r.Surprise != "" {
		text += ". Surprise: " + r.Surprise
	}
	switch {
	case r.Unrestored != "":
		text += ". The cluster is not fully restored: the drill stopped waiting for " + r.Unrestored +
			". Check 'pcs status'"
	case r.State == drilljob.Failed && slices.ContainsFunc(r.Steps, func(s drilljob.Step) bool {
		return s.Phase == drilljob.PhaseFailed && s.FaultMS != 0
	}):
		text += ". The services of that step are running"
	}
	return text
}

// Warning returns the status warning about a running drill, or "". job may be nil.
func Warning(job *drilljob.Job) string {
	if !job.IsRunning() {
		return ""
	}
	progress := ""
	if step := job.Current(); step != nil {
		progress = fmt.Sprintf(" (step %d of %d: %s on %s)", job.Index()+1, len(job.Steps), step.Scenario, step.Node)
	}
	return fmt.Sprintf("A drill by %s is injecting faults%s. See 'pcs cluster drill --status'", job.User, progress)
}
