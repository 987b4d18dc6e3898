package main

import (
	"errors"
	"strings"
	"testing"
	"time"

	"gpcs/test/failover"
)

func TestDowntime(t *testing.T) {
	// Each letter is a request, 10 ms after the previous one. It names the node that responded, and "-" is a lost request.
	tests := []struct {
		requests string
		want     time.Duration // 0 for an error
	}{
		{"aa---bb", 40 * time.Millisecond},
		{"ab", 10 * time.Millisecond},
		{"a-a--b-b", 30 * time.Millisecond},
		{"aa---", 0},
		{"---bb", 0},
		{"a-bab", 0},
	}
	for _, tt := range tests {
		var requests []failover.Request
		for i, node := range tt.requests {
			r := failover.Request{End: time.UnixMilli(int64(10 * i)), Body: string(node)}
			if node == '-' {
				r.Body, r.Err = "", errors.New("lost")
			}
			requests = append(requests, r)
		}
		if got, err := downtime(requests, "a"); got != tt.want || (err != nil) != (tt.want == 0) {
			t.Errorf("downtime(%q) = %v, %v, want %v", tt.requests, got, err, tt.want)
		}
	}
}

func TestSumUsage_AddsDaemonsAndIgnoresAgents(t *testing.T) {
	before := map[int]usage{1: {cpu: 10}, 2: {cpu: 20}, 3: {cpu: 30}, 4: {cpu: 40}}
	after := map[int]usage{1: {"a", 5, 3, 11}, 2: {"a", 6, 2, 22}, 3: {"b", 9, 7, 34}, 5: {"b", 100, 100, 100}}
	largest, cpu := sumUsage(before, after)
	if want := (usage{rssKiB: 11, pssKiB: 7}); largest != want || cpu != 7 {
		t.Errorf("sumUsage() = %+v, %d, want %+v, 7", largest, cpu, want)
	}
}

func TestPrintTables_MarksFailedAndMissingCells(t *testing.T) {
	var b benchmark
	for key, samples := range map[string][]float64{
		"failover/gpcs/long/agent/power":           {3, 1, 2},
		"failover/pacemaker/long/agent/power":      {4, 6},
		"failover/gpcs/default/unfenced/move":      {1},
		"failover/pacemaker/default/unfenced/move": {2},
	} {
		for _, sample := range samples {
			b.results.add(key, sample)
		}
	}
	b.results.fail("failover/pacemaker/default/unfenced/move", errors.New("timeout"))
	b.results.fail("starts/gpcs", errors.New("timeout"))
	const want = `
### Failover time

| Event | Fencing | Token | gpcs | Pacemaker | keepalived | Pacemaker / gpcs |
| --- | --- | --- | --- | --- | --- | --- |
| Power loss | fence_ipmilan | 30 s | 2.00 s (3.00) | 5.00 s (6.00) | n/a: no fencing | 2.50 |
| Planned move | none | default | 1.00 s (1.00) | **failed** | not run | n/a |

### Resource starts and commands

| Measurement | gpcs | Pacemaker and pcs | keepalived | Pacemaker / gpcs |
| --- | --- | --- | --- | --- |
| Start of 200 resources | **failed** | not run | n/a: no resource agents | n/a |
`
	var output strings.Builder
	b.printTables(&output)
	if got := strings.ReplaceAll(output.String(), "`", ""); got != want {
		t.Errorf("printTables() wrote:\n%s\nwant:\n%s", got, want)
	}
	if b.results.err() == nil {
		t.Error("results.err() = nil, want the errors of the failed cells")
	}
}
