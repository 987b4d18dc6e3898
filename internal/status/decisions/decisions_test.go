package decisions_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

var update = flag.Bool("update", false, "rewrite golden files")

var withTrials = decisions.Context{Apply: fix.ApplyStep}

var now = time.Unix(1700000000, 0).UTC()

const (
	primitives = `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/><primitive id="web" class="ocf" provider="heartbeat" type="apache"/>`
	together   = `<rsc_colocation id="web-with-ip" rsc="web" with-rsc="ip" score="INFINITY"/><rsc_order id="ip-then-web" first="ip" then="web"/>`
	disabledIP = `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><meta_attributes id="ip-m"><nvpair ` +
		`id="ip-t" name="target-role" value="Stopped"/></meta_attributes></primitive>` +
		`<primitive id="web" class="ocf" provider="heartbeat" type="apache"/>`
	clone = `<clone id="web-clone"><primitive id="web" class="ocf" provider="heartbeat" type="apache"/></clone>`
	group = `<group id="g"><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/><primitive id="web" ` +
		`class="ocf" provider="heartbeat" type="apache"/></group>`
	ban = `<rsc_location id="cli-ban-ip-on-n2" rsc="ip" node="n2" score="-INFINITY"/>`

	failedOnN1 = `<transient_attributes id="1"><instance_attributes id="s1"><nvpair id="f1" name="fail-count-ip#start_0" value="INFINITY"/>` +
		`<nvpair id="f2" name="last-failure-ip#start_0" value="1699999000"/></instance_attributes></transient_attributes>` +
		`<lrm id="1"><lrm_resources><lrm_resource id="ip" class="ocf" provider="heartbeat" type="IPaddr2">` +
		`<lrm_rsc_op id="ip_last_0" operation_key="ip_stop_0" operation="stop" transition-key="3:1:0:a" ` +
		`transition-magic="0:0;3:1:0:a" call-id="9" rc-code="0" op-status="0" interval="0"/>` +
		`<lrm_rsc_op id="ip_last_failure_0" operation_key="ip_start_0" operation="start" transition-key="2:1:0:a" ` +
		`transition-magic="0:5;2:1:0:a" call-id="8" rc-code="5" op-status="0" interval="0" last-rc-change="1699999000" ` +
		`exit-reason="ip is not installed"/>` +
		`</lrm_resource></lrm_resources></lrm>`
)

const (
	promotable = `<clone id="web-clone"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/></meta_attributes>` +
		`<primitive id="web" class="ocf" provider="heartbeat" type="redis"/></clone>`
	ranOnN1 = `<lrm id="1"><lrm_resources><lrm_resource id="ip" class="ocf" provider="heartbeat" type="IPaddr2">` +
		`<lrm_rsc_op id="ip_last_0" operation_key="ip_start_0" operation="start" transition-key="3:1:0:a" ` +
		`transition-magic="0:0;3:1:0:a" call-id="9" rc-code="0" op-status="0" interval="0"/>` +
		`</lrm_resource></lrm_resources></lrm>`
	stopFailed = `<lrm id="1"><lrm_resources><lrm_resource id="ip" class="ocf" provider="heartbeat" type="IPaddr2">` +
		`<lrm_rsc_op id="ip_last_failure_0" operation_key="ip_stop_0" operation="stop" transition-key="3:1:0:a" ` +
		`transition-magic="0:1;3:1:0:a" call-id="9" rc-code="1" op-status="0" interval="0" last-rc-change="1699999000"/>` +
		`</lrm_resource></lrm_resources></lrm>`
)

const (
	onRemote = `<primitive id="far" class="ocf" provider="pacemaker" type="remote"><instance_attributes id="far-i"><nvpair ` +
		`id="far-r" name="reconnect_interval" value="300s"/>` +
		`</instance_attributes></primitive><primitive id="web" class="ocf" provider="heartbeat" type="apache"/>`
	onGuest = `<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain"><meta_attributes id="vm-m"><nvpair ` +
		`id="vm-n" name="remote-node" value="far"/>` +
		`<nvpair id="vm-t" name="target-role" value="Stopped"/></meta_attributes></primitive><primitive id="web" class="ocf" provider="heartbeat" type="apache"/>`
	onlyFar = `<rsc_location id="far-only" rsc="web"><rule id="far-rule" score="-INFINITY"><expression id="far-x" ` +
		`attribute="#uname" operation="ne" value="far"/></rule></rsc_location>`
	bundle = `<bundle id="sql"><podman image="sql:1" replicas="2"/><network ip-range-start="10.0.0.50"/><primitive ` +
		`id="pg" class="ocf" provider="heartbeat" type="pgsql"/></bundle>`
)

