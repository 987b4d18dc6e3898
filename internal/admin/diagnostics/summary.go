package diagnostics

import (
	"bytes"
	_ "embed"
	"html/template"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
	"gpcs/internal/history"
	"gpcs/internal/history/incident"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

//go:embed summary.html
var summaryTemplate string

// maxSummaryGroups is the number of the newest event groups in the summary. The timeline has all of them.
const maxSummaryGroups = 200

// Summary describes a report.
type Summary struct {
	Cluster  string
	From, To time.Time // the summary uses their time zone
	// Nodes lists the nodes from which the report was requested.
	Nodes []string
	// Findings come from "pcs doctor". FindingsNote gives the scope of the checks, or the reason why none ran.
	Findings     []finding.Finding
	FindingsNote string
}

// Page is the content of the HTML report.
type Page struct {
	Summary
	Verdict   *Verdict // nil if no node has sent one
	History   *history.History
	Incidents [][]string // the lines of each incident, oldest first
	Silent    []string   // the nodes that have sent nothing
	Status    string
	StatusOf  string // a node or a file
	// Archive is the name of the archive that the page explains, or "" if the page is a part of the archive.
	Archive string
	// NoIncident replaces the all-clear of a page without incidents, unless it is empty.
	NoIncident string
	// NotExamined describes what the archive does not show.
	NotExamined []string
}

// pageData is the data of summaryTemplate.
type pageData struct {
	Page
	Services        folded[api.ServiceVerdict]
	IncidentEntries folded[summaryEntry]
	FindingEntries  folded[finding.Finding]
	Groups          []summaryEntry
	Omitted         int // the number of older groups
}

// folded is a list of which the page at first shows only the beginning.
type folded[T any] struct{ Shown, Folded []T }

func fold[T any](list []T) folded[T] {
	const maxShown = 6
	if len(list) <= maxShown+1 {
		return folded[T]{Shown: list}
	}
	return folded[T]{list[:maxShown], list[maxShown:]}
}

// summaryEntry is an incident or an event group.
type summaryEntry struct {
	Title, Text, Steps string
	IsFault, IsOpen    bool
}

// AddSummary adds the files that span all nodes to a report: summary.html, timeline.txt and doctor.txt. The names of the other
// files begin with their node.
func AddSummary(files map[string][]byte, s Summary) error {
	page := Page{Summary: s, Verdict: bestVerdict(files, s.Nodes), History: MergedHistory(files)}
	for _, node := range s.Nodes {
		if !hasFiles(files, node) {
			page.Silent = append(page.Silent, node)
		} else if text := files[path.Join(node, "status.txt")]; page.Status == "" && text != nil {
			page.Status, page.StatusOf = string(text), node
		}
	}
	var log incident.Log
	log.Add(page.History.Records...)
	for _, i := range log.Incidents() {
		page.Incidents = append(page.Incidents, incident.Lines(i, s.To.Location()))
	}
	html, timeline, err := page.Render()
	if err != nil {
		return err
	}
	files["summary.html"], files["timeline.txt"], files["doctor.txt"] = html, timeline, []byte(s.findingsText())
	return nil
}

// findingsText returns the content of doctor.txt.
func (s Summary) findingsText() string {
	if len(s.Findings) == 0 {
		return s.FindingsNote + "\n"
	}
	return doctor.Text(s.Findings) + "\n" + s.FindingsNote + "\n"
}

// Render returns the self-contained HTML page, and the complete timeline as text.
func (p Page) Render() (html, timeline []byte, err error) {
	bySeverity := func(a, b finding.Finding) int { return a.Severity.Rank() - b.Severity.Rank() }
	data := pageData{Page: p, FindingEntries: fold(slices.SortedStableFunc(slices.Values(p.Findings), bySeverity))}
	showsNewest := p.Verdict == nil // the newest incident takes the place of a verdict, or explains an outage
	if p.Verdict != nil {
		data.Services = fold(p.Verdict.Services)
		showsNewest = slices.ContainsFunc(p.Verdict.Services, func(s api.ServiceVerdict) bool { return s.State == api.ServiceDown })
	}
	var incidents []summaryEntry
	for _, lines := range slices.Backward(p.Incidents) {
		incidents = append(incidents, summaryEntry{Title: lines[0], Text: strings.Join(lines[1:], "\n"), IsOpen: showsNewest && incidents == nil})
	}
	data.IncidentEntries = fold(incidents)
	var text, page bytes.Buffer
	text.WriteString("Times are in " + p.To.Format("MST") + ". A time without a date is on " + p.To.Format(time.DateOnly) + ".\n")
	for _, node := range p.Silent {
		text.WriteString(node + " did not respond, so events that only it has recorded are missing.\n")
	}
	for _, g := range p.History.Indexed().EventGroups() {
		lines := g.Lines(p.To, 0)
		if lines == nil {
			continue
		}
		steps := strings.Join(g.DetailLines(p.To, 0), "\n")
		text.WriteString("\n" + steps + "\n")
		data.Groups = append(data.Groups, summaryEntry{Title: lines[0], Text: strings.Join(lines[1:], "\n"), Steps: steps,
			IsFault: g.Has((*history.Record).IsFault)})
	}
	data.Omitted = max(0, len(data.Groups)-maxSummaryGroups)
	data.Groups = data.Groups[data.Omitted:]
	t, err := template.New("summary").Funcs(template.FuncMap{"line": printable.Line}).Parse(summaryTemplate)
	if err == nil {
		err = t.Execute(&page, data)
	}
	return page.Bytes(), text.Bytes(), err
}

func hasFiles(files map[string][]byte, node string) bool {
	for name := range files {
		if strings.HasPrefix(name, node+"/") {
			return true
		}
	}
	return false
}
