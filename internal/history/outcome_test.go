package history

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestOutcomeLines_SortsResourcesWithoutActionsByID(t *testing.T) {
	group := EventGroup{Root: &Record{}}
	var want []string
	for _, id := range "abcdefghijk" {
		group.outages = slices.Insert(group.outages, 0, Outage{Resource: string(id), From: 1})
		want = append(want, string(id)+" runs nowhere")
	}
	if got := group.outcomeLines(time.Unix(1, 0)); !slices.Equal(got, want) {
		t.Errorf("outcomeLines() = %q, want %q", got, want)
	}
}

func TestOutcomeLines_DistinguishesMovesFromRestarts(t *testing.T) {
	for actions, want := range map[string]string{
		"stop@n1 start@n2 stop@n2 start@n1": "web moved to n2, then to n1",
		"stop@n1 start@n2 stop@n2 start@n3": "web moved to n2, then to n3",
		"stop@n2 start@n2 stop@n1 start@n1": "web restarted on n2 and n1",
		"stop@n1 stop@n2 start@n2 start@n1": "web restarted on n2 and n1",
	} {
		group := EventGroup{Root: &Record{}}
		for _, action := range strings.Fields(actions) {
			operation, node, _ := strings.Cut(action, "@")
			record := &Record{Kind: Action, Node: node, Result: &Result{Resource: "web", Operation: operation, OK: true}}
			group.Follows = append(group.Follows, EventGroup{Root: record})
		}
		if got := group.outcomeLines(time.Unix(1, 0)); !slices.Equal(got, []string{want}) {
			t.Errorf("outcomeLines(%s) = %q, want %q", actions, got, want)
		}
	}
}
