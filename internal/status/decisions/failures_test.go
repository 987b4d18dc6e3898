package decisions_test

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// failedCluster returns a cluster with the nodes n1, n2 and n3, which is in standby. The start of web has failed on n1
// with the exit status rc. output is the content of the failure entry.
func failedCluster(t *testing.T, resources, rc, output string) *cib.Document {
	const up = ` in_ccm="true" crmd="online" join="member" expected="member"`
	doc, err := cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration>
		<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
		<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/>
		<node id="3" uname="n3"><instance_attributes id="a"><nvpair id="a1" name="standby" value="on"/></instance_attributes></node></nodes>
		<resources>` + resources + `</resources><constraints/></configuration><status><node_state id="1" uname="n1"` + up + `>
		<transient_attributes id="1"><instance_attributes id="s"><nvpair id="s1" name="fail-count-web#start_0" value="INFINITY"/></instance_attributes></transient_attributes>
		<lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="heartbeat" type="apache">
		<lrm_rsc_op id="web_last_0" operation_key="web_stop_0" operation="stop" transition-key="3:1:0:a" call-id="9" rc-code="0" op-status="0" interval="0"/>
		<lrm_rsc_op id="web_last_failure_0" operation_key="web_start_0" operation="start" transition-key="2:1:0:a" call-id="8" rc-code="` + rc +
		`" op-status="0" interval="0" last-rc-change="1699999000">` + output + `</lrm_rsc_op></lrm_resource></lrm_resources></lrm></node_state>
		<node_state id="2" uname="n2"` + up + `/><node_state id="3" uname="n3"` + up + `/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestWhy_FailuresAndNodes(t *testing.T) {
	const (
		output = `<gpcs_output id="x" for="8:1699999000" text="line 3: unknown directive&#10;password=hunter22 &#x9b;2J"/>`
		stops  = `<primitive id="web" class="ocf" provider="heartbeat" type="apache"><operations><op id="op" name="start" ` +
			`interval="0" on-fail="stop"/></operations></primitive>`
		fatal = "* on n1, its start failed at 2023-11-14 21:56:40: not configured; this result bans it from all nodes"
	)
	for _, c := range []struct{ name, resources, rc, output, id, want, unwanted string }{
		{"output", primitives, "1", output, "web", "    | line 3: unknown directive\n    | password=****** ", "\u009b"},
		{"output of a member", group, "1", output, "g", "| line 3", "no output"},
		{"output of another resource", primitives, "1", output, "ip", "ip is stopped", "line 3"},
		{"port in use", primitives, "1", strings.Replace(output, "unknown directive", "bind() failed (98: Address already in use)", 1), "web",
			"another process is using a port that web needs; to find that process, run on n1: ss -ltunp", "debug-start"},
		{"no output", primitives, "1", "", "web", "run on n1: pcs resource debug-start web", "|"},
		{"fatal", primitives, "6", "", "web", fatal, "score"},
		{"fatal in a group", group, "6", "", "web", fatal, "precedes it"},
		{"fatal in a clone", clone, "6", "", "web-clone", fatal, "score"},
		{"on-fail=stop", stops, "1", "", "web", "on-fail setting keeps it stopped on all nodes", "score"},
		{"node with a failure", primitives, "1", output, "n1", "* web: its start failed", "ip: its"},
		{"other node", primitives, "6", output, "N2", "* web: on n1, its start failed", "line 3"},
		{"standby node", primitives, "1", "", "n3",
			"n3 is online and runs no resources\n  * the node is in standby\n    to change that: pcs node unstandby n3", "web"},
	} {
		chain, err := decisions.Why(failedCluster(t, c.resources, c.rc, c.output), withTrials, c.id, now)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if got := strings.Join(chain.Lines(), "\n"); !strings.Contains(got, c.want) || strings.Contains(got, c.unwanted) {
			t.Errorf("%s: Why(%s) =\n%s\nwant %q, and not %q", c.name, c.id, got, c.want, c.unwanted)
		}
	}
}

func TestInspect_FatalFailureBansGroupMemberEverywhere(t *testing.T) {
	overview, err := decisions.Inspect(failedCluster(t, group, "6", ""), withTrials, now)
	if err != nil {
		t.Fatal(err)
	}
	if row := overview.Grid["web"]; row["n1"].State != decisions.Failed || row["n2"].State != decisions.CannotRun {
		t.Errorf("row of web = %v, want failed on n1 and not-allowed on n2", row)
	}
}

func TestInspect_FailedStartIsNotCountedAsMillion(t *testing.T) {
	doc := failedCluster(t, `<primitive id="web" class="ocf" provider="heartbeat" type="apache"><meta_attributes id="m">`+
		`<nvpair id="t" name="failure-timeout" value="720h"/></meta_attributes></primitive>`, "5", "")
	last := doc.Root().FindElement("//transient_attributes/instance_attributes").CreateElement("nvpair")
	for name, value := range map[string]string{"id": "last", "name": "last-failure-web#start_0", "value": "1699999000"} {
		last.CreateAttr(name, value)
	}
	overview, err := decisions.Inspect(doc, withTrials, now)
	if err != nil {
		t.Fatal(err)
	}
	const want = "missing software or invalid configuration; it cannot run there until 2023-12-14"
	if why := overview.Grid["web"]["n1"].Why; !strings.Contains(why, want) {
		t.Errorf("the cell of web on n1 has %q, want %q", why, want)
	}
}

func TestWhy_MonitorIsNotConfigured(t *testing.T) {
	const (
		basic = `<op id="basic" name="monitor" interval="10s"/>`
		deep  = `<op id="deep" name="monitor" interval="30s"><instance_attributes id="d">` +
			`<nvpair id="d1" name="OCF_CHECK_LEVEL" value="10"/></instance_attributes></op>`
		correct = "('pcs resource describe ocf:heartbeat:apache' explains them), then run: pcs resource cleanup web"
	)
	for _, c := range []struct{ operations, failedInterval, want string }{
		{basic + deep, "30000", "monitors: pcs resource op remove deep && pcs resource cleanup web"},
		{basic + deep, "10000", correct},
		{deep, "30000", correct},
	} {
		doc := failedCluster(t, `<primitive id="web" class="ocf" provider="heartbeat" type="apache"><operations>`+
			c.operations+`</operations></primitive>`, "6", "")
		failure := doc.Root().FindElement("//lrm_rsc_op[@id='web_last_failure_0']")
		failure.CreateAttr("operation", "monitor")
		failure.CreateAttr("operation_key", "web_monitor_"+c.failedInterval)
		failure.CreateAttr("interval", c.failedInterval)
		chain, err := decisions.Why(doc, withTrials, "web", now)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(chain.Lines(), "\n"); !strings.Contains(got, c.want) {
			t.Errorf("%s, interval %s: Why(web) =\n%s\nwant %q", c.operations, c.failedInterval, got, c.want)
		}
		checkRemedies(t, doc, chain)
	}
}
