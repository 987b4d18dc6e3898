package fence

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

// A node must not fence with a device that it is banned from running, however the ban is configured. A node in standby
// may use the device.
func TestDevicesOf_BannedNodes(t *testing.T) {
	const plain = `<primitive id="d" class="stonith" type="fence_x"/>`
	optIn := `<cluster_property_set id="o"><nvpair id="o1" name="symmetric-cluster" value="false"/></cluster_property_set>`
	for _, c := range []struct{ name, options, resources, constraints, more, want string }{
		{name: "no constraints", want: "n1 n2 n3"},
		{name: "banned", constraints: `<rsc_location id="l" rsc="d" node="n1" score="-INFINITY"/>`, want: "n2 n3"},
		{name: "below zero", constraints: `<rsc_location id="l" rsc="d" node="n1" score="-5"/>`, want: "n2 n3"},
		{name: "total above zero", constraints: `<rsc_location id="l" rsc="d" node="n1" score="-5"/><rsc_location id="m" ` +
			`rsc="d" node="n1" score="6"/>`, want: "n1 n2 n3"},
		{name: "by a rule", constraints: `<rsc_location id="l" rsc="d"><rule id="r" score="-INFINITY"><expression id="e" ` +
			`attribute="#uname" operation="ne" value="n3"/></rule></rsc_location>`, want: "n3"},
		{name: "by a pattern", constraints: `<rsc_location id="l" rsc-pattern="^d" node="n2" score="-INFINITY"/>`, want: "n1 n3"},
		{name: "by a set", constraints: `<rsc_location id="l" node="n2" score="-INFINITY"><resource_set id="s"><resource_ref ` +
			`id="d"/></resource_set></rsc_location>`, want: "n1 n3"},
		{name: "by a tag", constraints: `<rsc_location id="l" rsc="t" node="n2" score="-INFINITY"/>`,
			more: `<tags><tag id="t"><obj_ref id="d"/></tag></tags>`, want: "n1 n3"},
		{name: "by its template", resources: `<template id="t" class="stonith" type="fence_x"/><primitive id="d" template="t"/>`,
			constraints: `<rsc_location id="l" rsc="t" node="n2" score="-INFINITY"/>`, want: "n1 n3"},
		{name: "by its group", resources: `<group id="g">` + plain + `</group>`,
			constraints: `<rsc_location id="l" rsc="g" node="n2" score="-INFINITY"/>`, want: "n1 n3"},
		{name: "opt-in", options: optIn, constraints: `<rsc_location id="l" rsc="d" node="n2" score="0"/>`, want: "n2"},
		{name: "opt-in without constraints", options: optIn, want: ""},
		{name: "unmanaged", more: `<rsc_defaults><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/>` +
			`</meta_attributes></rsc_defaults>`, want: "n1 n2 n3"},
		{name: "larger than any node", options: `<cluster_property_set id="o"><nvpair id="o1" name="placement-strategy" value="balanced"/></cluster_property_set>`,
			resources: `<primitive id="d" class="stonith" type="fence_x"><utilization id="u"><nvpair id="u1" name="memory" ` +
				`value="9"/></utilization></primitive>`, want: "n1 n2 n3"},
		{name: "disabled", resources: `<primitive id="d" class="stonith" type="fence_x"><meta_attributes id="m"><nvpair ` +
			`id="m1" name="target-role" value="Stopped"/></meta_attributes></primitive>`, want: "none"},
		{name: "disabled by default", more: `<rsc_defaults><meta_attributes id="m"><nvpair id="m1" name="target-role" ` +
			`value="Stopped"/></meta_attributes></rsc_defaults>`, want: "none"},
		{name: "disabled with its group", resources: `<group id="g"><meta_attributes id="m"><nvpair id="m1" ` +
			`name="target-role" value="Stopped"/></meta_attributes>` + plain + `</group>`, want: "none"},
	} {
		if c.resources == "" {
			c.resources = plain
		}
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config>` + c.options + `</crm_config><nodes><node id="1" uname="n1"/>` +
			`<node id="2" uname="n2"/><node id="3" uname="n3"><instance_attributes id="a"><nvpair id="a1" name="standby" ` +
			`value="on"/></instance_attributes></node></nodes>` +
			`<resources>` + c.resources + `</resources><constraints>` + c.constraints + `</constraints>` + c.more + `</configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		got := "none"
		if list := DevicesOf(doc, 1000).On(""); len(list) == 1 {
			got = strings.Join(slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return list[0].Banned[n] }), " ")
		}
		if got != c.want {
			t.Errorf("%s: allowed nodes = %q, want %q", c.name, got, c.want)
		}
	}
}
