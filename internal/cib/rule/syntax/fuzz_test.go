package syntax

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/test/testutil/fuzztest"
)

// FuzzParse checks that a valid rule expression can be stored in the CIB, read back and evaluated.
func FuzzParse(f *testing.F) {
	f.Add("#uname eq node1 or (not_defined pingd and pingd lt integer 1)")
	f.Add("date in_range 2024-01-01 to duration months=1 and date-spec hours=9-16 weekdays=1-5 or date gt 2024-060")
	f.Add("resource ocf:heartbeat: and op monitor interval=10s")
	f.Add("defined a" + strings.Repeat(" and defined a or defined a", 150))
	now := time.Date(2024, 2, 29, 12, 0, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, text string) {
		var node *Node
		fuzztest.LimitAllocation(t, len(text), func() { node, _ = Parse(text) })
		if node == nil || CheckParsed(node, Allowed{true, true, true}).Failed() || cib.DescribeInvalidText(text) != "" {
			return
		}
		rule := Write(edit.NewIDs(cib.New("pacemaker-3.9", "3.19.0")), cib.NewElement("rsc_location"), "r", node, nil)
		stored, err := cib.ParseElement(cib.Line(rule))
		if err != nil {
			t.Fatalf("the rule %q cannot be read back: %v", text, err)
		}
		if got, want := Read(stored, now).Text, ConditionText(rule); got != want {
			t.Errorf("the rule %q is read back as %q", want, got)
		}
	})
}

func TestParse_RefusesDeepNesting(t *testing.T) {
	for depth, want := range map[int]bool{maxNesting: false, maxNesting + 1: true, 4 << 20: true} {
		if _, reports := Parse(strings.Repeat("(", depth) + "defined a" + strings.Repeat(")", depth)); reports.Failed() != want {
			t.Errorf("Parse(%d parentheses) failed: %v, want %v", depth, reports.Failed(), want)
		}
	}
}
