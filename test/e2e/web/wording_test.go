package web

import (
	"fmt"
	"testing"

	"gpcs/test/testutil/tier"
)

func TestWording_NamesButtonsInsteadOfCommands(t *testing.T) {
	tier.Fast(t)
	s := adminSession(t, "node1")
	const unchanged = "run 'pcs cluster sync' on another node" // the web UI has no equivalent
	for message, want := range map[string]string{
		"duplicate constraint already exists, use --force to override\n  a with b": "duplicate constraint already exists\n  a with b",
		"a is a clone resource. Use --force to override.":                          "a is a clone resource.",
		"Step 2 (resource.create): 'a' already exists":                             "Edit 2: 'a' already exists",
		`Invalid command payload: field "with_resource_id" is empty`:               "Enter a value for “with resource”",
		"Fix the problem, then run 'pcs resource cleanup web'":                     "Fix the problem, then use “Clean up” on the page of web",
		"stop it, then run: pcs resource refresh web":                              "stop it, then use “Refresh” on the page of web",
		"node n1 has left the cluster. See 'pcs why n1'":                           "node n1 has left the cluster. See the page of n1",
		"pcs property set stonith-timeout=60s":                                     "Use Settings › Properties (stonith-timeout=60s)",
		"pcs resource update web ..., then run: pcs resource cleanup web":          "Use “Edit” on the page of web, then use “Clean up” on the page of web",
		"review the effects first: pcs plan -- node unstandby n1":                  "review the effects first: use “Leave standby” on the page of n1",
		"preview a move with: pcs plan -- resource move app n1":                    "preview a move with “Move” on the page of app (n1)",
		unchanged: unchanged,
	} {
		if got := evaluate[string](s, fmt.Sprintf(`import("./wording.js").then((m) => m.forWeb(%q))`, message)); got != want {
			t.Errorf("forWeb(%q) = %q, want %q", message, got, want)
		}
	}
}
