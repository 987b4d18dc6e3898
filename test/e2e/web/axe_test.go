package web

import (
	"os"
	"testing"

	"gpcs/test/testutil/tier"
)

// axeFile is where "scripts/setup axe-core" stores axe-core.
const axeFile = "/var/cache/gpcs-test/axe-core-4.14.2.js"

// auditScript runs all default rules of axe-core, and returns a line for each serious or critical violation.
const auditScript = `axe.run(document, {resultTypes: ["violations"], preload: false}).then(({violations}) => violations
	.filter((v) => v.impact === "serious" || v.impact === "critical")
	.flatMap((v) => v.nodes.slice(0, 3).map((n) => v.id + ": " + n.html.slice(0, 200) + "\n" + n.failureSummary)))`

// loadAxe adds axe-core to the current page. It returns an error if axe-core is not installed.
func (s session) loadAxe() error {
	s.Helper()
	source, err := os.ReadFile(axeFile)
	if err == nil && !evaluate[bool](s, `"axe" in window`) {
		evaluate[bool](s, string(source)+"\n;true") // the content security policy does not apply to the debugger
	}
	return err
}

// checkAudit reports the violations of the current page in the dark and the light display. Tests call it for states
// that Screens cannot list. It does nothing if axe-core is missing; TestAccessibility_AxeAndConsole reports that case.
func (s session) checkAudit(name string) {
	s.Helper()
	if s.loadAxe() != nil {
		return
	}
	s.must(s.AwaitStable())
	for _, display := range []Display{Displays[1], Displays[0]} {
		s.must(s.Emulate(display))
		for _, v := range evaluate[[]string](s, auditScript) {
			s.Errorf("%s, %s: %s", name, display.Name, v)
		}
	}
}

// axe-core finds no serious violation on any screen or dialog, and the browser logs no error.
func TestAccessibility_AxeAndConsole(t *testing.T) {
	tier.Slow(t)
	s := newSession(t)
	s.must(s.Open(Address("node1")))
	s.find("textbox", "Password")
	if err := s.loadAxe(); err != nil {
		t.Skipf("NOT RUN: %v; 'scripts/setup axe-core' installs it", err)
	}
	s.checkAudit("login")
	s.must(s.LoginHere(User, Password))
	for _, screen := range Screens {
		if err := s.Show(screen); err != nil {
			t.Error(err)
			continue
		}
		if len(screen.Press) == 0 { // audit the collapsed content too
			evaluate[bool](s, `document.querySelectorAll(".alarm details, li:first-child > .event-group").forEach((d) => (d.open = true)); true`)
		}
		s.checkAudit(screen.Name)
	}
	for _, problem := range s.Problems() {
		t.Errorf("browser error: %s", problem)
	}

	s.must(s.Show(Screens[0]))
	evaluate[bool](s, `document.querySelector("main").append(document.createElement("button")); true`)
	if len(evaluate[[]string](s, auditScript)) == 0 {
		t.Error("the audit accepts a button without a name, want a violation")
	}
}
