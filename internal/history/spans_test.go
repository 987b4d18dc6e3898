package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func spanLines(spans []Span) (lines []string) {
	clock := func(ms int64) string { return time.UnixMilli(ms).UTC().Format("15:04:05.000") }
	for _, s := range spans {
		lines = append(lines, fmt.Sprintf("%s %s %s %s %s", s.Resource, s.Node, s.State, clock(s.From), clock(s.To)))
	}
	return lines
}

func TestSpans_NodeLossAndFailure(t *testing.T) {
	p := morning(t)
	from := p.at("08:10:00").now
	got := spanLines(p.history().Spans(nil, from, p.at("09:00:00").now))
	want := []string{
		"db node3 Started 08:10:00.000 08:40:11.000",
		"db node3 Failed 08:40:11.000 08:40:11.300",
		"db node3 Started 08:40:11.980 09:00:00.000",
		"virtual_ip node1 Started 08:10:00.000 08:14:01.010",
		"virtual_ip node2 Started 08:14:05.310 09:00:00.000",
		"web_server node1 Started 08:10:00.000 08:14:01.010",
		"web_server node2 Started 08:14:05.910 09:00:00.000",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Spans() differs (-want +got):\n%s", diff)
	}
}

// The initial state lasts until a record ends it. A start ends the spans whose stop was never recorded.
func TestSpans_InitialStateAndUnrecordedStop(t *testing.T) {
	p := newFakeCluster(t, twoResources)
	from := p.at("08:00:00").now
	p.members(0, 1, 2, 3)
	p.at("08:01:00").result(3, "db", "promote", 0, 0, 0)
	p.at("08:02:00").result(3, "db", "demote", 0, 0, 0)
	p.at("08:03:00").decide("", nil, "Start web_server  node2")
	p.at("08:04:00").result(2, "web_server", "start", 0, 0, 0)
	initial := map[Placement]SpanState{{"db", "node3"}: SpanStarted, {"web_server", "node1"}: SpanStarted}
	want := []string{
		"db node3 Started 08:00:00.000 08:01:00.000",
		"db node3 Promoted 08:01:00.000 08:02:00.000",
		"db node3 Started 08:02:00.000 08:05:00.000",
		"web_server node1 Started 08:00:00.000 08:03:00.000",
		"web_server node2 Started 08:04:00.000 08:05:00.000",
	}
	if diff := cmp.Diff(want, spanLines(p.history().Spans(initial, from, p.at("08:05:00").now))); diff != "" {
		t.Errorf("Spans() differs (-want +got):\n%s", diff)
	}
}
