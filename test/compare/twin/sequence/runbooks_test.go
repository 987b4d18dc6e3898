package sequence

import (
	"slices"
	"testing"
)

func TestRunbooks_AreComplete(t *testing.T) {
	runbooks, err := Runbooks()
	if err != nil || len(runbooks) == 0 {
		t.Fatalf("Runbooks() = %d runbooks, %v", len(runbooks), err)
	}
	for _, seq := range runbooks {
		if len(seq.Members) < 2 || len(seq.Steps) <= SetupSteps {
			t.Errorf("%v has %d steps, want nodes and a procedure", seq, len(seq.Steps))
		}
		for _, step := range seq.Steps {
			if step.Node != "" && step.Kind != Restart && !slices.Contains(seq.Nodes(), step.Node) {
				t.Errorf("%v: step %q names an unknown node", seq, step)
			}
		}
	}
	if _, err := parseRunbook("nodes 2\n@explode node1\n"); err == nil {
		t.Error("parseRunbook accepts an unknown kind of step")
	}
}
