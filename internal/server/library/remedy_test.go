package library

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib/edit"
	"gpcs/internal/status/remedy"
)

// The button of the web UI must do the same as the command line that was tried.
func TestRemedy_ActionMatchesCommandLine(t *testing.T) {
	pairs := edit.Pairs{{Name: "a", Value: "1"}}
	steps := []remedy.Step{
		remedy.DeleteConstraint{ID: "c"}, remedy.ClearMove{Resource: "r"}, remedy.DeleteOperation{ID: "o"},
		remedy.Colocate{Resource: "r", With: "s", WithRole: "Promoted"}, remedy.Order{First: "r", Then: "s"},
		remedy.SetProperty{Name: "a", Value: "false"}, remedy.SetDefault{Name: "a"}, remedy.Manage{Resource: "r"},
		remedy.EndNodeMode{Node: "n", Mode: "standby"}, remedy.EndNodeMode{Node: "n", Mode: "maintenance"}, remedy.StartNodes{Nodes: []string{"m", "n"}},
	}
	for _, isDevice := range []bool{false, true} {
		steps = append(steps, remedy.Meta("r", isDevice, "a", ""), remedy.SetParameters{Resource: "r", IsFenceDevice: isDevice, Values: pairs},
			remedy.Enable{Resource: "r", IsFenceDevice: isDevice}, remedy.Cleanup{Resource: "r", IsFenceDevice: isDevice},
			remedy.AddOperation("r", isDevice, "monitor", pairs...))
	}
	for _, step := range steps {
		action := remedy.Run(step).Offer(func([]remedy.Step) bool { return true }).Action()
		params, err := json.Marshal(action.Params)
		if err != nil {
			t.Fatal(err)
		}
		c, call := parseCall(t, action.Command, string(params))
		// The API has no "stonith meta", and "stonith update ... meta" has the same effect.
		got := strings.Replace(describe(requestFor(t, c, call)), "stonith update r meta", "stonith meta r", 1)
		words := strings.Fields(got)
		if _, isOrder := step.(remedy.Order); isOrder {
			words = slices.DeleteFunc(words, func(word string) bool { return word == "start" })
		}
		if !slices.Equal(words, step.Args()) {
			t.Errorf("%s %s runs %q, want %q", action.Command, params, got, step.Args())
		}
	}
}
