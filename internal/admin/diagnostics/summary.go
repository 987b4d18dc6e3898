package diagnostics

import (
	"bytes"
	_ "embed"
	"html/template"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/history"
	"gpcs/internal/history/incident"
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
	// Findings is the output of "pcs doctor".
	Findings string
}

// summaryPage is the data of summaryTemplate.
type summaryPage struct {
	Summary
	Silent    []string // the nodes that have sent nothing
	Incidents []summaryEntry
	Groups    []summaryEntry
	Omitted   int // the number of older groups
	Status    string
	StatusOf  string
}

// summaryEntry is an incident or an event group.
type summaryEntry struct {
	Title, Text, Steps string
	IsFault            bool
}

// AddSummary adds the files that span all nodes to a report: summary.html, timeline.txt and doctor.txt. The names of the other
// files begin with their node.
func AddSummary(files map[string][]byte, s Summary) error {
	page, h := summaryPage{Summary: s}, mergedHistory(files)
	for _, node := range s.Nodes {
		if !hasFiles(files, node) {
			page.Silent = append(page.Silent, node)
		} else if text := files[path.Join(node, "status.txt")]; page.Status == "" && text != nil {
			page.Status, page.StatusOf = string(text), node
		}
	}
	var log incident.Log
	log.Add(h.Records...)
	for _, i := range slices.Backward(log.Incidents()) {
		lines := incident.Lines(i, s.To.Location())
		page.Incidents = append(page.Incidents, summaryEntry{Title: lines[0], Text: strings.Join(lines[1:], "\n")})
	}
	var timeline strings.Builder
	timeline.WriteString("Times are in " + s.To.Format("MST") + ". A time without a date is on " + s.To.Format(time.DateOnly) + ".\n")
	for _, node := range page.Silent {
		timeline.WriteString(node + " did not respond, so events that only it has recorded are missing.\n")
	}
	for _, g := range h.EventGroups() {
		lines := g.Lines(s.To, 0)
		if lines == nil {
			continue
		}
		steps := strings.Join(g.DetailLines(s.To, 0), "\n")
		timeline.WriteString("\n" + steps + "\n")
		page.Groups = append(page.Groups, summaryEntry{lines[0], strings.Join(lines[1:], "\n"), steps, g.Has((*history.Record).IsFault)})
	}
	page.Omitted = max(0, len(page.Groups)-maxSummaryGroups)
	page.Groups = page.Groups[page.Omitted:]
	t, err := template.New("summary").Parse(summaryTemplate)
	if err != nil {
		return err
	}
	var html bytes.Buffer
	if err := t.Execute(&html, page); err != nil {
		return err
	}
	files["summary.html"], files["timeline.txt"], files["doctor.txt"] = html.Bytes(), []byte(timeline.String()), []byte(s.Findings)
	return nil
}

func hasFiles(files map[string][]byte, node string) bool {
	for name := range files {
		if strings.HasPrefix(name, node+"/") {
			return true
		}
	}
	return false
}
