package crmsimulate

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"time"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
)

const crmSimulateOptions = `
xml-file|x=FILE           Read the CIB from this file.
xml-pipe|p                Read the CIB from standard input.
live-check|L              Use the CIB of the running cluster.
run|R                     Show the actions that the cluster would take.
simulate|S                Also simulate the actions and show the resulting status.
in-place|X                Like --simulate, but write the result back to the input file.
show-scores|s             Show the placement scores.
save-graph|G=FILE         Save the transition graph as XML.
save-dotfile|D=FILE       Save the transition graph in the DOT format.
save-input|I=FILE         Save the input CIB.
save-output|O=FILE        Save the resulting CIB.
set-datetime|t=DATE       Simulate at this time instead of now.
all-actions|a             With --save-dotfile, include the actions that are optional or blocked.
profile|P=DIRECTORY       Measure the scheduler on each CIB in this directory.
repeat|N=COUNT            With --profile, schedule each CIB this many times.
pending|j                 Show pending operations. This is the default.
show-utilization|U        Show the utilization of the nodes.
show-attrs|A              Show node attributes.
show-failcounts|c         Show fail counts.
node-up|u=NODE            Simulate a node joining.
node-down|d=NODE          Simulate a node leaving cleanly.
node-fail|f=NODE          Simulate a node failure.
op-inject|i=SPEC          Simulate an operation result, given as RESOURCE_ACTION_INTERVAL@NODE=RC.
op-fail|F=SPEC            Make an action fail if it is scheduled. The format is that of --op-inject.
quorum|q=BOOLEAN          Simulate a cluster with or without quorum.
watchdog|w=BOOLEAN        Simulate nodes with or without a watchdog.
ticket-grant|g=TICKET     Simulate granting a ticket.
ticket-revoke|r=TICKET    Simulate revoking a ticket.
ticket-standby|b=TICKET   Simulate putting a ticket into standby.
ticket-activate|e=TICKET  Simulate taking a ticket out of standby.
`

// crmSimulate implements crm_simulate(8). It shows the actions that the cluster would take for a CIB and, with
// --simulate, the resulting status.
func crmSimulate(ctx context.Context, a *tool.Buffered) int {
	// The process is short-lived, so trade memory for less garbage collection.
	debug.SetGCPercent(800)
	if dir, ok := a.Option("profile"); ok {
		return profileScheduler(a, dir)
	}
	data, err := simulationInput(ctx, a.Invocation)
	if err != nil && a.HasOption("xml-file") {
		return a.End(tool.ExitDataError, "%v", err)
	} else if err != nil {
		return a.CIBError(err)
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return a.End(tool.ExitError, "%s: %v", a.InputName(), err)
	}
	if !checkUpgradable(a, doc) {
		return a.End(tool.ExitConfig, "")
	}
	s := &simulation{Buffered: a, doc: doc, options: crmSimulateScheduler(doc)}
	if err := s.setTime(); err != nil {
		return a.End(tool.ExitUsage, "%v", err)
	}
	if err := s.Run(); err != nil {
		return a.End(tool.ExitError, "%v", err)
	}
	return a.End(tool.ExitOK, "")
}

// crmSimulateScheduler returns the scheduler options of crm_simulate. For a CIB that a gpcs DC has written, they are
// the DC's own options. For any other CIB, the output equals that of Pacemaker's crm_simulate. The input may come from
// a bug report, in which passwords are masked.
func crmSimulateScheduler(doc *cib.Document) sched.Options {
	return sched.Options{Sanitized: true, PacemakerCompat: !version.IsOwnDC(option.Read(doc, 0).Get("dc-version"))}
}

// simulationInput returns the CIB to simulate, from a file, standard input or the running cluster.
func simulationInput(ctx context.Context, t *tool.Invocation) ([]byte, error) {
	name, given := t.Option("xml-file")
	if t.HasOption("xml-pipe") && !given {
		name, given = "-", true
	}
	if given || !t.HasOption("live-check") && isRedirected(t.Stdin) {
		data, err := t.ReadInput(cmp.Or(name, "-"))
		if err != nil {
			return nil, fmt.Errorf("could not read the CIB to simulate: %w", err)
		}
		if given || len(bytes.TrimSpace(data)) > 0 {
			return data, nil
		}
	}
	doc, err := t.LoadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return doc.Bytes(), nil
}

