package daemons

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// After a partition heals, each node has the events that the other partition recorded.
func TestHistory_MergesAfterPartition(t *testing.T) {
	idPattern := regexp.MustCompile(`"id":[^,]*`)
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.setIsolated("node3", true)
		s.must("node1", "pcs resource create a ocf:sim:service --reason 'while node3 was down'")
		s.awaitPartition(false, "node3")
		s.must("node3", "pcs property set batch-limit=7")
		s.setIsolated("node3", false)

		eventIDs := func(name string) []string {
			return slices.Compact(slices.Sorted(slices.Values(idPattern.FindAllString(s.must(name, "pcs history --output-format=json"), -1))))
		}
		s.awaitOutput("node1", "pcs history", "batch-limit=7", "discarded: overwritten")
		s.eventually(func() error {
			want := eventIDs("node1")
			for _, name := range s.memberNames("node1") {
				if got := eventIDs(name); len(got) == 0 || !slices.Equal(got, want) {
					return fmt.Errorf("events of %s = %v, want those of node1: %v", name, got, want)
				}
			}
			return nil
		})
		s.expectOutput("node3", "pcs history", "while node3 was down")
	})
}

// A node that reboots between its change and the rejoin must still mark the change as discarded.
func TestHistory_MarksChangeDiscardedAfterReboot(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		s.must("node1", "pcs resource create a ocf:sim:service meta priority=1 --wait")
		s.setIsolated("node3", true)
		s.awaitPartition(false, "node3")
		s.awaitPartition(true, "node1", "node2") // until then, the change of node3 would take precedence
		s.must("node3", "pcs resource meta a priority=2")
		s.expectOutput("node3", "pcs history", "priority=2")
		s.powerOff(s.node("node3"))
		s.setIsolated("node3", false)
		s.boot(s.node("node3"))
		for _, name := range s.memberNames() {
			s.awaitOutput(name, "pcs history", "discarded: overwritten")
			s.expectOmits(name, "pcs blame a", "not recorded")
		}
	})
}

// A member that was down can show and restore the configurations that it missed.
func TestHistory_ReplicatesMissedConfigurations(t *testing.T) {
	changePattern := regexp.MustCompile(`(?m)priority=5.*\s(c\d+)$`)
	runScenario(t, layout{members: 2}, func(s *scenario) {
		s.must("node2", "pcs cluster stop")
		s.must("node1", "pcs resource create a ocf:sim:service", "pcs resource meta a priority=5", "pcs resource meta a priority=6")
		s.startServicesOn("node2")
		s.eventually(func() error {
			events := s.must("node2", "pcs history")
			match := changePattern.FindStringSubmatch(events)
			if match == nil {
				return fmt.Errorf("history of node2:\n%s\nwant the change that set priority=5", events)
			}
			return s.checkResult("node2", "pcs at "+match[1]+" resource config a", 0, "priority=5")
		})
		s.must("node2", "pcs undo --yes")
		s.expectOutput("node1", "pcs resource config a", "priority=5")

		before := s.must("node1", queryConfiguration)
		// The deletion stops the resource first, in a separate change.
		if got := s.must("node1", "pcs resource delete a", "pcs undo --yes", queryConfiguration); got != before {
			t.Errorf("configuration after undoing the deletion:\n%s\nwant:\n%s", got, before)
		}
	})
}

// pcs history --follow prints events as they happen, as text and as JSON, also across a restart of cluster services.
func TestHistory_Follow(t *testing.T) {
	runScenario(t, layout{members: 3}, func(s *scenario) {
		follow := func(line string) (await func(parts ...string)) {
			var output lockedBuilder
			s.launch("node1", line, &output, &output)
			return func(parts ...string) {
				t.Helper()
				s.eventually(func() error {
					for _, want := range parts {
						if got := output.String(); !strings.Contains(got, want) {
							return fmt.Errorf("%s printed:\n%s\nwant %q", line, got, want)
						}
					}
					return nil
				})
			}
		}
		awaitText, awaitJSON := follow("pcs history --follow"), follow("pcs history --follow --kind view --output-format=json")
		time.Sleep(time.Second) // until both commands have subscribed
		s.must("node2", "pcs resource create a ocf:sim:service")
		s.setIsolated("node3", true)
		awaitText(userName()+" on node2: pcs resource create a ocf:sim:service", "node3 was lost")
		awaitJSON(`"gone":["node3"]`)
		s.setIsolated("node3", false)
		awaitJSON(`"came":["node3"]`)
		s.must("node1", "pcs cluster stop")
		s.must("node2", "pcs resource disable a --reason 'while node1 was down'")
		s.startServicesOn("node1")
		s.must("node2", "pcs resource enable a")
		awaitText("pcs resource enable a", "pcs resource disable a")
	})
}
