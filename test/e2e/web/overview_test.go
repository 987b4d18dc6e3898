package web

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

func TestOverview_MaintenanceMode(t *testing.T) {
	tier.Slow(t)
	const warning = "The cluster is in maintenance mode"
	s := adminSession(t, "node1")
	cleanUp(t, "pcs property set maintenance-mode=")
	s.press("button", "^Enter maintenance mode$")
	s.apply()
	s.awaitText(warning)
	s.press("button", "^Leave maintenance mode$")
	s.apply()
	s.awaitNoText(warning)
}

// A group with a stopped member is not shown as started, and the summary counts its members instead of the group.
func TestOverview_PartialGroupAndCounts(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	cleanUp(t, "pcs resource meta payments target-role=; pcs resource meta mail target-role=")
	sh(t, "node1", "pcs resource disable payments mail --wait=120 && pcs resource cleanup")
	s.awaitText(`shop\s+group(\s+(Not allowed|Allowed))*\s+Partial`)
	awaitSettled(t)
	rows := len(s.matrix())
	s.awaitText(fmt.Sprintf("%d of %d resources started, 3 disabled", rows-4, rows-1)) // payments, mail and backup are stopped
}

// A move restarts two resources, which the overview summarizes. The event has the downtime of each.
// The move leaves nothing to undo.
func TestOverview_MoveShowsAllOutcomes(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	sh(t, "node1", "pcs resource move virtual_ip")
	awaitSettled(t)
	s.awaitText(`virtual_ip and web_server moved to node\d\s+root pcs resource move virtual_ip\s+[^\n]* ago\s+down for`)
	s.followLink("^virtual_ip and web_server moved")
	s.awaitText(`virtual_ip [^\n]*down for[^\n]*\s+web_server [^\n]*down for`)
	s.navigate("#/changes")
	s.find("button", "^Undo$")
	s.awaitText("pcs resource move virtual_ip")
	undoable := evaluate[[]string](s, `[...document.querySelectorAll(".change-list > li:has(> button)")].map((li) => li.innerText)`)
	if len(undoable) == 0 || slices.ContainsFunc(undoable, func(text string) bool { return strings.Contains(text, "resource move") }) {
		t.Errorf("changes with an Undo button = %q, want some, but no move", undoable)
	}
}

// The label of an anti-colocation is not covered by a box, even if the two boxes differ in height.
func TestDiagram_LabelIsNotCovered(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	covered := evaluate[bool](s, `import("./diagram.js").then((m) => {
		const members = ["m1", "m2", "m3", "m4"].map((id) => ({ id, parent: "g" }));
		const [svg] = m.constraintDiagram({ resources: [{ id: "a" }, { id: "g" }, ...members],
			constraints: [{ id: "c", kind: "colocation", score: "-INFINITY", resources: ["a", "g"] }] });
		document.body.append(svg);
		const label = svg.querySelector(".colocation text").getBBox();
		return [...svg.querySelectorAll(".box")].map((box) => box.getBBox()).some((b) =>
			label.x < b.x + b.width && b.x < label.x + label.width && label.y < b.y + b.height && b.y < label.y + label.height);
	})`)
	if covered {
		t.Error("a box covers the label of the colocation constraint")
	}
}

// The timeline shows both nodes of a move and the downtime, and screen readers get the same information.
func TestEvents_TimelineShowsMove(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	before, err := statusOn("node1")
	s.must(err)
	sh(t, "node1", "pcs resource move virtual_ip")
	awaitSettled(t)
	after, err := statusOn("node1")
	s.must(err)
	s.navigate("#/events?resource=virtual_ip")
	s.find("image", fmt.Sprintf(`^virtual_ip: .*Started on %s from [^;]*; Started on %s from [^;]*; (.*; )?Down from [^;]*$`,
		strings.Join(before.runsOn("virtual_ip"), ""), strings.Join(after.runsOn("virtual_ip"), "")))
}

// A failed resource is shown as a one-line alarm, which expands to show the cause and the command that fixes it. An
// alarm's button runs the fix.
func TestOverview_AlarmIsOneLine(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.awaitText(`Critical\s+mail is stopped after a failure\s+Clean up`)
	const alarms = `document.querySelector(".overview-summary > .card:not(.services)").innerText`
	if text := evaluate[string](s, alarms); strings.Contains(text, "Cannot parse config file") {
		t.Errorf("an alarm shows the cause before it is unfolded:\n%s", text)
	}
	s.press("", "^Critical mail is stopped")
	s.awaitText(`(?s)Critical\s+mail is stopped.*Cannot parse config file`)
	cleanUp(t, "pcs node unstandby --all")
	sh(t, "node1", "pcs node standby node3")
	s.awaitText(`Info\s+node3 is in standby`)
	s.press("button", "^Leave standby$")
	s.apply()
	s.awaitNoText("node3 is in standby")
}

func TestSidebar_ListsResourcesAndNodes(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.must(s.Emulate(Displays[0])) // narrow windows hide the navigation
	s.followLink("^Resources$")
	s.awaitText(`db-clone\s+promotable clone of ocf:heartbeat:Stateful\s+Promoted on node\d\s+Unpromoted on`)
	s.followLink("^Nodes$")
	s.awaitText(`node3\s[^\n]*\s+Online\s+\d+ resources?\s+Ready`)
}
