package cib

import "testing"

func TestTransitionKey(t *testing.T) {
	want := TransitionKey{Action: 3, Transition: 12, TargetRC: 7, UUID: "a-b:c"}
	if got, ok := ParseTransitionKey(want.String()); !ok || got != want {
		t.Errorf("ParseTransitionKey(%q) = %v, %v; want the original key", want, got, ok)
	}
	for _, bad := range []string{"", "1:2:3", "x:2:3:u", "1:x:3:u", "1:2:x:u"} {
		if got, ok := ParseTransitionKey(bad); ok || got != (TransitionKey{}) {
			t.Errorf("ParseTransitionKey(%q) = %v, want a failure", bad, got)
		}
	}
}

func TestCompareTransitions(t *testing.T) {
	for _, tc := range []struct {
		a, b  string
		order int
		ok    bool
	}{
		{"9:2:0:u", "1:10:0:u", -1, true},
		{"9:2:0:u", "1:2:7:u", 0, true},
		{"1:3:0:u", "1:2:0:u", 1, true},
		{"1:3:0:u", "1:2:0:v", 0, false},
		{"1:3:0:" + NoTransition, "1:2:0:" + NoTransition, 0, false},
		{"", "", 0, false},
	} {
		if order, ok := CompareTransitions(tc.a, tc.b); order != tc.order || ok != tc.ok {
			t.Errorf("CompareTransitions(%q, %q) = %d, %t; want %d, %t", tc.a, tc.b, order, ok, tc.order, tc.ok)
		}
	}
}