// isRedirected reports whether stdin is a pipe or a regular file, as opposed to a terminal or a socket.
func isRedirected(stdin io.Reader) bool {
	f, ok := stdin.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && (info.Mode().IsRegular() || info.Mode()&os.ModeNamedPipe != 0)
}

// checkUpgradable reports whether the CIB is valid in the schema that it declares or in a later one. It adds the
// validation errors of each schema that fails to the output.
func checkUpgradable(a *tool.Buffered, doc *cib.Document) bool {
	claimed := cib.SchemaName(doc)
	later := cib.SchemasFrom(claimed)
	if claimed == "none" {
		return true
	}
	if later == nil && len(doc.ViolationsAs(claimed)) == 0 {
		return true // the schema is newer than all numbered schemas
	}
	for _, schema := range later {
		faults := doc.ViolationsAs(schema)
		if len(faults) == 0 {
			return true
		}
		for _, f := range faults {
			for _, line := range f.LibxmlText {
				a.AddError("%s", line)
			}
		}
	}
	if later != nil {
		a.AddError("Cannot upgrade configuration (claiming %s schema) to at least %s because it does not validate with any schema from %s to the latest",
			claimed, version.NewestSchema, claimed)
	}
	return false
}

// simulation is one invocation of crm_simulate.
type simulation struct {
	*tool.Buffered
	doc         *cib.Document
	options     sched.Options
	Now         time.Time
	timeMessage string // message that names the source of Now; empty if Now is the current time
	injected    bool   // inject has applied an event
}

// NewSimulation returns a crm_simulate invocation for doc with the given long options. It uses the DC's scheduler
// options. Run collects its output in the Text field and does not print it.
func NewSimulation(c *console.Call, doc *cib.Document, options ...string) *simulation {
	call := &tool.Invocation{Call: c}
	for _, o := range options {
		call.Options = append(call.Options, tool.GivenOption{Name: o})
	}
	s := &simulation{Buffered: &tool.Buffered{Invocation: call}, doc: doc}
	_ = s.setTime() // only --set-datetime can cause an error
	return s
}

// setTime sets the simulated time from --set-datetime, the execution date in the CIB, or the clock, in that order.
func (s *simulation) setTime() error {
	s.Now = s.Clock()
	if text, ok := s.Option("set-datetime"); ok {
		at, ok := value.Date(text, rule.LocalTime(s.Now.Unix()))
		if !ok {
			return console.Fail("'%s' is not a valid date/time", text)
		}
		s.doc.Root().RemoveAttr("execution-date")
		s.Now, s.timeMessage = at.UTC(), "Setting effective cluster time: "+text
		return nil
	}
	if at, ok := model.RecordedTime(s.doc); ok {
		s.Now = time.Unix(at, 0).UTC()
		s.timeMessage = "Using the original execution date of: " + s.Now.Format("2006-01-02 15:04:05Z")
	}
	return nil
}

// Run runs the simulation and buffers its output. It does not change the running cluster.
func (s *simulation) Run() error {
	s.showInitialStatus()
	if err := s.inject(); err != nil {
		return err
	}
	if name, ok := s.Option("save-input"); ok {
		if err := console.Overwrite(name, s.doc.Bytes()); err != nil {
			return err
		}
	}
	if !s.needsScheduler() {
		return s.save()
	}
	s.options.Now, s.options.ShowScores, s.options.ShowUtilization = s.Now.Unix(), s.HasOption("show-scores"), s.HasOption("show-utilization")
	result, err := sched.Schedule(s.doc, s.options)
	if err != nil {
		return err
	}
	s.showScores(result.Scores)
	if name, ok := s.Option("save-graph"); ok {
		if err := console.Overwrite(name, result.Graph.XML()); err != nil {
			return err
		}
	}
	if name, ok := s.Option("save-dotfile"); ok {
		dot := result.Graph.Dot()
		if s.HasOption("all-actions") {
			dot = crmtools.DotWithOmitted(result)
		}
		if err := console.Overwrite(name, dot); err != nil {
			return err
		}
	}
	s.showDecisions(result.Summary)
	if s.HasOption("simulate") || s.HasOption("in-place") {
		s.execute(result)
	}
	return s.save()
}

