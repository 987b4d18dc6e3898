package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/test/safety/oracle"
)

// Verdict is the result of Check.
type Verdict struct {
	Violations []oracle.Violation
	Counts     oracle.Counts
	Summary    string // the statistics of the run, in a few lines
}

// Check judges a history. Its first event must be a Setup.
func Check(recorded []Event) Verdict {
	events := addResets(sortedBy(markSurvivors(recorded), func(e Event) time.Duration { return e.At }))
	var o oracle.Oracle
	var findings []oracle.Violation
	for _, e := range events {
		if o.Add(e.Event); e.Kind == Finding {
			findings = append(findings, oracle.Violation{Rule: oracle.Rule(e.Name), At: e.At, Text: e.Detail})
		}
	}
	found := slices.Concat(o.Finish(), findings, checkVersions(events))
	for i, v := range found {
		found[i].Text += describeRound(events, v.At)
	}
	return Verdict{append(found, checkCoverage(events)...), o.Counts(), summarize(events, o.Counts())}
}

func sortedBy(events []Event, key func(Event) time.Duration) []Event {
	return slices.SortedStableFunc(slices.Values(events), func(a, b Event) int { return cmp.Compare(key(a), key(b)) })
}

// beginning returns when an operation began, or when any other event happened.
func beginning(e Event) time.Duration { return cmp.Or(e.Began, e.At) }

// addResets inserts a reset before each power-off that neither nemesis nor a fence device has caused.
func addResets(events []Event) (result []Event) {
	isFenced := map[string]bool{} // since the node's last boot
	for _, e := range events {
		switch {
		case e.Kind == oracle.Fence:
			isFenced[e.Node] = true
		case e.Kind == oracle.PowerOn, e.Kind == oracle.StorageOff:
			delete(isFenced, e.Node)
		case e.Kind == oracle.PowerOff && e.Name != PowerLoss && !isFenced[e.Node]:
			result = append(result, Event{Event: oracle.Event{At: e.At, Kind: oracle.Fence, Node: e.Node, Name: oracle.Reset}})
		}
		result = append(result, e)
	}
	return result
}

// describeRound describes the faults and the stalls that began before a time, in the round of that time.
func describeRound(events []Event, at time.Duration) (text string) {
	var faults []string
	var stall time.Duration
	for _, e := range events {
		switch {
		case e.Kind == oracle.Rest && e.At < at:
			faults, stall = nil, 0
		case e.Kind == Injection && e.Began <= at:
			faults = append(faults, fmt.Sprintf("%s of %v from %.3f s to %.3f s", e.Name, e.Scope.Nodes, e.Began.Seconds(), e.At.Seconds()))
		case e.Kind == Stall && e.Began <= at:
			stall = max(stall, e.At-e.Began)
		}
	}
	if len(faults) > 0 {
		text = ", after " + strings.Join(faults, " and ")
	}
	if stall > 0 {
		text += fmt.Sprintf("; the machine had stalled for %.1f s", stall.Seconds())
	}
	return text
}
