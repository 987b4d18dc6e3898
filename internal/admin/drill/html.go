package drill

import (
	_ "embed"
	"fmt"
	"html"
	"io"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/drilljob"
	"gpcs/internal/status/forecast"
)

//go:embed report.css
var reportStyle string

// markup is constant HTML. Its type keeps a variable string from being used as a format.
type markup string

// reportPage builds the HTML report. It does not use html/template, because gpcsd links it: with a template engine, the
// linker keeps every exported method, and each node needs several MiB more memory.
type reportPage struct {
	report *drilljob.Report
	zone   *time.Location
	text   strings.Builder
}

// WriteHTML writes the report of a drill as one HTML page without scripts or external resources. Times are shown in
// zone.
func WriteHTML(w io.Writer, r *drilljob.Report, zone *time.Location) error {
	p := &reportPage{report: r, zone: zone}
	p.addHeader()
	p.addSteps()
	p.addTimeline()
	p.add("<h2>Details</h2>")
	for i, step := range r.Steps {
		if len(step.Events) > 0 {
			p.addDetails(i+1, step)
		}
	}
	p.add("</body>\n</html>")
	_, err := io.WriteString(w, p.text.String())
	return err
}

// add appends a line. Each %s in line stands for a value, which is escaped for use as text or in a quoted attribute.
func (p *reportPage) add(line markup, values ...any) {
	escaped := make([]any, len(values))
	for i, value := range values {
		escaped[i] = html.EscapeString(fmt.Sprint(value))
	}
	fmt.Fprintf(&p.text, string(line)+"\n", escaped...)
}

func (p *reportPage) date(ms int64) string {
	return time.UnixMilli(ms).In(p.zone).Format("2006-01-02 15:04:05 MST")
}

func (p *reportPage) clock(ms int64) string {
	return time.UnixMilli(ms).In(p.zone).Format("15:04:05.0")
}

func (p *reportPage) addHeader() {
	r := p.report
	p.add(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>Drill of %s: %s</title>`, r.Cluster, r.State)
	p.text.WriteString("<style>\n" + reportStyle + "</style>\n")
	p.add("</head>\n<body>\n<h1>Drill of %s</h1>", r.Cluster)
	probe := ""
	if r.Probe != "" {
		probe = " Probe: " + r.Probe
	}
	p.add(`<p class="muted">Started by %s at %s. Last update at %s.%s</p>`,
		r.User, p.date(r.StartedMS), p.date(r.UpdatedMS), probe)
	p.add(`<p class="verdict %s">%s.</p>`, r.State, Verdict(r))
}

func (p *reportPage) addSteps() {
	p.add(`<h2>Steps</h2>
<table>
<tr><th>Step</th><th>Node</th><th>Scenario</th><th>Result</th><th>Placement</th><th>Outage</th></tr>`)
	for i, step := range p.report.Steps {
		if len(step.Events) > 0 {
			p.add(`<tr><td><a href="#step-%s">%[1]s</a></td>`, i+1)
		} else {
			p.add(`<tr><td>%s</td>`, i+1)
		}
		p.add(`<td>%s</td><td>%s</td><td class="%s">%[3]s</td>`, step.Node, step.Scenario, step.Phase)
		p.add(`<td>%s</td><td>%s</td></tr>`, describePlacement(step), describeOutages(step))
	}
	p.add("</table>")
	if len(p.report.Notes) > 0 {
		p.add(`<ul class="muted">`)
		for _, note := range p.report.Notes {
			p.add("<li>%s</li>", note)
		}
		p.add("</ul>")
	}
}

func (p *reportPage) addTimeline() {
	axis := timeline{p.report.StartedMS, p.report.UpdatedMS}
	p.add("<h2>Timeline</h2>")
	for i, step := range p.report.Steps {
		if step.FaultMS == 0 {
			continue
		}
		p.add(`<div class="row"><div>%s. %s on %s</div><div class="track">`, i+1, step.Scenario, step.Node)
		for _, s := range axis.spans(step) {
			p.add(`<span class="%s" style="left: %s%%; width: %s%%"></span>`, s.class, s.left, s.width)
		}
		p.add("</div></div>")
	}
	p.add(`<div class="row muted"><div></div><div class="axis">`)
	for _, label := range axis.ticks() {
		p.add("<span>%s</span>", label)
	}
	p.add(`</div></div>
<div class="row muted"><div></div><div><span class="key recovery"></span>Fault and recovery
<span class="key restore"></span>Return to normal <span class="key outage"></span>Outage</div></div>`)
}

func (p *reportPage) addDetails(number int, step drilljob.Step) {
	p.add(`<section id="step-%s">
<h3>Step %[1]s: %s <span class="%s">(%[3]s)</span></h3>
<div class="columns">
<div>`, number, Action(p.report, step), step.Phase)
	p.addServices(step)
	for _, o := range step.Outages {
		p.add("<p>Outage of <b>%s</b> from %s, as seen from %s.</p>", describeOutage(o), p.clock(o.StartMS), step.Observer)
	}
	p.add(`</div>
<table>
<tr><th class="time">Time</th><th>Event</th></tr>`)
	for _, event := range step.Events {
		p.add(`<tr><td class="time">%s</td><td>%s</td></tr>`, p.clock(event.AtMS), event.Text)
	}
	p.add("</table>\n</div>\n</section>")
}

func (p *reportPage) addServices(step drilljob.Step) {
	if len(step.Services) == 0 {
		p.add(`<p class="muted">No service is affected.</p>`)
		return
	}
	p.add("<table>\n<tr><th>Service</th><th>Before</th><th>Expected</th><th>Actual</th></tr>")
	for _, s := range step.Services {
		p.add("<tr><td>%s</td><td>%s</td><td>%s</td>",
			forecast.DescribeServices([]string{s.Service}), nodeList(s.Before), nodeList(s.Expected))
		switch {
		case !hasResult(step):
			p.add("<td>-</td></tr>")
		case slices.Equal(s.Actual, s.Expected):
			p.add("<td>%s</td></tr>", nodeList(s.Actual))
		default:
			p.add(`<td class="differs">%s</td></tr>`, nodeList(s.Actual))
		}
	}
	p.add("</table>")
	if step.Phase == drilljob.PhaseFailed && step.FaultMS != 0 && step.RecoveredMS == 0 {
		p.add(`<p class="muted">The actual placement is from the time of the surprise.</p>`)
	}
}
