package histories

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/test/safety/oracle"
)

func TestParse_RoundTrip(t *testing.T) {
	const text = "# Why.\n#\n# More.\nlayout pair token=1s\nexpect stop-order of fs\n\nrestart node1 when='web stop'\nnode1: pcs x 'a b' '' &\n"
	h, err := Parse(text)
	if err != nil || h.String() != text {
		t.Fatalf("Parse(%q) = %q, %v, want the same text", text, h, err)
	}
	if got := h.Steps[0].Option("when"); got != "web stop" {
		t.Errorf("Option(when) = %q, want %q", got, "web stop")
	}
	for v, want := range map[oracle.Violation]bool{{Rule: oracle.StopOrder, Text: "stop of fs"}: true,
		{Rule: oracle.StopOrder, Text: "stop of db"}: false, {Rule: oracle.NeedlessStop, Text: "stop of fs"}: false} {
		if got := h.Expects(v); got != want {
			t.Errorf("Expects(%v) = %t, want %t", v, got, want)
		}
	}
}

func TestParse_RejectsMalformedFiles(t *testing.T) {
	for _, text := range []string{"", "settle", "layout", "layout a\nlayout b", "layout a\nexpect", "layout a\ncut 'node1"} {
		if h, err := Parse(text); err == nil {
			t.Errorf("Parse(%q) = %q, want an error", text, h)
		}
	}
}

func TestShrink(t *testing.T) {
	h := History{Layout: Line{"pair", "remote", "guest"}}
	for i := range 30 {
		h.Steps = append(h.Steps, Line{fmt.Sprint("step", i), "slowly"})
	}
	has := func(h History, name string) bool {
		return slices.ContainsFunc(h.Steps, func(l Line) bool { return l[0] == name })
	}
	runs := 0
	s := Shrinker{Replays: 2, Simplify: func(l Line) []Line { return []Line{l[:1]} }, Fails: func(h History) bool {
		runs++
		isRacy := !has(h, "step11") // without this step, only every second run fails
		return has(h, "step3") && has(h, "step20") && has(h, "step7") == has(h, "step8") && slices.Contains(h.Layout, "guest") && (!isRacy || runs%2 == 0)
	}}
	const want = "layout pair guest step3 step11 step20"
	if got := strings.Join(strings.Fields(s.Shrink(h).String()), " "); got != want {
		t.Errorf("Shrink() = %q, want %q", got, want)
	}
}
