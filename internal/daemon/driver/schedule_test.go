package driver

import (
	"log/slog"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/sched"
)

func TestRecoverPanics_ReturnsError(t *testing.T) {
	var log strings.Builder
	doc := cib.New("pacemaker-3.9", "3.16.2")
	p := recoverPanics(slog.New(slog.NewTextHandler(&log, nil)), func(*cib.Document, int64) (*graph.Graph, error) { panic("index out of range") })
	if g, err := p(doc, 1); g != nil || err == nil || !strings.Contains(err.Error(), "index out of range") {
		t.Errorf("schedule = %v, %v, want an error with the panic value", g, err)
	}
	if !strings.Contains(log.String(), "schedule_test.go") {
		t.Errorf("the log has no stack trace: %s", log.String())
	}
	if g, err := recoverPanics(slog.New(slog.DiscardHandler), scheduleGraph)(doc, 1); g == nil || err != nil {
		t.Errorf("schedule of an empty CIB = %v, %v, want a graph", g, err)
	}
}

// scheduleGraph runs the scheduler as the DC does.
func scheduleGraph(doc *cib.Document, now int64) (*graph.Graph, error) {
	r, err := sched.Schedule(doc, sched.Options{Now: now})
	if err != nil {
		return nil, err
	}
	return r.Graph, nil
}
