package drill

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/drilljob"
)

// reportWithText returns a report that uses every part of the page, and has text in each string.
func reportWithText(text string) *drilljob.Report {
	list := []string{text}
	step := func(phase drilljob.Phase) drilljob.Step {
		return drilljob.Step{Node: text, Scenario: drilljob.Scenario(text), Phase: phase, Observer: text, FaultMS: 1000,
			Services: []drilljob.Placement{
				{Service: text, Before: list, Expected: list, Actual: list},
				{Service: text, Expected: list, Actual: []string{text, text}}},
			Outages: []drilljob.Outage{{StartMS: 1100, DurationMS: 500}},
			Events:  []drilljob.Event{{AtMS: 2000, Text: text}}}
	}
	return &drilljob.Report{State: drilljob.State(text), Cluster: text, User: text, UpdatedMS: 4000, Probe: text,
		Resource: text, Notes: list, Surprise: text, Unrestored: text,
		Steps: []drilljob.Step{step(drilljob.PhaseFailed), step(drilljob.Phase(text)), step(drilljob.PhaseInjected), {Node: text}}}
}

func TestWriteHTML_EscapesEveryField(t *testing.T) {
	var page strings.Builder
	if err := WriteHTML(&page, reportWithText(`"><x %d`), time.UTC); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"<x": false, "%!": false, "&#34;&gt;&lt;x %d": true,
		`style="left: 27.50%; width: 12.50%"`: true, `<a href="#step-2">2</a>`: true, `<section id="step-2">`: true} {
		if got := strings.Contains(page.String(), text); got != want {
			t.Errorf("the page contains %q = %v, want %v:\n%s", text, got, want, &page)
		}
	}
}
