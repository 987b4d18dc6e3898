package archive

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/redact"
	"gpcs/internal/fence"
	"gpcs/internal/history"
	"gpcs/internal/history/incident"
	"gpcs/internal/history/reconstruct"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

// Explanation holds the incidents and findings of an archive, with secrets masked. Its JSON form is the output of "gpcs explain".
type Explanation struct {
	Cluster string   `json:"cluster"`
	Version string   `json:"version"` // the property dc-version
	Nodes   []string `json:"nodes"`
	FromMS  int64    `json:"from"` // Unix ms
	ToMS    int64    `json:"to"`
	// Inputs, CIBs and Logs count the files that were read.
	Inputs int `json:"scheduler_inputs"`
	CIBs   int `json:"cibs"`
	Logs   int `json:"logs"`

	Incidents []reconstruct.Incident `json:"incidents"`
	// Events lists what has stopped or moved a resource, or removed a node, outside the incidents.
	Events   []Event           `json:"events"`
	Findings []finding.Finding `json:"findings"`
	// FindingsOf is the file of the CIB that the findings are about, or "" if there is no CIB.
	FindingsOf  string   `json:"findings_of"`
	NotExamined []string `json:"not_examined"`

	name    string
	zone    *time.Location
	history *history.History
	status  string

	noIncident string // the sentence for an archive without incidents, if that is not an all-clear
}

// Event is a cause with its effects.
type Event struct {
	AtMS    int64    `json:"at"` // Unix ms
	Cause   string   `json:"cause"`
	Effects []string `json:"effects"`
}

// Explain reads a directory, an archive or a single file. Sentences have their times in the zone of now.
func Explain(ctx context.Context, name string, now time.Time) (*Explanation, error) {
	return newReader(ctx, defaultLimits).explain(name, now)
}

func (r *reader) explain(name string, now time.Time) (*Explanation, error) {
	if err := r.readAll(name); err != nil {
		return nil, err
	}
	e := &Explanation{name: filepath.Base(name), zone: now.Location(), Inputs: len(r.inputs), CIBs: len(r.cibs), Logs: r.logFiles,
		Nodes: []string{}, Incidents: []reconstruct.Incident{}, Events: []Event{}, Findings: []finding.Finding{}}
	snapshots := slices.Concat(r.inputs, r.cibs)
	reconstruct.Sort(snapshots)
	secrets := new(redact.Secrets)
	state := newestState(snapshots, secrets)
	recorded := diagnostics.MergedHistory(r.texts)
	if state == nil && len(r.log.Entries)+len(recorded.Records) == 0 {
		return nil, r.nothingFound(name, snapshots)
	}
	var gaps []string
	if len(recorded.Records) > 0 {
		e.useRecorded(recorded, secrets)
	} else {
		result, err := reconstruct.Build(reconstruct.Files{Snapshots: snapshots, Log: r.log.Entries, Now: now, Zone: e.zone}, secrets)
		if err != nil {
			return nil, fmt.Errorf("cannot explain %s: %w", name, err)
		}
		e.history, e.Incidents, gaps = result.History, append(e.Incidents, result.Incidents...), result.Gaps
		e.FromMS, e.ToMS, e.noIncident = result.From.UnixMilli(), result.To.UnixMilli(), withoutIncidents(result)
	}
	e.addEvents()
	e.NotExamined = slices.Concat(e.examine(r, state, secrets), gaps, shorten(r.skipped))
	for i, text := range e.NotExamined {
		e.NotExamined[i] = secrets.Text(text)
	}
	return e, r.ctx.Err()
}

// withoutIncidents says why the lack of incidents would not be an all-clear. It returns "" if it would be one.
func withoutIncidents(r reconstruct.Result) string {
	switch {
	case r.HasUnexplained:
		return "No incident was recognized, but the logs report trouble. See 'Not examined'."
	case len(r.WithoutLog) > 0:
		return "No incident was recognized, but the logs of " + report.JoinAnd(r.WithoutLog) + " are missing."
	}
	return ""
}

func (r *reader) nothingFound(name string, snapshots []reconstruct.Snapshot) error {
	problems := r.skipped
	if len(snapshots) > 0 {
		_, err := parse(snapshots[0])
		problems = append(problems, fmt.Sprintf("%s: %v", snapshots[0].Name, err))
	}
	if len(problems) > 0 {
		return fmt.Errorf("found no usable CIB, scheduler input or cluster log in %s. Cannot read %s", name, strings.Join(problems[:min(len(problems), 3)], "; "))
	}
	return fmt.Errorf("found no CIB, scheduler input or cluster log in %s. %s", name, whatToPass)
}

// shorten limits the list of the files that were skipped.
func shorten(skipped []string) []string {
	const maxFiles = 20
	if more := len(skipped) - maxFiles - 1; more > 0 { // the last entry may be about a limit
		return append(skipped[:maxFiles:maxFiles], fmt.Sprintf("%d more files", more), skipped[len(skipped)-1])
	}
	return skipped
}

