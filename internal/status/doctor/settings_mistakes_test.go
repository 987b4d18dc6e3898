package doctor

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

func cloneOf(id, child string, meta ...string) string {
	return `<clone id="` + id + `">` + pairs("meta_attributes", id, meta...) + child + `</clone>`
}

// withOps returns a primitive with one operation for each list of XML attributes.
func withOps(id, agentType string, ops ...string) string {
	text := ""
	for i, op := range ops {
		text += fmt.Sprintf(`<op id="%s-%d" %s/>`, id, i, op)
	}
	return `<primitive id="` + id + `" class="ocf" provider="heartbeat" type="` + agentType + `"><operations>` + text + `</operations></primitive>`
}

func ruleOn(resource, operator string, expressions ...string) string {
	text := ""
	for i, x := range expressions {
		text += fmt.Sprintf(`<expression id="e%d" %s/>`, i, x)
	}
	return `<rsc_location id="l" rsc="` + resource + `"><rule id="rule" score="-INFINITY" boolean-op="` + operator + `">` + text + `</rule></rsc_location>`
}

// checkReports checks that one finding contains want in its severity, code, summary and evidence. If want is empty, it
// checks that there is no finding.
func checkReports(t *testing.T, findings []finding.Finding, want string) {
	t.Helper()
	summarize(t, findings)
	got := ""
	for _, f := range findings {
		got += fmt.Sprintf("%s %s: %s: %s\n", f.Severity, f.Code, f.Summary, strings.Join(f.Evidence, "; "))
	}
	if !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("findings = %q, want %q", got, want)
	}
}

