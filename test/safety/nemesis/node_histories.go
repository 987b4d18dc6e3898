package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/history"
)

// checkNodeHistories checks the histories that the nodes themselves have recorded. All nodes must have the same events,
// and every action must have a recorded cause. The cause of each fencing and outage must match the injected faults.
func (r *run) checkNodeHistories() (violations []string) {
	histories := map[string]history.History{}
	var mismatch string
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(2 * time.Second) {
		for _, node := range r.cluster.Nodes() {
			result, err := r.cluster.Do(node, "pcs", "history", "--output-format=json", "--since", "12h")
			var h history.History
			if err == nil {
				err = json.Unmarshal([]byte(result.Stdout), &h)
			}
			if err != nil {
				return []string{fmt.Sprintf("read the history of %s: %v\n%s", node, err, result.Stderr)}
			}
			histories[node] = h
		}
		if mismatch = describeMissingEvents(histories); mismatch == "" {
			break
		}
	}
	if mismatch != "" {
		violations = append(violations, mismatch)
	}
	h := histories[r.cluster.Nodes()[0]]
	orphans := 0
	for _, s := range h.EventGroups() {
		if s.Unexplained() {
			orphans++
			r.printf("  %s", strings.Join(s.DetailLines(time.Now(), 0), "\n  "))
		}
	}
	r.printf("the nodes recorded %d events, %d of them without a cause, %d gaps", len(h.Records), orphans, len(h.Gaps))
	if orphans > 0 {
		violations = append(violations, fmt.Sprintf("%d events have no recorded cause", orphans))
	}
	tally := r.truth().Judge(&h)
	r.printf("causes of incidents: %v", tally)
	if tally.HasTooManyUnknown() {
		violations = append(violations, "too many causes are unknown")
	}
	if len(tally.Wrong) > 0 {
		r.saveEvents(&h)
	}
	return append(violations, tally.Wrong...)
}

// saveEvents writes a node's history to the directory of the run, as "pcs history --full" prints it.
func (r *run) saveEvents(h *history.History) {
	var lines []string
	for _, group := range h.EventGroups() {
		lines = append(lines, group.DetailLines(time.Now().UTC(), 0)...)
	}
	if err := os.WriteFile(filepath.Join(r.dir, "events.txt"), []byte(strings.Join(lines, "\n")), 0o644); err != nil {
		r.printf("cannot save the nodes' events: %v", err)
	}
}

// describeMissingEvents describes the events that some nodes lack, or returns "" if there are none. It compares only
// the period that all histories cover, because retention depends on each node's disk space.
func describeMissingEvents(histories map[string]history.History) string {
	since := int64(0)
	for _, h := range histories {
		if len(h.Records) > 0 {
			since = max(since, h.Records[0].At)
		}
	}
	count, presentOn := map[string]int{}, map[string]string{}
	for node, h := range histories {
		for _, e := range h.Records {
			if e.At >= since {
				count[e.ID]++
				presentOn[e.ID] = node
			}
		}
	}
	var missing []string
	for _, id := range slices.Sorted(maps.Keys(count)) {
		if count[id] < len(histories) {
			missing = append(missing, fmt.Sprintf("%s (present on %s; on %d of %d nodes)", id, presentOn[id], count[id], len(histories)))
		}
	}
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d events are missing on some nodes: %s", len(missing), len(count), strings.Join(missing[:min(len(missing), 10)], ", "))
}