// failedHere returns the status of a resource that failed on n1 two minutes ago and was then stopped.
func failedHere(id, provider, agent, op, interval, count, reason string) string {
	key := op + "_" + interval
	return `<transient_attributes id="1"><instance_attributes id="s1"><nvpair id="f1" name="fail-count-` + id + `#` + key + `" value="` + count + `"/>` +
		`<nvpair id="f2" name="last-failure-` + id + `#` + key + `" value="1699999880"/></instance_attributes></transient_attributes>` +
		`<lrm id="1"><lrm_resources><lrm_resource id="` + id + `" class="ocf" provider="` + provider + `" type="` + agent + `">` +
		`<lrm_rsc_op id="` + id + `_last_0" operation_key="` + id +
		`_stop_0" operation="stop" transition-key="3:1:0:a" transition-magic="0:0;3:1:0:a" call-id="9" rc-code="0" ` +
		`op-status="0" interval="0"/>` +
		`<lrm_rsc_op id="` + id + `_last_failure_0" operation_key="` + id + `_` + key + `" operation="` + op +
		`" transition-key="2:1:0:a" transition-magic="4:1;2:1:0:a" call-id="8" rc-code="1" ` +
		`op-status="4" interval="` + interval + `" last-rc-change="1699999880" exit-reason="` + reason + `"/></lrm_resource></lrm_resources></lrm>`
}

// probed returns an operation history with the result of a probe of ip on n1.
func probed(rc, status, reason string) string {
	return `<lrm id="1"><lrm_resources><lrm_resource id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><lrm_rsc_op ` +
		`id="ip_last_0" operation_key="ip_monitor_0" ` +
		`operation="monitor" transition-key="3:1:7:a" transition-magic="` + status + `:` + rc + `;3:1:7:a" call-id="9" rc-code="` + rc + `" op-status="` + status +
		`" interval="0" exit-reason="` + reason + `"/></lrm_resource></lrm_resources></lrm>`
}

