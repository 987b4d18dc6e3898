package stateless

import (
	"testing"

	"gpcs/internal/cib"
)

func TestFinder_WithData(t *testing.T) {
	const (
		vip = `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>`
		db  = `<primitive id="db" class="ocf" provider="heartbeat" type="pgsql"/>`
	)
	history := func(up, agent string) string {
		return `<node_state id="1" in_ccm="` + up + `"><lrm><lrm_resources><lrm_resource id="vip" class="ocf" provider="heartbeat" type="` +
			agent + `"/></lrm_resources></lrm></node_state>`
	}
	var f Finder // one for all cases, so that a stale cache shows
	for _, tc := range []struct{ name, resources, status, want string }{
		{"no resources", "", "", ""},
		{"virtual IP and fence device", vip + `<primitive id="f" class="stonith" type="fence_x"/>`, history("true", "IPaddr2"), ""},
		{"database in a cloned group", `<clone id="c"><group id="g">` + vip + db + `</group></clone>`, "", "db"},
		{"known name of another provider", `<primitive id="r" class="ocf" provider="mine" type="nginx"/>`, "", "r"},
		{"units of web servers", `<primitive id="a" class="systemd" type="nginx.service"/><primitive id="b" class="service" type="httpd@site"/>` +
			`<primitive id="c" class="lsb" type="haproxy"/>`, "", ""},
		{"another unit", `<primitive id="r" class="systemd" type="nginx-exporter"/>`, "", "r"},
		{"template without data", `<template id="t" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="r" template="t"/>`, "", ""},
		{"template with data", `<template id="t" class="ocf" provider="heartbeat" type="mysql"/><primitive id="r" template="t"/>`, "", "r"},
		{"unused template", `<template id="t" class="ocf" provider="heartbeat" type="mysql"/>`, "", ""},
		{"bundle", `<bundle id="b"><podman image="web"/>` + vip + `</bundle>`, "", "b"},
		{"remote node", `<primitive id="r" class="ocf" provider="pacemaker" type="remote"/>`, "", ""},
		{"guest node", `<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain"/>`, "", "vm"},
		{"deleted, and still stopping", "", history("true", "pgsql"), "vip"},
		{"replaced by another agent", vip, history("true", "pgsql"), "vip"},
		{"deleted while its node is down", "", history("false", "pgsql"), ""},
	} {
		doc, err := cib.Parse([]byte("<cib><configuration><resources>" + tc.resources + "</resources></configuration><status>" + tc.status + "</status></cib>"))
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if got := f.WithData(doc); got != tc.want {
				t.Errorf("%s: WithData() = %q, want %q", tc.name, got, tc.want)
			}
		}
	}
}
