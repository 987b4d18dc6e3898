package web

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"

	"github.com/chromedp/chromedp"
)

// The UI requests the tooltips of the buttons together. Each must equal the command line in the server's plan.
func TestButtons_TooltipMatchesPlan(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	const buttons = `[...document.querySelectorAll('main button[title^="pcs "][aria-description]')]`
	seen := map[string]bool{}
	for _, screen := range [][2]string{{"#/resource/web_server", "Restart"}, {"#/node/node1", "Standby"}, {"#/resource/fence-node1", "Disable"},
		{"#/resource/web_server?tab=configuration", "Remove .*"}, {"#/resource/shop", "Up: .*"},
		{"#/resource/db-clone", "Restart"}, {"#/constraints", "Remove .*"}, {"#/changes", "Undo"}, {"#/fencing", "Test now"}} {
		s.must(s.Show(Screen{Name: screen[0], Hash: screen[0]}))
		s.find("button", "^"+screen[1]+"$")
		_, err := query(s.Tab, chromedp.Poll[bool](buttons+`.length > 0`))
		s.must(err)
		titles, err := query(s.Tab, chromedp.Evaluate[[]string](buttons+`.map((b) => b.title)`))
		s.must(err)
		for _, title := range titles {
			kind := strings.Join(strings.Fields(title)[:2], " ")
			if verbs := strings.Fields(title); len(verbs) > 2 && verbs[1] != "undo" {
				kind += " " + verbs[2]
			}
			if seen[kind] {
				continue
			}
			seen[kind] = true
			_, err := query(s.Tab, chromedp.Evaluate[bool](fmt.Sprintf(`%s.find((b) => b.title === %q)?.click(), true`, buttons, title)))
			s.must(err)
			s.awaitText(`Nothing is changed until|The command would fail`)
			line, err := query(s.Tab, chromedp.Evaluate[string](`document.querySelector("dialog[open] .command code").textContent`))
			s.must(err)
			if line != title {
				t.Errorf("%s: tooltip = %q, want the plan's command line %q", screen[0], title, line)
			}
			s.press("button", "^Cancel$")
		}
	}
	if len(seen) < 10 {
		t.Errorf("commands with buttons = %v, want at least 10", seen)
	}
}
