package web

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

// previewStandby opens the plan that puts node3 in standby.
func (s session) previewStandby() {
	s.Helper()
	s.navigate("#/node/node3")
	s.press("button", "^Standby$")
	s.find("button", "^Apply$")
}

// The UI shows the same plan as "pcs plan". The history records the applied change with the user's name and reason.
func TestPlan_MatchesCLIAndRecordsReason(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	sh(t, "node1", "for node in node2 node3; do pcs resource move virtual_ip $node || true; done") // it may already be on one of them
	awaitSettled(t)
	s.previewStandby()
	if long := `^Actions in order \((\d\d|[7-9])\)`; len(s.findAll("", long)) > 0 { // long lists are collapsed
		s.press("", long)
	}
	cliPlan := collapseSpaces(sh(t, "node1", "pcs plan -- node standby node3"))
	if !strings.Contains(cliPlan, "virtual_ip would be down for") {
		t.Errorf("pcs plan has no downtime estimate for virtual_ip:\n%s", cliPlan)
	}
	text, err := s.Tab.Text()
	s.must(err)
	for line := range strings.Lines(cliPlan) {
		line = regexp.MustCompile(`^[-+* ]*(\d+\. )?`).ReplaceAllString(strings.TrimSpace(line), "") // the UI has no list markers
		if line != "In this order:" && line != "Nothing was changed." && !strings.Contains(collapseSpaces(text), line) {
			t.Errorf("pcs plan prints %q, which is missing from the page:\n%s", line, text)
		}
	}
	s.typeText("Reason", "new disks, 8 TB")
	s.press("button", "^Apply$")
	s.awaitText(`Done\.`)
	s.awaitOutput(fixture.Cluster, "pcs history --since 1h", `hacluster on node1: pcs node standby node3.*\n\s+"new disks, 8 TB"`)
	s.press("button", "^Close$")
	s.navigate("#/events")
	s.awaitText(`hacluster[^\n]*pcs node standby node3`)
}

// collapseSpaces replaces each run of spaces with one space.
func collapseSpaces(text string) string {
	return regexp.MustCompile(`[ \t\x{a0}]+`).ReplaceAllString(text, " ")
}

// If the configuration changes after the preview, Apply computes a new plan instead of running the command.
func TestPlan_OutdatedPlanIsNotApplied(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.previewStandby()
	sh(t, "node2", "pcs property set maintenance-mode=true")
	s.awaitOutput(fixture.Cluster, "pcs property config", "maintenance-mode=true")
	s.press("button", "^Apply$")
	s.awaitText("changed since the preview")
	if out := sh(t, "node1", "pcs status --output-format=json"); strings.Contains(out, `"standby": true`) {
		t.Errorf("the outdated plan was applied:\n%s", out)
	}
	s.press("button", "^Cancel$")
	s.awaitNoText("changed since the preview")
}

// Undo restores the previous configuration exactly, and an undo can itself be undone.
func TestChanges_UndoAndRedo(t *testing.T) {
	tier.Fast(t)
	s := adminSession(t, "node1")
	before := sh(t, "node1", queryConfiguration)
	sh(t, "node1", "pcs resource update web_server op monitor timeout=44s interval=10s")
	changed := sh(t, "node1", queryConfiguration)
	if before == changed {
		t.Fatal("pcs resource update did not change the configuration")
	}
	newest := "pcs resource update"
	for _, want := range []string{before, changed, before} {
		s.navigate("#/changes")
		s.awaitText(`The history starts[^\n]*\s+[0-9:]+\s+` + newest)
		s.press("button", "^Undo$") // the newest change is first
		newest = strings.TrimPrefix(s.find("button", "^Copy pcs undo").Name, "Copy ")
		s.press("button", "^Apply$")
		s.awaitText(`Done\.`)
		if got := sh(t, "node1", queryConfiguration); got != want {
			t.Fatalf("configuration after undo:\n%s\nwant:\n%s", got, want)
		}
		s.press("button", "^Close$")
	}
}

// Fencing requires the user to type the node's name. The action appears on both the Events and Fencing screens.
func TestFenceDialog_RequiresNodeName(t *testing.T) {
	tier.Slow(t)
	c := sharedCluster(t)
	s := adminSession(t, "node1")
	before, err := c.PowerEvents()
	s.must(err)
	s.navigate("#/node/node3")
	s.press("button", `^Fence`)
	const cut = "^Fence node3 now$"
	if b := s.findAny("button", cut); !b.Disabled {
		t.Error("the fence button is enabled before the name is typed")
	}
	s.typeText("Type node3", "node2")
	if b := s.findAny("button", cut); !b.Disabled {
		t.Error("the fence button is enabled with the wrong name")
	}
	s.press("checkbox", "^Leave the node powered off")
	s.typeText("Type node3", "node3\r")
	if now, err := c.PowerEvents(); err != nil || len(now) != len(before) {
		t.Errorf("the Enter key fenced the node: %v %v", now, err)
	}
	t.Cleanup(func() { powerOn(t, "node3") })
	s.press("button", cut)
	s.awaitText("node3 was fenced\\.")
	s.must(s.await(func() error {
		if now, err := c.PowerEvents(); err != nil || len(now) == len(before) {
			return errors.Join(err, errors.New("the BMC recorded no power event"))
		}
		return checkFenced("node1", "node3")
	}))
	s.press("button", "^Close$")
	s.awaitOutput(c, "pcs history --since 1h", "pcs stonith fence node3 --off")
	s.navigate("#/events")
	s.awaitText(`node3 was fenced|node3[^\n]*fenced`)
	s.navigate("#/fencing")
	s.awaitText(`node3[^\n]*fenced|fenced[^\n]*node3`)
}

// checkFenced returns an error unless the fencing history on node includes target.
func checkFenced(node, target string) error {
	out, err := fixture.Sh(node, "pcs stonith history show "+target)
	if err == nil && !strings.Contains(out, target) {
		err = fmt.Errorf("%s was not fenced: %s", target, out)
	}
	return err
}

func (s session) typeText(field, text string) { s.Helper(); s.must(s.Type(field, text)) }

// findAny is like find, but also accepts a disabled element.
func (s session) findAny(role, name string) Element {
	s.Helper()
	var found []Element
	s.must(s.await(func() (err error) {
		if found, err = s.Elements(role, name); err == nil && len(found) == 0 {
			err = fmt.Errorf("no %s matches %q", role, name)
		}
		return err
	}))
	return found[0]
}
