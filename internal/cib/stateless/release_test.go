package stateless

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestReleasable(t *testing.T) {
	primitive := func(id, agent, content string) string {
		return `<primitive id="` + id + `" class="ocf" provider="heartbeat" type="` + agent + `">` + content + `</primitive>`
	}
	pair := func(name, value string) string { return `<nvpair id="x" name="` + name + `" value="` + value + `"/>` }
	meta := func(name, value string) string {
		return `<meta_attributes id="m">` + pair(name, value) + `</meta_attributes>`
	}
	vip, db := primitive("vip", "IPaddr2", ""), primitive("db", "pgsql", "")
	const set = `<resource_set id="s"><resource_ref id="db"/><resource_ref id="vip"/></resource_set>`
	const tie = `<rsc_colocation id="c" rsc="vip" with-rsc="db"/>`
	for _, tc := range []struct{ name, property, resources, constraints, want string }{
		{"unrelated data", "", vip + db, "", "web vip"},
		{"colocation", "", vip + db, tie, "web"},
		{"chain", "", vip + db, tie + `<rsc_order id="o" first="vip" then="web"/>`, ""},
		{"group", "", `<group id="g">` + vip + db + `</group>`, "", "web"},
		{"set", "", vip + db, `<rsc_order id="o">` + set + `</rsc_order>`, "web"},
		{"set by reference", "", vip + db, `<rsc_location id="l">` + set + `</rsc_location><rsc_order id="o"><resource_set id-ref="s"/></rsc_order>`, "web"},
		{"tag", "", vip + db, `<rsc_order id="o" first="tag" then="vip"/>`, "web"},
		{"template", "", vip + `<template id="db" class="lsb" type="mysql"/><primitive id="p" template="db"/>`, tie, "web"},
		{"bundle", "", vip + `<bundle id="db"/>`, tie, "web"},
		{"promotable", "", vip + `<clone id="db">` + primitive("p", "Stateful", "") + meta("promotable", "true") + `</clone>`, tie, "web"},
		{"declared data", "", vip + primitive("db", "Dummy", meta("requires", "fencing")), tie, "web"},
		{"guest node", "", vip + primitive("db", "Dummy", meta("remote-node", "guest")), tie, "web"},
		{"unmanaged", "", primitive("vip", "IPaddr2", meta("is-managed", "false")), "", "web"},
		{"address of another agent", "", primitive("vip", "IPv6addr", ""), "", "web"},
		{"freeze", pair("no-quorum-policy", "freeze"), vip, "", ""},
		{"maintenance", pair("maintenance-mode", "true"), vip, "", ""},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="options">` + tc.property +
			`<nvpair id="fast" name="stateless-requires" value="quorum"/></cluster_property_set></crm_config><resources>` +
			primitive("web", "nginx", "") + tc.resources + `</resources><constraints>` + tc.constraints +
			`</constraints><tags><tag id="tag"><obj_ref id="db"/></tag></tags></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Releasable(doc, "n1"), " "); got != tc.want {
			t.Errorf("%s: Releasable() = %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestReleasable_Database(t *testing.T) {
	const lease, old = `name="takeover" value="lease"`, `name="stateless-requires" value="quorum"`
	const withNonce, withoutNonce = "primary=n1 standbys=n2 nonce=abc", "primary=n1 standbys=n2"
	const fileSystem = `<primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"/>`
	for _, tc := range []struct {
		name, property, record, meta, tied string
		nodes                              int
		want                               string
	}{
		{"pair", lease, withNonce, "", "", 2, "db vip"},
		{"pair without a nonce", lease, withoutNonce, "", "", 2, ""},
		{"three nodes", lease, withoutNonce, "", "", 3, "db vip"},
		{"four nodes", lease, withoutNonce, "", "", 4, ""},
		{"asynchronous", lease, withNonce + " asynchronous=true", "", "", 2, ""},
		{"no primary yet", lease, "id=x", "", "", 3, ""},
		{"--fast of release 0.5.0", old, withNonce, "", "", 2, ""},
		{"exempt", lease, withNonce, `<nvpair id="r" name="requires" value="fencing"/>`, "", 2, ""},
		{"unmanaged", lease, withNonce, `<nvpair id="r" name="is-managed" value="false"/>`, "", 2, ""},
		{"on a shared disk", lease, withNonce, "", fileSystem, 2, ""},
	} {
		var nodes string
		for id := 1; id <= tc.nodes; id++ {
			nodes += fmt.Sprintf(`<node id="%d" uname="n%[1]d"/>`, id)
		}
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib><configuration><crm_config>
			<cluster_property_set id="options"><nvpair id="o" %s/></cluster_property_set>
			<cluster_property_set id="gpcs-postgresql">
				<nvpair id="gpcs-postgresql-db" name="gpcs-postgresql-db" value=%q/></cluster_property_set>
			</crm_config><nodes>%s<node id="r" uname="r" type="remote"/></nodes><resources>
			<clone id="db-clone"><primitive id="db" class="ocf" provider="gpcs" type="postgresql"/>
				<meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/>%s</meta_attributes></clone>
			<group id="g"><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>%s</group>
			</resources><constraints><rsc_colocation id="c" rsc="g" with-rsc="db-clone"/></constraints>
			</configuration></cib>`, tc.property, tc.record, nodes, tc.meta, tc.tied))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Releasable(doc, "n1"), " "); got != tc.want {
			t.Errorf("%s: Releasable() = %q, want %q", tc.name, got, tc.want)
		}
	}
}
