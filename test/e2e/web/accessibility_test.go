package web

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/google/go-cmp/cmp"
)

// tabTo presses Tab until the name of the focused element matches a regular expression.
func (s session) tabTo(name string) {
	s.Helper()
	want, passed := regexp.MustCompile(name), []string{}
	for range 150 {
		s.must(s.Key(kb.Tab))
		focus, err := query(s.Tab, chromedp.Evaluate[string](`(() => { const e = document.activeElement; return `+
			`(e.labels?.[0]?.innerText || e.getAttribute("aria-label") || e.innerText || "").trim() })()`))
		if s.must(err); want.MatchString(focus) {
			return
		}
		passed = append(passed, strings.SplitN(focus, "\n", 2)[0])
	}
	s.Fatalf("Tab never focused %s; it visited %q", name, passed)
}

// Using only the keyboard, a user can log in, open a node, put it in standby and return to the overview.
func TestAccessibility_KeyboardOnly(t *testing.T) {
	tier.Slow(t)
	s := newSession(t)
	s.must(s.Open(Address("node1")))
	s.find("textbox", "Password")
	s.must(s.Key(Password + "\r")) // the password field has the focus, and the user name is prefilled
	s.find("link", "^node3$")
	s.tabTo("^(virtual_ip|web_server)$")
	s.must(errors.Join(s.Key(kb.End), s.Key(kb.ArrowUp), s.Key(kb.ArrowUp), s.Key("\r")))
	s.find("heading", "^node3$")
	s.tabTo("^Standby$")
	s.must(s.Key(" "))
	s.find("button", "^Apply$")
	s.must(s.Key(kb.Escape))
	s.awaitNoText("Expected effects")
	s.awaitScript("document.activeElement.innerText", "Standby")
	s.must(s.Key("\r"))
	s.find("button", "^Apply$")
	s.tabTo("^Apply$")
	s.must(s.Key("\r"))
	s.awaitText(`Done\.`)
	s.must(s.Key(kb.Escape))
	s.find("button", "^Leave standby$")
	s.must(s.Key(kb.Escape))
	s.find("heading", "^Resources$")
}

var narrowDisplays = []Display{Displays[2], {Name: "400 percent", Width: 320, Height: 256}}

// mainScreens names the screens whose controls the golden file records.
var mainScreens = []string{"overview", "resource", "resource-failed", "constraints", "node", "fencing", "create", "events", "changes"}

// selectScreens returns the main screens, or all others.
func selectScreens(main bool) []Screen {
	return slices.DeleteFunc(slices.Clone(Screens), func(s Screen) bool { return slices.Contains(mainScreens, s.Name) != main })
}

// checkWidth reports an error if the page needs horizontal scrolling.
func (s session) checkWidth(name string) {
	s.Helper()
	if wide, err := s.HorizontalOverflow(); err != nil || wide > 0 {
		s.Errorf("%s is %d pixels too wide, %v", name, wide, err)
	}
}

// On a phone and at 400% zoom, the UI is usable without horizontal scrolling.
func TestAccessibility_NarrowWindows(t *testing.T) {
	tier.Slow(t)
	for _, display := range narrowDisplays {
		t.Run(display.Name, func(t *testing.T) {
			s := adminSession(t, "node1")
			s.must(s.Emulate(display))
			for _, screen := range selectScreens(true) {
				s.must(s.Show(screen))
				s.checkWidth(screen.Name)
			}
			s.previewStandby()
			s.checkWidth("the plan")
			s.press("button", "^Apply$")
			s.awaitText(`Done\.`)
		})
	}
}

var update = flag.Bool("update", false, "update the golden file of accessible names")

// controls lists the roles whose names the golden file records. Elements with other roles only need to have a name.
var controls = []string{"heading", "button", "textbox", "searchbox", "combobox", "checkbox", "table", "grid", "columnheader", "navigation"}

// controlNames reports the elements that have no accessible name, and returns the sorted names of the controls.
func (s session) controlNames(screen string) []string {
	s.Helper()
	others := []string{"link", "cell", "gridcell", "rowheader", "image", "region", "dialog"}
	var names []string
	for _, element := range s.findAll("", "") {
		control := slices.Contains(controls, element.Role)
		if (control || slices.Contains(others, element.Role)) && strings.TrimSpace(element.Name) == "" {
			s.Errorf("%s has a %s without a name", screen, element.Role)
		}
		// Skip the Copy buttons and the browser's own buttons, which vary between runs, and the buttons that depend on
		// the history.
		if control && !regexp.MustCompile(`^Copy |picker|^Show (older|all) |^Acknowledge$`).MatchString(element.Name) {
			names = append(names, regexp.MustCompile(`node\d(DC)?`).ReplaceAllString(element.String(), "nodeN"))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// The other screens and dialogs have accessible names, too, and fit into narrow windows.
func TestAccessibility_OtherScreens(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	for _, screen := range selectScreens(false) {
		s.must(s.Emulate(Displays[0]))
		s.must(s.Show(screen))
		s.controlNames(screen.Name)
		for _, display := range narrowDisplays {
			s.must(s.Emulate(display))
			s.checkWidth(screen.Name + " on " + display.Name)
		}
	}
}

// Every button, field and cell of the main screens has an accessible name. A golden file records the controls' names.
func TestAccessibility_AccessibleNames(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.must(s.Emulate(Displays[0])) // narrow windows hide the navigation
	var report strings.Builder
	for _, screen := range selectScreens(true) {
		s.must(s.Show(screen))
		fmt.Fprintf(&report, "%s\n  %s\n", screen.Hash, strings.Join(s.controlNames(screen.Name), "\n  "))
	}
	const file = "testdata/accessible_names.txt"
	if *update {
		s.must(os.WriteFile(file, []byte(report.String()), 0o644))
	}
	want, err := os.ReadFile(file)
	if s.must(err); report.String() != string(want) {
		t.Errorf("accessible names differ from %s. To update it, run 'go test ./test/e2e/web -run AccessibleNames -update':\n%s", file,
			cmp.Diff(strings.Split(string(want), "\n"), strings.Split(report.String(), "\n")))
	}
}
