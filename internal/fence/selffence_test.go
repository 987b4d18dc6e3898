package fence

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestWatchdogMS(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.16.1")
	doc = mustApply(t, doc, []cib.Op{{Kind: cib.Modify, XML: `<status><node_state id="1" uname="n1" watchdog="5000"/><node_state id="2" uname="n2"/></status>`}})
	for _, c := range []struct {
		node, option string
		want         int64
	}{{"n1", "10s", 10000}, {"n1", "5s", 0}, {"n1", "6s", 10000}, {"n1", "-1", 10000}, {"n1", "", 0}, {"n1", "0", 0}, {"n2", "10s", 0}, {"n3", "10s", 0}} {
		if got := WatchdogMS(doc, c.node, c.option); got != c.want {
			t.Errorf("%+v: WatchdogMS() = %d", c, got)
		}
	}
}

func TestPlan_WaitsForWatchdog(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.16.1")
	now := time.Unix(1000, 0)
	plan := func(action string, ms int64) []Effect {
		p := NewPlan(doc, Request{Target: "n2", Action: action, TimeoutMS: 60000, WatchdogMS: ms, Members: []Member{{1, "n1"}, {2, "n2"}}})
		effects := p.Begin(now)
		run, ok := effects[0].(Run)
		if !ok {
			return effects
		}
		if run.Device.Agent != WatchdogAgent || run.Node.Name != "n1" || run.TimeoutMS != ms || run.NeedsHostCheck {
			t.Errorf("order = %+v, want a watchdog wait of %d ms on n1", run, ms)
		}
		return p.HandleReply(now, run.Seq, Reply{OK: true})
	}
	effects := plan(Reboot, 10000)
	if len(effects) != 2 || effects[0].(Proven).Proof != WatchdogProof || !effects[1].(Ended).OK {
		t.Errorf("effects = %+v, want a watchdog proof and a successful end", effects)
	}
	if e := plan(Reboot, 0)[0].(Ended); e.OK || !strings.Contains(e.Failures[0], "no usable fence device") {
		t.Errorf("result = %+v, want a failure for lack of a device", e)
	}
	doc = mustApply(t, doc, []cib.Op{{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="s"><nvpair id="h" name="have-watchdog" value="true"/>` +
		`<nvpair id="w" name="stonith-watchdog-timeout" value="10s"/></cluster_property_set></crm_config>`}})
	if e := plan(Reboot, 0)[0].(Ended); e.OK || !strings.HasSuffix(e.Failures[0], "watchdog fencing applies only to cluster nodes that feed a watchdog") {
		t.Errorf("result for a node without a watchdog = %+v, want a refusal", e)
	}
	if e := plan(On, 10000)[0].(Ended); e.OK {
		t.Error("unfencing by watchdog succeeded, want a failure")
	}
}

func TestByWatchdogs(t *testing.T) {
	for options, want := range map[string]bool{
		"": false, "have-watchdog=true": false, "stonith-watchdog-timeout=10s": false,
		"have-watchdog=true stonith-watchdog-timeout=10s": true, "have-watchdog=true fencing-watchdog-timeout=10": true,
		"have-watchdog=true stonith-watchdog-timeout=-1": true, "have-watchdog=true stonith-watchdog-timeout=0": false,
		"have-watchdog=false stonith-watchdog-timeout=10s": false,
	} {
		pairs := ""
		for _, o := range strings.Fields(options) {
			name, v, _ := strings.Cut(o, "=")
			pairs += `<nvpair id="` + name + `" name="` + name + `" value="` + v + `"/>`
		}
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="s">` + pairs +
			`</cluster_property_set></crm_config></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := ByWatchdogs(doc, 1000); got != want {
			t.Errorf("ByWatchdogs(%q) = %t, want %t", options, got, want)
		}
	}
}
