package web

import (
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/test/testutil/tier"
)

func TestDrill_FormProgressAndReport(t *testing.T) {
	tier.Full(t)
	c, s := startSpareHost(t)
	_, err := c.Sh("node1", "pcs resource create app ocf:pacemaker:Dummy && pcs status wait 60")
	s.must(err)
	s.navigate("#/nodes")
	s.press("link", "^Drill$")
	s.press("button", `^Start a drill \.\.\.$`)
	s.submitSettingsForm("scenarios=standby")
	s.awaitText("put node1 in standby; expect app on node2")
	s.apply()
	s.awaitText(`Last drill\s+Passed(?s).*standby on\s+node2`)
	s.checkAudit("drill result")
	if r := s.fetch("GET", api.PathDrillReport, ""); !strings.Contains(r.Text, "The drill passed") {
		t.Errorf("GET %s = %d %s, want the report", api.PathDrillReport, r.Status, r.Text)
	}
}

func TestDrill_FencingNeedsConsent(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.awaitText("node2") // the dialog needs the status, which is loaded after the login
	const isValid = `String(document.querySelector("dialog.plan[open] .danger-zone input")?.checkValidity())`
	for scenario, want := range map[string]string{"fence": "false", "standby": "undefined"} {
		evaluate[bool](s, `import("./plan.js").then((m) => (m.previewCommand("cluster.drill_start", {scenarios: ["`+scenario+`"]}, {title: "Drill"}), true))`)
		s.awaitText("Nothing (is|was) changed")
		s.awaitScript(isValid, want)
		s.press("button", "^Cancel$")
	}
}
