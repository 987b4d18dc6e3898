package web

import (
	"testing"

	"gpcs/test/testutil/tier"
)

func TestDiagnostics_LogOfAnotherNodeAndReport(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	sh(t, "node2", `echo "time=$(date -u +%FT%T.000Z) level=INFO msg=<b>marker</b> password=hunter2hunter2" >>/var/log/gpcsd.log`)
	s.navigate("#/node/node2")
	s.press("button", "^Show the log$")
	s.awaitText("<b>marker</b>")
	s.awaitNoText("hunter2")
	s.checkAudit("node log")

	s.navigate("#/doctor")
	s.find("button", "^Download the report$")
	evaluate[bool](s, `window.saved = ""; HTMLAnchorElement.prototype.click = function () {};
		URL.createObjectURL = (blob) => (new Response(blob.stream().pipeThrough(new DecompressionStream("gzip"))).text().then((tar) =>
			(window.saved = ["/summary.html", "/node1/cib.xml", "/node2/history.jsonl", "hunter2"].map((part) => tar.includes(part)).join())), "#"); true`)
	s.press("button", "^Download the report$")
	s.awaitScript("window.saved", "true,true,true,false")
	s.awaitText(`Unpack report-\S+\.tar\.gz`)
}