func TestCheckSettings_CommonMistakes(t *testing.T) {
	const monitor, promoted = `name="monitor" interval="10s"`, `name="monitor" interval="11s" role="Promoted"`
	vip, web := withParams("vip", "IPaddr2", "ip=192.0.2.9"), withParams("web", "nginx")
	fs := withParams("fs", "Filesystem", "device=/dev/drbd0", "directory=/srv", "fstype=xfs")
	replicas := func(agent string, meta ...string) string {
		return cloneOf("k", withOps("db", agent, monitor, promoted), append(meta, "promotable=true")...)
	}
	drbd, ping := replicas("drbd", "notify=true"), cloneOf("p", withParams("ping", "ping"))
	onPromoted := `<rsc_colocation id="on" rsc="fs" with-rsc="k" with-rsc-role="Promoted" score="INFINITY"/>`
	afterPromote := `<rsc_order id="after" first="k" first-action="promote" then="fs" then-action="start"/>`
	clones := func(meta ...string) string {
		return cloneOf("k1", withMeta("c1")) + cloneOf("k2", withMeta("c2"), meta...)
	}
	const undefined, low = `attribute="pingd" operation="not_defined"`, `attribute="pingd" operation="lt" value="1"`
	check := cloneOf("checks", `<primitive id="alive" class="ocf" provider="gpcs" type="check"/>`)
	fencer := func(agent string, params ...string) string {
		return fenceAgent(agent, agent, append(params, "pcmk_host_list=a b c")...)
	}
	for _, test := range []struct {
		name string
		setup
		want string
	}{
		{"DRBD stack", setup{resources: drbd + fs, constraints: onPromoted + afterPromote}, ""},
		{"after start", setup{resources: drbd + fs, constraints: onPromoted + order("k", "fs", "Mandatory")},
			"warning dependency-missing: fs can start before k is promoted"},
		{"only ordered", setup{resources: drbd + fs, constraints: afterPromote}, "warning colocation-role: fs"},
		{"loose address of a primary", setup{resources: replicas("Stateful") + vip}, "note colocation-role: vip"},
		{"address that is only ordered", setup{resources: vip + web, constraints: order("vip", "web", "Mandatory")}, "vip can run on a node without web"},
		{"address last", setup{resources: groupOf("g", web+vip)}, ""},
		{"named address last", setup{resources: groupOf("g", withParams("s", "Dummy", "listen=192.0.2.9:80")+vip)}, "s can start before vip"},
		{"other address", setup{resources: groupOf("g", withParams("s", "Dummy", "listen=192.0.2.90:80")+vip)}, ""},
		{"file system last", setup{resources: groupOf("g", web+fs)}, "note dependency-missing: web can start before fs"},
		{"finite colocation", setup{resources: vip + web, constraints: colocation("web", "vip", "100")}, "can outweigh"},
		{"optional ordering", setup{resources: fs + web, constraints: order("fs", "web", "Optional")}, "web keeps running"},
		{"address before the export", setup{resources: groupOf("g", vip+withParams("e", "exportfs"))}, "stale file handles"},
		{"unstable device name", setup{resources: withParams("fs", "Filesystem", "device=/dev/sdb1")}, "order of discovery"},
		{"one device twice", setup{resources: fs + withParams("fs2", "Filesystem", "device=/dev/drbd0", "fstype=xfs")}, "Two nodes can mount"},
		{"not promotable", setup{resources: cloneOf("k", withMeta("db")) + fs, constraints: onPromoted}, "k is not promotable"},
		{"GFS2 before DLM", setup{resources: cloneOf("k",
			groupOf("g", withParams("fs", "Filesystem", "fstype=gfs2")+withParams("dlm", "controld")))}, "provides its locks"},

		{"no interleave", setup{resources: clones(), constraints: order("k1", "k2", "Mandatory")}, "All instances of k2 restart"},
		{"interleave", setup{resources: clones("interleave=true"), constraints: order("k1", "k2", "Mandatory")}, ""},
		{"asymmetrical ordering", setup{resources: clones(), constraints: `<rsc_order id="o" first="k1" then="k2" symmetrical="false"/>`}, ""},
		{"address follows a role", setup{resources: replicas("SAPHana") + vip,
			constraints: `<rsc_colocation id="c" rsc="vip" with-rsc="k" with-rsc-role="Promoted" score="2000"/>`}, ""},
		{"clone follows a primitive", setup{resources: clones(), constraints: colocation("k1", "x", "INFINITY")}, "Only one instance of k1"},
		{"no notify", setup{resources: replicas("drbd")}, "needs notifications"},
		{"cloned address", setup{resources: cloneOf("k", vip)}, "added to several nodes"},
		{"clone option on the child", setup{resources: cloneOf("k", withMeta("r", "clone-max=2"))}, "no effect on its clone"},
		{"unpromoted role is not monitored", setup{resources: cloneOf("k", withOps("db", "Stateful", promoted), "promotable=true")}, "in the role Unpromoted"},

		{"connectivity", setup{resources: ping, constraints: ruleOn("x", "or", undefined, low)}, ""},
		{"and for or", setup{resources: ping, constraints: ruleOn("x", "and", undefined, low)}, "it never matches"},
		{"no rule", setup{resources: ping}, "which no rule tests"},
		{"string comparison", setup{resources: ping, constraints: ruleOn("x", "or", low+` type="string"`)}, "as a string"},
		{"misspelled attribute", setup{resources: ping, constraints: ruleOn("x", "or", `attribute="ping" operation="defined"`)}, "but pingd exists"},
		{"unknown node", setup{constraints: ruleOn("x", "or", `attribute="#uname" operation="ne" value="d"`)}, "has no node d"},

		{"followed check", setup{resources: check + withMeta("r", "follow-check=alive")}, ""},
		{"misspelled check", setup{resources: check + withMeta("r", "follow-check=alvie")},
			`follow-check of r has no effect: "alvie" is not a resource with the agent ocf:gpcs:check`},
		{"clone of the check", setup{resources: check + withMeta("r", "follow-check=checks")},
			`"checks" is not a resource`},
		{"cloned follower", setup{resources: check + cloneOf("k", withMeta("r", "follow-check=alive"))},
			"follow no checks"},

		{"utilization", setup{resources: primitive("r", "Dummy", pairs("utilization", "r", "cpu=1"))}, "ignores the utilization"},
		{"health", setup{nodeA: pairs("instance_attributes", "a", "#health-disk=red")}, "ignores the health"},
		{"watchdog without SBD", setup{property: "stonith-watchdog-timeout=10s"}, "SBD is not running"},
		{"failback", setup{resources: withMeta("r", "resource-stickiness=100"), constraints: location("l", "r", "a", "INFINITY")}, "note failback: r"},
		{"sticky", setup{resources: withMeta("r", "resource-stickiness=100"), constraints: location("l", "r", "a", "50")}, ""},

		{"ignored stop", setup{resources: withOps("r", "Dummy", `name="stop" interval="0" on-fail="ignore"`)}, "warning recovery-unsafe"},
		{"fence without fencing", setup{property: "stonith-enabled=false", resources: withOps("r", "Dummy", monitor+` on-fail="fence"`)}, "fencing is disabled"},
		{"same interval", setup{resources: withOps("r", "Dummy", monitor, monitor+` role="Stopped"`)}, "same name and interval"},
		{"milliseconds", setup{resources: withOps("r", "Dummy", monitor+` timeout="20000"`)}, "meant in milliseconds"},
		{"failures expire early", setup{resources: withMeta("r", "migration-threshold=3", "failure-timeout=5s")}, "may never reach"},
		{"endless starts", setup{property: "start-failure-is-fatal=false"}, "retried on the same node forever"},
		{"timeout as a meta attribute", setup{resources: withMeta("r", "timeout=60s")}, "an option of operations"},

		{"delay of a day", setup{devices: fencer("fence_ipmilan", "delay=1d")}, "with delay=1d, the agent waits for 86400 s"},
		{"delay within the timeout", setup{devices: fencer("fence_ipmilan", "delay=90", "pcmk_reboot_timeout=120")}, ""},
		{"power cycle", setup{devices: fencer("fence_x", "method=cycle")}, "method=cycle"},
		{"no unfencing", setup{devices: fencer("fence_scsi")}, "provides=unfencing"},
		{"only kdump", setup{devices: fencer("fence_kdump")}, "cannot power off"},
		{"two outlets", setup{devices: fencer("fence_apc") + fencer("fence_wti")}, "redundant power supplies"},
		{"level of an unknown node", setup{levels: `<fencing-level id="l" index="1" target="d" devices="fence"/>`}, "warning node-unknown"},
	} {
		t.Run(test.name, func(t *testing.T) {
			in := test.cluster(t)
			in.State = &api.State{}
			checkReports(t, checkSettings(in, unpack(t, in)), test.want)
		})
	}
}

