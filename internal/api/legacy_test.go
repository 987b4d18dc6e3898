package api

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"
)

func members(t *testing.T, value any) map[string]json.RawMessage {
	t.Helper()
	data, err := json.Marshal(value)
	var byName map[string]json.RawMessage
	if err == nil {
		err = json.Unmarshal(data, &byName)
	}
	if err != nil {
		t.Fatalf("encode %T: %v", value, err)
	}
	return byName
}

func TestLegacyNames_DecodeEitherAndEncodeBoth(t *testing.T) {
	const group, date = `{"id":"c1","at":1,"kind":"change","title":"t"}`, `"2026-01-03T00:00:00Z"`
	for _, c := range []struct {
		wireType               any
		current, legacy, value string
	}{
		{Session{}, "permissions", "may", `["read"]`},
		{State{}, "warnings", "troubles", `["the disk is full"]`},
		{Quorum{}, "waiting_for_all", "waits", `true`},
		{QuorumDevice{}, "error", "trouble", `"refused"`},
		{QuorumDevice{}, "heuristics", "checks", `2`},
		{QuorumDevice{}, "last_echo", "echoed", date},
		{QuorumDevice{}, "last_vote", "told", date},
		{Plan{}, "already_pending", "anyway", `["start web"]`},
		{Plan{}, "downtimes", "away", `["web: 2 s"]`},
		{PlanStage{}, "never_settles", "endless", `true`},
		{HistoryResponse{}, "groups", "stories", "[" + group + "]"},
		{EventDetail{}, "group", "story", group},
	} {
		for _, name := range []string{c.current, c.legacy} {
			input, decoded := fmt.Sprintf(`{%q:%s}`, name, c.value), reflect.New(reflect.TypeOf(c.wireType))
			if err := json.Unmarshal([]byte(input), decoded.Interface()); err != nil {
				t.Fatalf("decode %s as %T: %v", input, c.wireType, err)
			}
			got := members(t, decoded.Elem().Interface())
			if string(got[c.current]) != c.value || string(got[c.legacy]) != c.value {
				t.Errorf("%T from %s has %s = %s and %s = %s, want %s for both",
					c.wireType, input, c.current, got[c.current], c.legacy, got[c.legacy], c.value)
			}
		}
	}
}

func TestLegacyNames_OmittedWithTheField(t *testing.T) {
	if got := members(t, State{})["troubles"]; got != nil {
		t.Errorf("troubles of a state without warnings = %s, want it omitted", got)
	}
}

func TestCell_KeepsLegacyValues(t *testing.T) {
	for state, legacy := range map[string]string{"started": "runs", "allowed": "could", "not-allowed": "may-not", "lost": "lost"} {
		got, err := json.Marshal(Cell{State: state, Why: "w"})
		if want := fmt.Sprintf(`{"state":%q,"why":"w","is":%q}`, state, legacy); err != nil || string(got) != want {
			t.Errorf("Marshal(cell with state %s) = %s, %v, want %s", state, got, err, want)
		}
	}
}
