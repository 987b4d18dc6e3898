package web

import (
	"testing"

	"gpcs/test/testutil/tier"
)

func TestOverrides_DurationCountdownAndEndNow(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	s.skewBrowserClock()
	cleanUp(t, "pcs node unmaintenance node3; pcs resource clear backup")
	s.navigate("#/node/node3")
	s.press("button", "^Maintenance$")
	s.find("combobox", "^Duration$")
	evaluate[bool](s, `{ const field = document.querySelector("dialog select[name=for]");
		field.value = "2h"; field.dispatchEvent(new Event("change")) } true`)
	s.awaitText("--for[= ]2h")
	s.typeText("Reason", "new <b>disks</b>")
	s.apply()
	const maintenance = `Maintenance of node3 ends in (1 h 5\d|2 h 0) min\. Set by hacluster: new <b>disks</b>`
	s.awaitText(maintenance)
	s.checkAudit("override banner")
	awaitMatch(t, "pcs status --output-format=json", `"kind": "maintenance",\s+"target": "node3"`, true)

	const ban = `Ban of backup from node2 ends in (2\d min \d\d|30 min 00) s\. Set by root`
	sh(t, "node2", "pcs resource ban backup node2 --for 30min")
	s.navigate("#/")
	s.awaitText(ban + `(?s).*` + maintenance)
	s.navigate("#/resource/backup")
	s.awaitNoText(maintenance)
	s.press("button", "^End now$")
	s.apply()
	s.awaitNoText(ban)
	awaitMatch(t, "pcs constraint --full", "cli-ban-backup", false)

	s.navigate("#/node/node3")
	s.press("button", "^End now$")
	s.find("button", "^Apply$")
	if fields := s.findAll("combobox", "^Duration$"); len(fields) > 0 {
		t.Error("the command that ends an override offers a duration")
	}
	s.apply()
	s.awaitNoText(maintenance)
	awaitMatch(t, "pcs status", "node3: maintenance", false)
}
