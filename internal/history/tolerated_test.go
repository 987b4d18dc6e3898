package history

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

func toleratedResult(resource, reason string) ophistory.Result {
	return ophistory.Result{Op: ophistory.Op{Rsc: graph.Resource{ID: resource}, Operation: ophistory.Monitor, IntervalMS: 1000},
		Outcome: ophistory.Outcome{RC: ophistory.RCNotRunning, Reason: reason}, Tolerated: 1, FailureThreshold: 3}
}

func TestToleratedFailures_SumsUpFlappingMonitor(t *testing.T) {
	var limiter ToleratedFailures
	var recorded []ToleratedFailure
	var next time.Time
	now := time.Unix(1000, 0)
	observe := func(resource string) (due []ToleratedFailure) {
		limiter.Observe("node1", toleratedResult(resource, ""), now)
		due, next = limiter.TakeDue(now)
		return due
	}
	const failures = 1800
	for range failures {
		now = now.Add(2 * time.Second)
		recorded = append(recorded, observe("db")...)
	}
	if due := observe("web"); len(due) != 1 {
		t.Errorf("the first failure of another resource made %d records due, want 1", len(due))
	}
	rest, after := limiter.TakeDue(next)
	sum := 0
	for _, f := range append(recorded, rest...) {
		sum += f.Count
	}
	if want := toleratedBurst + 11; len(recorded) != want || sum != failures || !after.IsZero() {
		t.Errorf("got %d records in an hour, %d failures in all records and the next time %v, want %d, %d and none",
			len(recorded), sum, after, want, failures)
	}
	text := new(Recorder).Tolerated(rest[0], nil, "").Text
	if want := "149 failures in "; !strings.Contains(text, want) {
		t.Errorf("text of the last record = %q, want it to contain %q", text, want)
	}
}

func TestRecorder_ToleratedMasksSecrets(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><resources><primitive id="db"><instance_attributes id="i">
		<nvpair id="p" name="password" value="hunter2hunter2"/></instance_attributes></primitive></resources></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	failure := ToleratedFailure{Node: "node1", Last: toleratedResult("db", "hunter2hunter2 was refused"), Count: 1}
	r := new(Recorder).Tolerated(failure, doc, "")
	if strings.Contains(r.Text+r.Why, "hunter2") || !strings.HasSuffix(r.Text, "was refused); failure 1 was tolerated (failure-threshold=3)") {
		t.Errorf("Tolerated() has the text %q and the reason %q, want the reason without the password", r.Text, r.Why)
	}
}
