package history

import "testing"

func TestSince_DepartureNamesTheLostNode(t *testing.T) {
	for how, want := range map[string]string{
		"moved from node1": "moved from node1, which was lost",
		"promoted":         "promoted after node1 was lost",
		"stopped":          "stopped after node1 was lost",
	} {
		if got := how + (&Since{How: how, From: "node1"}).departure("was lost"); got != want {
			t.Errorf("text = %q, want %q", got, want)
		}
	}
}