// useRecorded takes the incidents from the history that a gpcs cluster has recorded.
func (e *Explanation) useRecorded(h *history.History, secrets *redact.Secrets) {
	e.history, e.FromMS = h, h.Records[0].At
	for i, r := range h.Records {
		h.Records[i], e.FromMS, e.ToMS = r.Masked(secrets), min(e.FromMS, r.At), max(e.ToMS, r.At)
	}
	var log incident.Log
	log.Add(h.Records...)
	for _, i := range log.Incidents() {
		e.Incidents = append(e.Incidents, reconstruct.Incident{Incident: i, Evidence: []string{"the cluster's own history, event " + i.Event}})
	}
}

func (e *Explanation) addEvents() {
	isInIncident := func(r *history.Record) bool {
		return r.IsPartOfIncident() && slices.ContainsFunc(e.Incidents, func(i reconstruct.Incident) bool {
			return i.BeganMS <= r.At && r.At <= cmp.Or(i.EndedMS, r.At)
		})
	}
	disrupts := func(r *history.Record) bool {
		switch r.Kind {
		case history.Action:
			return !r.Fences && slices.Contains([]string{ophistory.Stop, ophistory.Demote, ophistory.MigrateTo}, r.Operation) || r.IsFault()
		case history.View:
			return len(r.Gone) > 0
		}
		return r.Kind == history.Fencing && r.Act != fence.On && r.Act != fence.Leave
	}
	for _, g := range e.history.EventGroups() {
		if g.Has(disrupts) && !g.Has(isInIncident) {
			e.Events = append(e.Events, Event{g.Root.At, g.Title(), append([]string{}, g.Outcome(e.time(e.ToMS))...)})
		}
	}
}

func (e *Explanation) time(ms int64) time.Time { return time.UnixMilli(ms).In(e.zone) }

// Limits of the text. The JSON form has all incidents and events.
const maxIncidents, maxEvents = 50, 20

// Lines returns the explanation as text without control characters.
func (e *Explanation) Lines() []string {
	const layout = time.DateTime + " MST"
	lines := []string{"Cluster:  " + cmp.Or(e.Cluster, "unknown") + ", version " + cmp.Or(e.Version, "unknown"),
		"Nodes:    " + cmp.Or(strings.Join(e.Nodes, ", "), "unknown"),
		"Period:   " + e.time(e.FromMS).Format(time.DateTime) + " to " + e.time(e.ToMS).Format(layout),
		fmt.Sprintf("Files:    %s, %s, %s", report.Count(e.Inputs, "scheduler input"), report.Count(e.CIBs, "CIB"), report.Count(e.Logs, "log"))}
	section := func(title string) { lines = append(lines, "", title, strings.Repeat("-", len(title))) }
	newest := func(total, limit int) int {
		if total > limit {
			lines = append(lines, fmt.Sprintf("The %d older ones are omitted. '--output-format json' lists all.", total-limit), "")
		}
		return max(0, total-limit)
	}
	if section("Incidents"); len(e.Incidents) == 0 {
		lines = append(lines, cmp.Or(e.noIncident, "The files show no incident."))
	}
	for n, i := range e.Incidents[newest(len(e.Incidents), maxIncidents):] {
		if n > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, incident.ArchivedLines(i.Incident, i.Evidence, e.zone)...)
	}
	if len(e.Events) > 0 {
		section("Other events that stopped or moved something")
	}
	for _, event := range e.Events[newest(len(e.Events), maxEvents):] {
		lines = append(lines, e.time(event.AtMS).Format(time.DateTime)+"  "+event.Cause)
		for _, effect := range event.Effects {
			lines = append(lines, "    "+effect)
		}
	}
	section("Findings")
	lines = append(lines, strings.Split(strings.TrimSuffix(e.findingsText(), "\n"), "\n")...)
	section("Not examined")
	for _, text := range e.NotExamined {
		lines = append(lines, "- "+text)
	}
	for i, line := range lines {
		lines[i] = printable.Line(line)
	}
	return lines
}

func (e *Explanation) findingsText() string {
	if e.FindingsOf == "" {
		return e.findingsNote() + "\n"
	}
	return e.findingsNote() + "\n\n" + doctor.Text(e.Findings)
}

func (e *Explanation) findingsNote() string {
	if e.FindingsOf == "" {
		return "There is no CIB to check."
	}
	return "The CIB in " + printable.Line(e.FindingsOf) + " was checked."
}

// HTML returns the page that "pcs cluster report" also writes.
func (e *Explanation) HTML() ([]byte, error) {
	page := diagnostics.Page{History: e.history, Archive: printable.Line(e.name), NotExamined: printable.Lines(slices.Clone(e.NotExamined)),
		Status: printable.Text(e.status), StatusOf: printable.Line(e.FindingsOf), NoIncident: printable.Line(e.noIncident),
		Summary: diagnostics.Summary{Cluster: printable.Line(e.Cluster), From: e.time(e.FromMS), To: e.time(e.ToMS),
			Findings: e.Findings, FindingsNote: e.findingsNote()}}
	for _, i := range e.Incidents {
		page.Incidents = append(page.Incidents, incident.ArchivedLines(i.Incident, i.Evidence, e.zone))
	}
	html, _, err := page.Render()
	return html, err
}

// textsNamed returns the sorted paths of the text files with the given name.
func (r *reader) textsNamed(base string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.texts)), func(name string) bool { return filepath.Base(name) != base })
}
