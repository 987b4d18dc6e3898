package stateless

import (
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