// needsScheduler reports whether the options require a scheduler run, and not only the current status.
func (s *simulation) needsScheduler() bool {
	for _, o := range []string{"run", "simulate", "in-place", "save-graph", "save-dotfile", "show-scores", "show-utilization"} {
		if s.HasOption(o) {
			return true
		}
	}
	return false
}

// save writes the resulting CIB to the file of --save-output or, with --in-place, to the input file.
func (s *simulation) save() error {
	if name, ok := s.Option("save-output"); ok {
		return console.Overwrite(name, s.doc.Bytes())
	}
	if !s.HasOption("in-place") {
		return nil
	}
	name, ok := s.Option("xml-file")
	if !ok {
		name = s.CIBFile()
	}
	if name == "" || name == "-" {
		return nil // never overwrite the live CIB with a simulated one
	}
	return console.Overwrite(name, s.doc.Bytes())
}

// execute simulates the transition on a copy of the CIB, and prints its steps and the resulting status.
func (s *simulation) execute(result *sched.Result) {
	known := func(id string) bool { return result.Cluster.Named(id) != nil }
	s.doc = s.doc.Copy()
	// Results are recorded with the real time, even if the scheduler used a simulated time.
	report := simulate.RunFailing(s.doc, result.Graph, known, s.Clock().Unix(), s.failingOps())
	s.info("\nExecuting Cluster Transition:\n")
	s.Put(tool.WithChildren(cib.NewElement("transition"), s.showSteps(report.Steps)...), "")
	if !report.Complete {
		s.AddError("Transition failed: terminated")
		s.AddError("An invalid transition was produced")
	}
	if s.timeMessage != "" {
		s.info("%s\n", s.timeMessage)
	}
	if s.HasOption("show-scores") || !s.HasOption("quiet") {
		s.Put(nil, "\n")
	}
	s.showStatus("Revised Cluster Status:", "revised_cluster_status", false)
}

// events is the set of options that inject an event before the scheduler runs.
var events = map[string]bool{
	"node-up": true, "node-down": true, "node-fail": true, "op-inject": true, "quorum": true, "watchdog": true,
	"ticket-grant": true, "ticket-revoke": true, "ticket-standby": true, "ticket-activate": true,
}

// inject applies the events on the command line to a copy of the CIB.
func (s *simulation) inject() error {
	var list []simulate.Event
	for _, w := range s.Options {
		if events[w.Name] {
			list = append(list, simulate.Event{Kind: w.Name, Value: w.Value})
		}
	}
	if list == nil {
		return nil
	}
	cluster, err := model.Unpack(s.doc, s.Now.Unix())
	if err != nil {
		return err
	}
	s.doc, s.injected = s.doc.Copy(), true
	done, problems := simulate.Inject(s.doc, list, func(id string) (simulate.Agent, bool) {
		r := cluster.Named(id)
		if r == nil || r.Kind != model.Primitive {
			return simulate.Agent{}, false
		}
		return simulate.Agent{Class: r.Class, Provider: r.Provider, Type: r.Type}, true
	}, s.Now.Unix())
	s.Put(nil, "\n") // printed even with --quiet
	s.info("Performing Requested Modifications:\n")
	container := cib.NewElement("modifications")
	s.Put(container, "")
	for _, e := range s.showSteps(done) { // Pacemaker prints the events after the element, not inside it
		s.Put(e, "")
	}
	for _, name := range []string{"quorum", "watchdog"} {
		if v, ok := s.Option(name); ok {
			container.CreateAttr(name, v)
		}
	}
	s.Errors = append(s.Errors, problems...)
	return nil
}

// failingOps returns the operations that --op-fail selects. As in Pacemaker, an invalid value is reported and ignored.
func (s *simulation) failingOps() []simulate.Spec {
	var list []simulate.Spec
	for _, w := range s.Options {
		if w.Name != "op-fail" {
			continue
		}
		spec, err := simulate.ParseSpec(w.Value)
		if err != nil {
			s.AddError("%v", err)
			continue
		}
		list = append(list, spec)
	}
	return list
}
