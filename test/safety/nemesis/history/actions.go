package history

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// ParseAgentLog returns the Action and Failure events in the log of the writer's agent. A line is "NODE NAME
// SECONDS.MICROSECONDS". The function at converts a wall-clock time to the time of the history.
func ParseAgentLog(log string, at func(time.Time) time.Duration) ([]Event, error) {
	var events []Event
	for line := range strings.Lines(log) {
		e := Event{Kind: Action}
		var seconds, micros int64
		if _, err := fmt.Sscanf(line, "%s %s %d.%d", &e.Node, &e.Name, &seconds, &micros); err != nil {
			return nil, fmt.Errorf("parse line %q of the agent's log: %w", line, err)
		}
		e.Begun = at(time.Unix(seconds, micros*1000))
		if e.Name == Failure {
			e.Kind, e.Name = Failure, ""
		}
		events = append(events, e)
	}
	return events, nil
}

// The origins of a PowerOff event, other than Fencing and Reset.
const powerLoss = "power loss"

// attributePowerOffs returns the events, sorted by Begun, with the Name of each PowerOff set to its origin: powerLoss,
// Fencing or Reset. It inserts an Action event before each reset.
func attributePowerOffs(events []Event) []Event {
	var result []Event
	fenced := map[string]bool{}            // the nodes that have been fenced since they last booted
	cutUntil := map[string]time.Duration{} // the end of the fault that is about to power a node off
	for _, e := range sortedByBegin(events) {
		switch {
		case e.Kind == Fault && e.Effect == CutsPower:
			for _, node := range e.Nodes {
				cutUntil[node] = e.Ended
			}
		case e.Kind == Action && e.Name == Fencing:
			fenced[e.Node] = true
		case e.Kind == PowerOn:
			delete(fenced, e.Node)
		case e.Kind == PowerOff && e.Begun <= cutUntil[e.Node]:
			e.Name = powerLoss
			delete(cutUntil, e.Node)
		case e.Kind == PowerOff && fenced[e.Node]:
			e.Name = Fencing
		case e.Kind == PowerOff:
			e.Name = Reset
			result = append(result, Event{Kind: Action, Name: Reset, Node: e.Node, Begun: e.Begun})
		}
		result = append(result, e)
	}
	return result
}

// countActions returns the number of actions by name.
func countActions(events []Event) map[string]int {
	count := map[string]int{}
	for _, e := range attributePowerOffs(events) {
		if e.Kind == Action {
			count[e.Name]++
		}
	}
	return count
}

// countTakeovers returns how often the promoted writer moved to another node after a failure. The events must be sorted
// by Begun.
func countTakeovers(events []Event) (count int) {
	writer := ""
	for _, e := range events {
		if e.Kind != Tenure {
			continue
		}
		if writer != "" && e.Node != writer && followsFailure(events, e.Begun) {
			count++
		}
		writer = e.Node
	}
	return count
}

// checkTakeovers requires that the faults have made the cluster recover the writer, and fence a node if it has fencing.
// Otherwise, the other checks have had nothing to find. The events must be sorted by Begun.
func checkTakeovers(events []Event) []string {
	i := slices.IndexFunc(events, func(e Event) bool { return e.Kind == Setup && e.RequiresTakeover })
	if i < 0 {
		return nil
	}
	var found []string
	if countTakeovers(events) == 0 {
		found = append(found, "no failure made another node take over the promoted writer, so recovery was not tested")
	}
	if count := countActions(events); events[i].Fencing && count[Fencing]+count[Reset] == 0 {
		found = append(found, "no node was fenced or reset, so fencing was not tested")
	}
	return found
}

func summarizeActions(events []Event) string {
	count := countActions(events)
	return fmt.Sprintf("actions: %d stops, %d demotions, %d address withdrawals, %d fencings, %d resets; %d takeovers\n",
		count[Stop], count[Demotion], count[Withdrawal], count[Fencing], count[Reset],
		countTakeovers(sortedByBegin(events)))
}
