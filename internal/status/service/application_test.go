package service

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/timerrun"
	"gpcs/internal/status/decisions"
)

func TestAssess_ChecksAndTimers(t *testing.T) {
	check := primitive("probe", "gpcs:check")
	verdict := func(node, value string) decisions.Event {
		return decisions.NodeAttribute(node, "gpcs-check-probe", value)
	}
	failedRun := func(doc *cib.Document, now time.Time) {
		r, _ := timerrun.Record{Timer: "a.timer"}.Begin("n1", "x", now, now)
		timerrun.Guard(doc, doc.Copy(), new(r.End("x", "has failed with exit status 3", now)))
	}
	application := func(id, check string) string {
		return clone(id+"-clone", primitive(id, "pacemaker:Dummy", meta(id, "health-check", check))) + vip(id+"-ip", meta(id+"-ip", "follow-check", check))
	}
	const timer = `<primitive id="report" class="systemd" type="a.timer"/>`
	for name, test := range map[string]struct {
		scenario
		want string
	}{
		"check fails where the group is stopped": {scenario{after: events(verdict("n1", "1"), verdict("n2", "0")),
			resources: `<group id="site">` + meta("site", "follow-check", "probe") + vip("vip") + web() + `</group>` + clone("c", check)}, "site up"},
		"check fails where a clone runs": {scenario{after: events(verdict("n1", "1"), verdict("n2", "0")), constraints: colocate("vip", "w", ""),
			resources: vip("vip", meta("vip", "follow-check", "probe")) + clone("w", web()) + clone("c", check)}, "where the check probe fails"},
		"health check of a group fails": {scenario{after: events(verdict("n1", "0")),
			resources: `<group id="site">` + web(meta("web", "health-check", "probe")) + check + `</group>`}, "site down! the check probe fails on n1"},
		"applications share a web server": {scenario{after: events(verdict("n1", "0"), verdict("n2", "0")),
			resources: application("blog", "probe") + application("shop", "other") + clone("w", web()) + clone("c", check),
			constraints: colocate("blog-ip", "blog-clone", "") + colocate("shop-ip", "shop-clone", "") + colocate("blog-ip", "w", "") +
				colocate("shop-ip", "w", "")}, "\nshop up"},
		"timer":      {scenario{resources: timer}, "report up"},
		"failed run": {scenario{resources: timer, after: events(failedRun)}, "has failed with exit status 3; the cluster does not repeat it"},
	} {
		if got := summarize(t, Cluster{CIB: test.build(t)}); !strings.Contains(got, test.want) {
			t.Errorf("%s: verdict = %q, want %q", name, got, test.want)
		}
	}
}