func TestCheckSettings_TwoNodes(t *testing.T) {
	for _, test := range []struct{ name, delay, waitForAll, qnetd, want string }{
		{"one delay", "a:5s", "1", "", ""},
		{"no delay", "0", "1", "", "note fence-race"},
		{"equal delays", "5s", "1", "", "same delay"},
		{"no wait_for_all", "a:5s", "0", "", "wait_for_all is 0"},
		{"quorum device", "0", "0", "third", ""},
		{"quorum device on a node", "0", "0", "b", "warning quorum-device-dependent"},
	} {
		t.Run(test.name, func(t *testing.T) {
			in := setup{devices: fenceAgent("f", "fence_x", "pcmk_host_list=a b", "pcmk_delay_base="+test.delay)}.cluster(t)
			in.Corosync = conf.Setup{Name: "test", Nodes: []conf.NewNode{{Name: "a", Addrs: []string{"a"}}, {Name: "b", Addrs: []string{"b"}}}}.Create()
			if in.Corosync.SetQuorumOptions(map[string]string{"wait_for_all": test.waitForAll}); test.qnetd != "" {
				in.Corosync.AddDevice(conf.DeviceChange{Model: "net", ModelOpts: map[string]string{"host": test.qnetd}})
			}
			c := unpack(t, in)
			l := layoutOf(c, readDependencies(c))
			checkReports(t, append(checkFencingSettings(in, l), checkQuorumSettings(in, l)...), test.want)
		})
	}
}

