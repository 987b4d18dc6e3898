package fence

import (
	"fmt"
	"testing"

	"gpcs/internal/cib"
)

// The lock manager asks whether a node was fenced since it failed.
func TestSince(t *testing.T) {
	state := func(attrs string) string { return `<node_state id="2" uname="n2" ` + attrs + `/>` }
	record := func(action, result string, at int) string {
		return fmt.Sprintf(`<fence_history id="fence-history"><fence_event id="a" target="n2" action="%s" state="%s" `+
			`completed="%d000"/></fence_history>`, action, result, at)
	}
	for name, c := range map[string]struct {
		status string
		want   bool
	}{
		"never seen":                           {"", false},
		"down":                                 {state(`in_ccm="false" incarnation="7"`), false},
		"down and fenced":                      {state(`in_ccm="false" incarnation="7" fenced="7"`), true},
		"fenced, back and lost again":          {state(`in_ccm="false" incarnation="8" fenced="7"`) + record("reboot", "success", 150), false},
		"fenced by a DC whose clock is behind": {state(`in_ccm="false" incarnation="7" fenced="7"`) + record("reboot", "success", 50), true},
		"rejoined":                             {state(`in_ccm="true" incarnation="8" fenced="7"`) + record("reboot", "success", 150), true},
		"fenced before it failed":              {state(`in_ccm="true" incarnation="8" fenced="7"`) + record("reboot", "success", 50), false},
		"fencing failed":                       {state(`in_ccm="true"`) + record("off", "failed", 150), false},
		"switched on":                          {state(`in_ccm="true"`) + record("on", "success", 150), false},
		"left":                                 {state(`in_ccm="true"`) + record("leave", "success", 150), false},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration/><status>` + c.status + `</status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := Since(doc, "2", "n2", 100); got != c.want {
			t.Errorf("%s: Since() = %t, want %t", name, got, c.want)
		}
	}
}
