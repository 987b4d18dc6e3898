package drill

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/cib/drilljob"
)

//go:embed report.html
var reportTemplate string

// span is a part of the timeline. Its position and width are in percent.
type span struct {
	Class       string
	Left, Width string
}

// timeline places the times of a drill on one axis.
type timeline struct{ startMS, endMS int64 }

func (t timeline) span(class string, fromMS, toMS int64) span {
	percent := func(ms int64) float64 {
		return 100 * float64(min(max(ms, t.startMS), t.endMS)-t.startMS) / float64(max(t.endMS-t.startMS, 1))
	}
	return span{class, fmt.Sprintf("%.2f", percent(fromMS)), fmt.Sprintf("%.2f", max(percent(toMS)-percent(fromMS), 0))}
}

// spans returns the recovery, the restoration and the outages of a step.
func (t timeline) spans(step drilljob.Step) []span {
	if step.FaultMS == 0 || len(step.Events) == 0 {
		return nil
	}
	endMS := step.Events[len(step.Events)-1].AtMS
	spans := []span{t.span("recovery", step.FaultMS, endMS)}
	if step.RecoveredMS != 0 {
		spans = []span{t.span("recovery", step.FaultMS, step.RecoveredMS), t.span("restore", step.RecoveredMS, endMS)}
	}
	for _, o := range step.Outages {
		spans = append(spans, t.span("outage", o.StartMS, o.StartMS+o.DurationMS))
	}
	return spans
}

// ticks returns the labels of the axis, which are evenly spaced.
func (t timeline) ticks() (labels []string) {
	const intervals = 4
	for i := range int64(intervals + 1) {
		labels = append(labels, fmt.Sprintf("%.0f s", float64((t.endMS-t.startMS)*i/intervals)/1000))
	}
	return labels
}

// WriteHTML writes the report of a drill as one HTML page without scripts or external resources. Times are shown in
// zone.
func WriteHTML(w io.Writer, r *drilljob.Report, zone *time.Location) error {
	axis := timeline{r.StartedMS, r.UpdatedMS}
	format := func(layout string) func(int64) string {
		return func(ms int64) string { return time.UnixMilli(ms).In(zone).Format(layout) }
	}
	page, err := template.New("report").Funcs(template.FuncMap{
		"date": format("2006-01-02 15:04:05 MST"), "clock": format("15:04:05.0"),
		"action":  func(step drilljob.Step) string { return Action(r, step) },
		"service": func(name string) string { return reboot.DescribeServices([]string{name}) },
		"number":  func(index int) int { return index + 1 },
		"same":    slices.Equal[[]string], "nodes": nodeList, "verdict": Verdict, "hasResult": hasResult,
		"outage": describeOutage, "outages": describeOutages, "placement": describePlacement,
		"spans": axis.spans, "ticks": axis.ticks,
	}).Parse(reportTemplate)
	if err != nil {
		return err
	}
	return page.Execute(w, r)
}