func TestCheckFencingHistory_ReportsOnlyTheLatestAttempt(t *testing.T) {
	in, history := setup{}.cluster(t), cib.NewElement(fence.HistoryTag)
	for i, event := range [][2]string{{"a", fence.Failed}, {"a", fence.Success}, {"b", fence.Success}, {"b", fence.Failed}} {
		history.AddChild(cib.NewElement("fence_event", "target", event[0], "state", event[1], "action", "reboot", "completed", fmt.Sprint(i)))
	}
	in.CIB.Find("status").AddChild(history)
	if got, want := summarize(t, checkFencingHistory(in)), "warning fencing-failed b"; got != want {
		t.Errorf("findings = %q, want %q", got, want)
	}
}

func TestUnlistedNodes(t *testing.T) {
	dynamic := fenceAgent("f", "fence_x")
	for _, test := range []struct {
		name string
		setup
		want string
	}{
		{"only device", setup{devices: dynamic}, "[{c f A, b, vm3}]"},
		{"second device", setup{devices: dynamic + device("g", "c")}, "[]"},
		{"same level", setup{devices: dynamic + device("g", "c"), levels: `<fencing-level id="l" index="1" target="c" devices="f,g"/>`}, "[{c f A, b, vm3}]"},
		{"mapped", setup{devices: fenceAgent("f", "fence_x", "pcmk_host_map=c:vm3", "pcmk_host_check=dynamic-list")}, "[]"},
	} {
		if got := fmt.Sprint(UnlistedNodes(test.cluster(t).CIB, map[string][]string{"f": {"A", "b", "vm3"}}, 0)); got != test.want {
			t.Errorf("%s: UnlistedNodes = %s, want %s", test.name, got, test.want)
		}
	}
}

func TestCompareWithMetadata(t *testing.T) {
	agents := map[metadata.Name]metadata.Agent{
		{Standard: "ocf", Provider: "heartbeat", Type: "App"}:  {Parameters: []metadata.Parameter{{Name: "config", Required: true}}},
		{Standard: "ocf", Provider: "heartbeat", Type: "Slow"}: {Actions: []metadata.Action{{Name: "stop", Timeout: "120"}}},
	}
	for resources, want := range map[string]string{
		withParams("r", "App", "config=x", "trace_ra=1"):                    "",
		withParams("r", "App"):                                              "required parameter config",
		withParams("r", "App", "confg=x"):                                   "warning agent-mismatch",
		cloneOf("k", withParams("r", "App", "config=x"), "promotable=true"): "no promote action",
		withOps("r", "Slow"):                                                "the stop timeout is 20s, and the agent advises 120s",
		withOps("r", "Slow", `name="stop" interval="0" timeout="2min"`):     "",
	} {
		mismatches := CompareWithMetadata(unpack(t, setup{resources: resources}.cluster(t)), agents)
		checkReports(t, CheckReadiness([]Node{{Readiness: api.Readiness{Mismatches: mismatches}}}), want)
	}
}

func TestCheckVirtualIPs_AddressOnRemoteNode(t *testing.T) {
	for activeOn, want := range map[string]string{"remote": "", "a": "Another host already uses"} {
		n := healthyNode("a", "b")
		n.Probe.VirtualIPs = []api.VirtualIPFact{{Resource: "ip", Address: "192.0.2.9", Responders: []string{"other"}, ActiveOn: []string{activeOn}}}
		checkReports(t, checkVirtualIPs([]Node{n}), want)
	}
}

func TestResourceTest_MissingAddress(t *testing.T) {
	test := ResourceTest{VirtualIPs: map[string]string{"192.0.2.1": "short", "192.0.2.10": "vip"}}
	if got := test.MissingAddress("bind() to 192.0.2.10:80 failed (99: Cannot assign requested address)"); got != "vip" {
		t.Errorf("MissingAddress = %q, want vip", got)
	}
}
