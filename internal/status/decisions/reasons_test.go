package decisions_test

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/admin/fix"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// situation describes a test cluster with the nodes n1, n2 and n3. nodes and states hold the contents of each node's
// node and node_state elements.
type situation struct {
	resources, constraints, options, defaults, tickets string
	nodes, states                                      [3]string
	noQuorum                                           bool
	votes                                              decisions.Votes
	lost                                               int // number of a node that is lost and not yet fenced, or 0
}

func (s situation) document(t *testing.T) *cib.Document {
	t.Helper()
	var nodes, states strings.Builder
	for i := range 3 {
		id := i + 1
		fmt.Fprintf(&nodes, `<node id="%d" uname="n%d">%s</node>`, id, id, s.nodes[i])
		alive := `in_ccm="true" crmd="online" join="member" expected="member"`
		if id == s.lost {
			alive = `in_ccm="false" crmd="offline" join="down" expected="member"`
		}
		fmt.Fprintf(&states, `<node_state id="%d" uname="n%d" %s>%s</node_state>`, id, id, alive, s.states[i])
	}
	quorum := "1"
	if s.noQuorum {
		quorum = "0"
	}
	options := s.options
	if !strings.Contains(options, "stonith-enabled") {
		options = option("stonith-enabled", "false") + options
	}
	doc, err := cib.Parse([]byte(`<cib have-quorum="` + quorum + `" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">` + options +
		`</cluster_property_set></crm_config><nodes>` + nodes.String() + `</nodes><resources>` + s.resources + `</resources><constraints>` + s.constraints +
		`</constraints><rsc_defaults>` + s.defaults + `</rsc_defaults></configuration><status>` + s.tickets + states.String() + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func option(name, value string) string {
	return `<nvpair id="o-` + name + `" name="` + name + `" value="` + value + `"/>`
}

// set returns an attribute set with the tag kind. pairs alternates names and values.
func set(kind, id string, pairs ...string) string {
	text := `<` + kind + ` id="` + id + `">`
	for i := 0; i < len(pairs); i += 2 {
		text += `<nvpair id="` + id + `-` + pairs[i] + `" name="` + pairs[i] + `" value="` + pairs[i+1] + `"/>`
	}
	return text + `</` + kind + `>`
}

func meta(id string, pairs ...string) string { return set("meta_attributes", id+"-meta", pairs...) }

// transient returns the transient attributes of a node. pairs alternates names and values.
func transient(node string, pairs ...string) string {
	return `<transient_attributes id="` + node + `">` + set("instance_attributes", "status-"+node, pairs...) + `</transient_attributes>`
}

func dummy(id string, inner ...string) string {
	return `<primitive id="` + id + `" class="ocf" provider="pacemaker" type="Dummy">` + strings.Join(inner, "") + `</primitive>`
}

// opHistory returns a node's operation history. Each entry has the form "ID OPERATION RC" and gives the last operation
// of a resource.
func opHistory(node string, what ...string) string {
	text := `<lrm id="` + node + `"><lrm_resources>`
	for i, w := range what {
		f := strings.Fields(w)
		text += fmt.Sprintf(`<lrm_resource id="%s" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="%s_last_0" operation_key="%s_%s_0" operation="%s" `+
			`transition-key="%d:1:0:a" transition-magic="0:%s;%d:1:0:a" call-id="%d" rc-code="%s" op-status="0" interval="0" `+
			`op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" last-rc-change="1699999000"/></lrm_resource>`,
			f[0], f[0], f[0], f[1], f[1], i, f[2], i, i+5, f[2])
	}
	return text + `</lrm_resources></lrm>`
}

func prefers(rsc, node, score string) string {
	return `<rsc_location id="loc-` + rsc + `-` + node + `" rsc="` + rsc + `" node="` + node + `" score="` + score + `"/>`
}

func ruleConstraint(id, rsc, score, rule string) string {
	return `<rsc_location id="` + id + `" rsc="` + rsc + `"><rule id="` + id + `-rule" score="` + score + `">` + rule + `</rule></rsc_location>`
}

func TestWhy_Causes(t *testing.T) {
	all := func(s string) [3]string { return [3]string{s, s, s} }
	util := func(id string, pairs ...string) string { return set("utilization", id+"-u", pairs...) }
	caps := [3]string{util("n1", "cpu", "2", "memory", "4096"), util("n2", "cpu", "4", "memory", "1024"), util("n3", "cpu", "1")}
	for _, c := range []struct {
		name, ask string
		situation
		settle bool
	}{
		{name: "utilization", ask: "db", situation: situation{resources: dummy("db", util("db", "cpu", "3", "memory", "2048")), nodes: caps,
			options: option("placement-strategy", "utilization")}},
		{name: "utilization-taken", ask: "db", settle: true,
			situation: situation{nodes: all(util("x", "cpu", "2")), options: option("placement-strategy", "balanced"),
				resources: dummy("db", util("db", "cpu", "2")) + dummy("a", meta("a", "priority", "5"), util("a", "cpu", "1")) +
					dummy("b", meta("b", "priority", "5"), util("b", "cpu", "1")) + dummy("c", meta("c", "priority", "5"), util("c", "cpu", "1"))}},
		{name: "stickiness", ask: "db", settle: true, situation: situation{resources: dummy("db", meta("db", "resource-stickiness", "200")),
			constraints: prefers("db", "n2", "100"), states: [3]string{opHistory("1", "db start 0")}}},
		{name: "equal", ask: "db", settle: true, situation: situation{resources: dummy("db")}},
		{name: "prefers", ask: "db", settle: true,
			situation: situation{resources: dummy("db"), constraints: prefers("db", "n2", "100") + prefers("db", "n3", "-50")}},
		{name: "ban-until", ask: "db", situation: situation{resources: dummy("db"), constraints: prefers("db", "n2", "-INFINITY") + prefers("db", "n3", "-INFINITY") +
			ruleConstraint("cli-ban-db-on-n1", "db", "-INFINITY", `<expression id="be" attribute="#uname" operation="eq" value="n1" type="string"/>`+
				`<date_expression id="bd" operation="lt" end="2023-11-14 23:13:20Z"/>`)}},
		{name: "moved", ask: "db", settle: true,
			situation: situation{resources: dummy("db"),
				constraints: `<rsc_location id="cli-prefer-db" rsc="db" role="Started" node="n2" score="INFINITY"/>`}},
		{name: "rule-date", ask: "db", situation: situation{resources: dummy("db"),
			constraints: ruleConstraint("at-night", "db", "-INFINITY",
				`<date_expression id="d" operation="in_range" start="2023-11-14 20:00:00Z" end="2023-11-15 06:00:00Z"/>`)}},
		{name: "rule-hours", ask: "db", situation: situation{resources: dummy("db"),
			constraints: ruleConstraint("at-night", "db", "-INFINITY",
				`<date_expression id="d" operation="date_spec"><date_spec id="s" hours="20-23"/></date_expression>`)}},
		{name: "rule-attribute", ask: "db",
			situation: situation{resources: dummy("db"), states: [3]string{transient("1", "pingd", "0"), transient("2", "pingd", "1000")},
				constraints: ruleConstraint("connected", "db", "-INFINITY", `<expression id="x" attribute="pingd" operation="lt" value="1" type="number"/>`) +
					ruleConstraint("ssd", "db", "-INFINITY", `<expression id="y" attribute="disk" operation="ne" value="ssd"/>`)}},
		{name: "rule-health", ask: "db",
			situation: situation{resources: dummy("db"), states: [3]string{transient("1", "#health-disk", "red")},
				constraints: ruleConstraint("healthy", "db", "-INFINITY", `<expression id="x" attribute="#health-disk" operation="ne" value="green"/>`)}},
		{name: "order-starting", ask: "web", situation: situation{resources: dummy("db") + dummy("web"), states: all(opHistory("x", "db monitor 7", "web monitor 7")),
			constraints: `<rsc_order id="db-then-web" first="db" then="web"/>`}},
		{name: "order-banned", ask: "web", situation: situation{resources: dummy("db") + dummy("web"),
			constraints: `<rsc_order id="db-then-web" first="db" then="web"/>` + prefers("db", "n1", "-INFINITY") +
				prefers("db", "n2", "-INFINITY") + prefers("db", "n3", "-INFINITY")}},
		{name: "order-circle", ask: "web", situation: situation{resources: `<group id="g">` + dummy("db") + dummy("web") + `</group>`,
			constraints: `<rsc_order id="web-then-db" first="web" then="db"/>`}},
		{name: "order-circle-runs", ask: "web",
			situation: situation{resources: dummy("db") + dummy("web"), states: [3]string{opHistory("1", "db start 0", "web start 0")},
				constraints: `<rsc_order id="web-then-db" first="web" then="db"/><rsc_order id="db-then-web" first="db" then="web"/>`}},
		{name: "beside-promoted", ask: "web", settle: true,
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "promotable", "true") + dummy("db") + `</clone>` +
				dummy("web"),
				states:      [3]string{transient("1", "master-db", "5"), transient("2", "master-db", "10")},
				constraints: `<rsc_colocation id="with-promoted" rsc="web" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>`}},
		{name: "beside-clone-by-attribute", ask: "web", settle: true, situation: situation{
			resources: `<clone id="db-clone">` + meta("db-clone", "clone-max", "1") + dummy("db") + `</clone>` + dummy("web"),
			nodes:     [3]string{set("instance_attributes", "n1", "site", "a"), set("instance_attributes", "n2", "site", "a")},
			constraints: `<rsc_colocation id="same-site" rsc="web" with-rsc="db-clone" node-attribute="site" score="INFINITY"/>` +
				prefers("web", "n1", "-INFINITY") + prefers("db-clone", "n2", "-INFINITY") + prefers("db-clone", "n3", "-INFINITY")}},
		{name: "beside-banned", ask: "db", settle: true, situation: situation{resources: dummy("db") + dummy("web"),
			constraints: `<rsc_colocation id="beside" rsc="web" with-rsc="db" score="INFINITY"/>` + prefers("web", "n1", "-INFINITY")}},
		{name: "apart-from-dependent", ask: "db", settle: true, situation: situation{resources: dummy("db") + dummy("web"),
			constraints: `<rsc_colocation id="apart" rsc="web" with-rsc="db" score="-INFINITY"/>` + prefers("web", "n1", "INFINITY") +
				prefers("web", "n2", "-INFINITY") + prefers("web", "n3", "-INFINITY")}},
		{name: "node-stopping", ask: "db",
			situation: situation{resources: dummy("db"), options: option("shutdown-lock", "true"),
				states: [3]string{transient("1", "shutdown", "1699999990") + opHistory("1", "db start 0")}}},
		{name: "ticket-standby", ask: "db-clone",
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "promotable", "true") + dummy("db") + `</clone>`,
				tickets:     `<tickets><ticket_state id="a" granted="true" standby="true"/></tickets>`,
				constraints: `<rsc_ticket id="needs-a" rsc="db-clone" rsc-role="Promoted" ticket="a" loss-policy="stop"/>`}},
		{name: "stopping", ask: "db", situation: situation{resources: dummy("db", meta("db", "target-role", "Stopped")),
			states: [3]string{opHistory("1", "db start 0")}}},
		{name: "order-promoted", ask: "web", settle: true,
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "promotable", "true") + dummy("db") + `</clone>` +
				dummy("web"),
				constraints: `<rsc_order id="db-then-web" first="db-clone" first-action="promote" then="web" then-action="start"/>`}},
		{name: "threshold", ask: "db", situation: situation{resources: dummy("db", meta("db", "migration-threshold", "3", "failure-timeout", "600s")),
			constraints: prefers("db", "n2", "-INFINITY") + prefers("db", "n3", "-INFINITY"),
			states:      [3]string{failedHere("db", "pacemaker", "Dummy", "monitor", "10000", "3", "it does not answer")}}},
		{name: "blocked", ask: "db", situation: situation{resources: dummy("db",
			`<operations><op id="m" name="monitor" interval="10s" on-fail="block"/></operations>`),
			states: [3]string{strings.NewReplacer("db_stop_0", "db_start_0", `"stop"`, `"start"`, `call-id="8"`,
				`call-id="10"`).Replace(failedHere("db", "pacemaker", "Dummy", "monitor", "10000", "1", "it does not answer"))}}},
		{name: "health", ask: "db", situation: situation{resources: dummy("db"), options: option("node-health-strategy", "only-green"),
			states: [3]string{transient("1", "#health-disk", "red"), transient("2", "#health-disk", "yellow", "#health-cpu", "green"),
				transient("3", "#health-smart", "red")}}},
		{name: "pulled-by-dependent", ask: "db", settle: true, situation: situation{resources: dummy("db") + dummy("web"),
			constraints: `<rsc_colocation id="beside" rsc="web" with-rsc="db" score="INFINITY"/>` + prefers("web", "n2", "100")}},
		{name: "pulled-elsewhere", ask: "n1", settle: true, situation: situation{resources: dummy("db") + dummy("web"),
			constraints: `<rsc_colocation id="beside" rsc="web" with-rsc="db" score="INFINITY"/>` + prefers("web", "n2", "100")}},
		{name: "order-group-member", ask: "web", settle: true, situation: situation{constraints: `<rsc_order id="g-then-web" first="g" then="web"/>`,
			resources: `<group id="g">` + dummy("db") + dummy("io", meta("io", "target-role", "Stopped")) + `</group>` + dummy("web")}},
		{name: "held-by-unmanaged", ask: "db",
			situation: situation{states: [3]string{transient("1", "shutdown", "1699999990") + opHistory("1", "db start 0", "io start 0")},
				resources: `<group id="g">` + dummy("db") + dummy("io", meta("io", "is-managed", "false")) + `</group>`}},
		{name: "ping-fails", ask: "db", settle: true,
			situation: situation{states: [3]string{transient("1", "pingd", "0"), transient("2", "pingd", "0"), transient("3", "pingd", "0")},
				resources: dummy("db") + `<clone id="ping-clone"><primitive id="ping" class="ocf" provider="pacemaker" type="ping">` +
					set("instance_attributes", "ping-params", "host_list", "192.0.2.1") + `</primitive></clone>`,
				constraints: `<rsc_location id="connected" rsc="db"><rule id="r" score="-INFINITY"><expression id="x" ` +
					`attribute="pingd" operation="lt" value="1"/></rule></rsc_location>`}},
		{name: "known-failure", ask: "web", situation: situation{resources: `<primitive id="web" class="ocf" provider="heartbeat" type="apache"/>`,
			states: [3]string{failedHere("web", "heartbeat", "apache", "start", "0", "INFINITY", "Failed to access httpd status page.")}}},
		{name: "quorum-stopped", ask: "db", situation: situation{resources: dummy("db"), noQuorum: true}},
		{name: "quorum-waits", ask: "db", situation: situation{resources: dummy("db"), noQuorum: true, lost: 2, votes: decisions.Votes{WaitForAll: true}}},
		{name: "quorum-refused", ask: "db", situation: situation{resources: dummy("db"), noQuorum: true, lost: 2, votes: decisions.Votes{DeviceRefused: true}}},
		{name: "quorum-stopping", ask: "db", situation: situation{resources: dummy("db"), noQuorum: true, states: [3]string{opHistory("1", "db start 0")}}},
		{name: "quorum-frozen", ask: "db",
			situation: situation{resources: dummy("db"), noQuorum: true, options: option("no-quorum-policy", "freeze"),
				states: [3]string{opHistory("1", "db start 0")}}},
		{name: "fencing-awaited", ask: "db", situation: situation{resources: dummy("db") + fencer(""), lost: 1, options: option("stonith-enabled", "true"),
			states: [3]string{opHistory("1", "db start 0")}}},
		{name: "fencing-impossible", ask: "db", situation: situation{resources: dummy("db") + fencer("n2 n3"), lost: 1, options: option("stonith-enabled", "true"),
			states: [3]string{opHistory("1", "db start 0")}}},
		{name: "fencing-no-quorum", ask: "db",
			situation: situation{resources: dummy("db") + fencer(""), lost: 1, noQuorum: true, options: option("stonith-enabled", "true"),
				states: [3]string{opHistory("1", "db start 0")}}},
		{name: "lost-no-fencing", ask: "db", situation: situation{resources: dummy("db"), lost: 1, states: [3]string{opHistory("1", "db start 0")}}},
		{name: "unmanaged", ask: "db", situation: situation{resources: dummy("db", meta("db", "is-managed", "false")),
			states: [3]string{opHistory("1", "db start 0")}}},
		{name: "unmanaged-by-default", ask: "db",
			situation: situation{resources: dummy("db"), defaults: meta("d", "is-managed", "false"),
				states: [3]string{opHistory("1", "db start 0")}}},
		{name: "unmanaged-group", ask: "db",
			situation: situation{resources: `<group id="g">` + meta("g", "is-managed", "false") + dummy("db") + `</group>`,
				states: [3]string{opHistory("1", "db start 0")}}},
		{name: "maintenance-resource", ask: "db",
			situation: situation{resources: dummy("db", meta("db", "maintenance", "true")), states: [3]string{opHistory("1", "db start 0")}}},
		{name: "maintenance-node", ask: "db",
			situation: situation{resources: dummy("db"), nodes: [3]string{set("instance_attributes", "a1", "maintenance", "true")},
				states: [3]string{opHistory("1", "db start 0")}}},
		{name: "clone-max", ask: "db-clone", settle: true,
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "clone-max", "2") + dummy("db") + `</clone>`}},
		{name: "clone-max-more", ask: "db-clone", settle: true,
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "clone-max", "5") + dummy("db") + `</clone>`}},
		{name: "clone-unique", ask: "db-clone", settle: true,
			situation: situation{resources: `<clone id="db-clone">` +
				meta("db-clone", "clone-max", "5", "globally-unique", "true", "clone-node-max", "1") + dummy("db") + `</clone>`}},
		{name: "apart", ask: "web", settle: true, situation: situation{resources: dummy("db") + dummy("web"),
			constraints: `<rsc_colocation id="apart" rsc="web" with-rsc="db" score="-INFINITY"/>` + prefers("db", "n1", "INFINITY") +
				prefers("web", "n2", "-INFINITY") + prefers("web", "n3", "-INFINITY")}},
		{name: "beside-elsewhere", ask: "web", settle: true, situation: situation{resources: dummy("db") + dummy("web"),
			constraints: `<rsc_colocation id="beside" rsc="web" with-rsc="db" score="INFINITY"/>` + prefers("db", "n1", "INFINITY") +
				prefers("web", "n1", "-INFINITY")}},
		{name: "beside-stopped", ask: "web", settle: true, situation: situation{resources: dummy("db", meta("db", "target-role", "Stopped")) + dummy("web"),
			constraints: `<rsc_colocation id="beside" rsc="web" with-rsc="db" score="INFINITY"/>`}},
		{name: "beside-avoids", ask: "db", settle: true, situation: situation{resources: dummy("db") + dummy("web"),
			constraints: `<rsc_colocation id="beside" rsc="web" with-rsc="db" score="INFINITY"/>` + prefers("web", "n2", "-50")}},
		{name: "set-banned", ask: "db", settle: true,
			situation: situation{resources: dummy("db") + dummy("app") + dummy("web"), constraints: prefers("web", "n2", "-INFINITY") +
				`<rsc_colocation id="set" score="INFINITY"><resource_set id="set-1"><resource_ref id="db"/><resource_ref id="app"/>` +
				`<resource_ref id="web"/></resource_set></rsc_colocation>`}},
		{name: "rather-apart", ask: "web", settle: true,
			situation: situation{resources: `<group id="g">` + dummy("db") + `</group><group id="h">` + dummy("web") + `</group>`,
				constraints: `<rsc_colocation id="apart" rsc="h" with-rsc="g" score="-100"/>`}},
		{name: "unpromoted", ask: "db-clone", settle: true,
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "promotable", "true") + dummy("db") + `</clone>`}},
		{name: "unpromoted-by-role", ask: "db-clone", settle: true,
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "promotable", "true", "target-role", "Unpromoted") +
				dummy("db") + `</clone>`,
				states: [3]string{transient("1", "master-db", "10")}}},
		{name: "promoted", ask: "db-clone", settle: true,
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "promotable", "true") + dummy("db") + `</clone>`,
				states: [3]string{transient("1", "master-db", "10"), transient("2", "master-db", "5")}}},
		{name: "replaced-primary", ask: "db-clone", settle: true,
			situation: situation{resources: `<clone id="db-clone">` + meta("db-clone", "promotable", "true") + dummy("db") + `</clone>`,
				nodes: [3]string{set("instance_attributes", "a1", "replaced-master-db", "1001"), set("instance_attributes", "a2", "master-db", "1001")}}},
		{name: "shutdown-lock", ask: "db", situation: situation{resources: dummy("db"), options: option("shutdown-lock", "true"),
			states: [3]string{strings.Replace(opHistory("1", "db stop 0"), `<lrm_resource `, `<lrm_resource shutdown-lock="1699999000" `, 1)}, lost: 1}},
		{name: "undiscovered", ask: "db", situation: situation{resources: dummy("db"),
			constraints: `<rsc_location id="only" rsc="db" node="n1" score="0" resource-discovery="exclusive"/>`,
			nodes:       [3]string{set("instance_attributes", "a1", "standby", "on")}}},
		{name: "two-active", ask: "db", situation: situation{resources: dummy("db", meta("db", "multiple-active", "block")),
			states: [3]string{opHistory("1", "db start 0"), opHistory("2", "db start 0")}}},
		{name: "standby-all", ask: "db", situation: situation{resources: dummy("db"),
			nodes: [3]string{set("instance_attributes", "a1", "standby", "on"), set("instance_attributes", "a2", "standby", "on"),
				set("instance_attributes", "a3", "standby", "on")}}},
		{name: "disabled-default", ask: "db", situation: situation{resources: dummy("db"), defaults: meta("d", "target-role", "Stopped")}},
		{name: "disabled-by-template", ask: "db",
			situation: situation{resources: `<template id="t" class="ocf" provider="pacemaker" type="Dummy">` +
				meta("t", "target-role", "Stopped") +
				`</template><primitive id="db" template="t"/>`}},
		{name: "disabled-group", ask: "db", situation: situation{resources: `<group id="g">` + meta("g", "target-role", "Stopped") + dummy("db") + `</group>`}},
		{name: "start-pending", ask: "db",
			situation: situation{resources: dummy("db"),
				states: [3]string{strings.Replace(strings.Replace(opHistory("1", "db start 193"), `op-status="0"`, `op-status="-1"`, 1),
					"0:193;", "-1:193;", 1)}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			doc := c.document(t)
			if c.settle {
				settled(t, doc)
			}
			chain, err := decisions.Why(doc, decisions.Context{Votes: c.votes, Apply: fix.ApplyStep}, c.ask, now)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, "why-"+c.name, strings.Join(chain.Lines(), "\n")+"\n")
			checkRemedies(t, doc, chain)
		})
	}
}

// fencer returns a fence device for the given nodes, or for all nodes if nodes is empty.
func fencer(nodes string) string {
	params := ""
	if nodes != "" {
		params = set("instance_attributes", "bmc-i", "pcmk_host_list", nodes)
	}
	return `<primitive id="bmc" class="stonith" type="fence_ipmilan">` + params + `</primitive>`
}

func TestInProgress(t *testing.T) {
	starting := strings.Replace(strings.Replace(opHistory("1", "db start 193"), `op-status="0"`, `op-status="-1"`, 1), "0:193;", "-1:193;", 1)
	for _, c := range []struct {
		name string
		situation
		want string
	}{
		{"pending start", situation{resources: dummy("db"), states: [3]string{starting}}, "start of db on n1, since 21:56:40"},
		{"planned start", situation{resources: dummy("db"), states: [3]string{opHistory("1", "db stop 0")}}, "db would start on n1"},
		{"idle", situation{resources: dummy("db", meta("db", "target-role", "Stopped")), states: [3]string{opHistory("1", "db stop 0")}}, ""},
	} {
		if got := strings.Join(decisions.InProgress(c.document(t), now), "; "); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