func TestWhyStillActive(t *testing.T) {
	for _, c := range []struct{ name, onN1, options, want string }{
		{"no active resources", "", "", ""},
		{"stop in progress", ranOnN1, "", "ip is active on n1: its stop operation has not finished yet"},
		{"fencing", ranOnN1 + `<transient_attributes id="1"><instance_attributes id="s1"><nvpair id="t" name="terminate" value="true"/>` +
			`</instance_attributes></transient_attributes>`, `<nvpair id="o2" name="fencing-enabled" value="true"/>`,
			"ip is active on n1: the node is unclean and must be fenced first (pcs why n1)"},
		{"stop failed", stopFailed, "", "ip is active on n1: its stop failed at 2023-11-14 21:56:40: error; the cluster is waiting for it to be " +
			"stopped manually (stop it, then run: pcs resource cleanup ip)"},
		{"maintenance", ranOnN1, `<nvpair id="o2" name="maintenance-mode" value="true"/>`,
			"ip is active on n1: the cluster is in maintenance mode and does not manage resources (pcs property set maintenance-mode=false)"},
	} {
		list, err := decisions.WhyStillActive(cluster(t, primitives, "", c.options, c.onN1, ""), []string{"n1"}, fix.ApplyStep, now)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, r := range list {
			got += r.Sentence()
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// cluster returns a two-node CIB. onN1 is the status of node n1, and standby optionally names a node in standby.
func cluster(t *testing.T, resources, constraints, options, onN1, standby string) *cib.Document {
	t.Helper()
	node := func(id string) string {
		attrs := ""
		if standby == "n"+id {
			attrs = `<instance_attributes id="a` + id + `"><nvpair id="sb` + id + `" name="standby" value="on"/></instance_attributes>`
		}
		return `<node id="` + id + `" uname="n` + id + `">` + attrs + `</node>`
	}
	state := func(id, inner string) string {
		return `<node_state id="` + id + `" uname="n` + id + `" in_ccm="true" crmd="online" join="member" expected="member">` + inner + `</node_state>`
	}
	doc, err := cib.Parse([]byte(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">` +
		`<nvpair id="o1" name="stonith-enabled" value="false"/>` + options + `</cluster_property_set></crm_config><nodes>` + node("1") +
		node("2") + `</nodes><resources>` +
		resources + `</resources><constraints>` + constraints + `</constraints></configuration><status>` + state("1", onN1) + state("2", "") + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// settled simulates the cluster until it is stable, so that every resource that can run is running. It modifies and
// returns doc.
func settled(t *testing.T, doc *cib.Document) *cib.Document {
	t.Helper()
	if f, err := decisions.Settle(doc, now.Unix()); err != nil || !f.Stable {
		t.Fatalf("Settle did not reach a stable state: %v", err)
	}
	return doc
}

func golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name+".txt")
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s:\n%s\nwant:\n%s", name, got, want)
	}
}

func TestChange(t *testing.T) {
	status := func(doc *cib.Document, from *cib.Document) *cib.Document {
		root := doc.Root()
		root.RemoveChild(root.SelectElement("status"))
		root.AddChild(from.Root().SelectElement("status").Copy())
		return doc
	}
	for _, c := range []struct{ name, resources, constraints, options, standby, after, afterConstraints string }{
		{name: "standby", resources: primitives, constraints: together, standby: "n1"},
		{name: "disable", resources: primitives, constraints: together, after: disabledIP},
		{name: "group-standby", resources: group, standby: "n1"},
		{name: "clone-standby", resources: clone, standby: "n2"},
		{name: "ban", resources: primitives, constraints: together, afterConstraints: together + strings.ReplaceAll(ban, "n2", "n1")},
		{name: "stop-all", resources: primitives, options: `<nvpair id="o2" name="stop-all-resources" value="true"/>`},
		{name: "maintenance", resources: primitives, options: `<nvpair id="o2" name="maintenance-mode" value="true"/>`},
	} {
		t.Run(c.name, func(t *testing.T) {
			before := settled(t, cluster(t, c.resources, c.constraints, "", "", ""))
			after, constraints := c.resources, c.constraints
			if c.after != "" {
				after = c.after
			}
			if c.afterConstraints != "" {
				constraints = c.afterConstraints
			}
			changed := status(cluster(t, after, constraints, c.options, "", c.standby), before)
			was, is := string(before.Bytes()), string(changed.Bytes())
			o, err := decisions.Change(before, changed, now)
			if err != nil {
				t.Fatal(err)
			}
			if string(before.Bytes()) != was || string(changed.Bytes()) != is {
				t.Error("Change modified one of its input CIBs")
			}
			stopped, err := (decisions.Forecaster{Now: now}).LeftStopped(before, settled(t, changed))
			if err != nil {
				t.Fatal(err)
			}
			if len(o.AlreadyPlanned) > 0 || o.Endless {
				t.Errorf("already planned = %v, endless = %v, want none and false", o.AlreadyPlanned, o.Endless)
			}
			golden(t, "change-"+c.name, strings.Join(o.Changes, "\n")+"\n\n"+strings.Join(o.Steps, "\n")+"\n\n"+strings.Join(stopped, "\n")+"\n")
		})
	}
}

// Actions that an ordering cycle blocked count as effects of the change that breaks the cycle.
func TestChange_BreaksOrderingCycle(t *testing.T) {
	const cycle = `<rsc_order id="a" first="ip" then="web"/><rsc_order id="b" first="web" then="ip"/>`
	o, err := decisions.Change(cluster(t, primitives, cycle, "", "", ""), cluster(t, primitives, "", "", "", ""), now)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(o.Changes, " "); got != "ip would start on n1. web would start on n2." || len(o.AlreadyPlanned) > 0 {
		t.Errorf("changes = %q, already planned = %q, want both starts as changes and nothing already planned", got, o.AlreadyPlanned)
	}
}

func TestWhy(t *testing.T) {
	for _, c := range []struct {
		name, ask, resources, constraints, options, onN1, standby string
		settle                                                    bool
	}{
		{name: "running", ask: "web", resources: primitives, constraints: together, settle: true},
		{name: "failed-and-banned", ask: "web", resources: primitives, constraints: together + ban, onN1: failedOnN1},
		{name: "disabled", ask: "web", resources: disabledIP, constraints: together},
		{name: "disabled-by-reference", ask: "web",
			resources: strings.Replace(disabledIP, `type="apache"/>`, `type="apache"><meta_attributes id-ref="ip-m"/></primitive>`, 1)},
		{name: "opt-in", ask: "ip", resources: primitives, options: `<nvpair id="o2" name="symmetric-cluster" value="false"/>`},
		{name: "group", ask: "g", resources: group, constraints: ban, onN1: failedOnN1},
		{name: "clone", ask: "web-clone", resources: clone, standby: "n2", settle: true},
		{name: "maintenance", ask: "ip", resources: primitives, options: `<nvpair id="o2" name="maintenance-mode" value="true"/>`},
		{name: "ticket", ask: "web", resources: group, constraints: `<rsc_ticket id="needs-a" rsc="g" ticket="site-a" loss-policy="stop"/>`},
		{name: "ticket-frozen", ask: "ip", resources: primitives, onN1: ranOnN1,
			constraints: `<rsc_ticket id="needs-a" rsc="ip" ticket="site-a" loss-policy="freeze"/>`},
		{name: "ticket-promoted", ask: "web-clone", resources: promotable, settle: true,
			constraints: `<rsc_ticket id="needs-a" rsc="web-clone" rsc-role="Promoted" ticket="site-a" loss-policy="demote"/>`},
		{name: "no-agent", ask: "ip", resources: primitives, onN1: probed("5", "7", "there is no agent")},
		{name: "no-program", ask: "ip", resources: primitives, onN1: probed("5", "0", "ip(8) is missing")},
		{name: "not-configured", ask: "ip", resources: primitives, onN1: probed("2", "0", "ip is not an address")},
		{name: "remote-connection", ask: "far", resources: onRemote, settle: true},
		{name: "remote-lost", ask: "web", resources: onRemote, constraints: onlyFar,
			onN1: failedHere("far", "pacemaker", "remote", "start", "0", "1", "no connection to far port 3121: no answer")},
		{name: "remote-reconnects", ask: "web", resources: onRemote, constraints: onlyFar,
			onN1: failedHere("far", "pacemaker", "remote", "monitor", "60000", "1", "connection lost: the other side hung up")},
		{name: "remote-fencing", ask: "far", resources: onRemote + `<primitive id="bmc" class="stonith" type="fence_dummy"/>`,
			options: `<nvpair id="o3" name="fencing-enabled" value="true"/>`,
			onN1:    failedHere("far", "pacemaker", "remote", "monitor", "60000", "1", "connection lost: the other side hung up")},
		{name: "guest-disabled", ask: "web", resources: onGuest, constraints: onlyFar},
		{name: "bundle-no-image", ask: "pg", resources: bundle, standby: "n2",
			onN1: failedHere("sql-podman-0", "heartbeat", "podman", "start", "0", "INFINITY", "there is no image sql:1")},
		{name: "no-device", ask: "ip", resources: primitives, options: `<nvpair id="o3" name="fencing-enabled" value="true"/>`},
	} {
		t.Run(c.name, func(t *testing.T) {
			doc := cluster(t, c.resources, c.constraints, c.options, c.onN1, c.standby)
			if c.settle {
				settled(t, doc)
			}
			chain, err := decisions.Why(doc, withTrials, c.ask, now)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, "why-"+c.name, strings.Join(chain.Lines(), "\n")+"\n")
			checkRemedies(t, doc, chain)
		})
	}
	if _, err := decisions.Why(cluster(t, "", "", "", "", ""), decisions.Context{}, "x", now); err == nil {
		t.Error("Why succeeded for an unknown resource, want an error")
	}
}
