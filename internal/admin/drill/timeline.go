package drill

import (
	"fmt"

	"gpcs/internal/cib/drilljob"
)

// span is a part of the timeline. Its position and width are in percent.
type span struct {
	class       string
	left, width string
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
