package warning

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestAboutChange_CloneThatCannotReplicate(t *testing.T) {
	document := func(resources string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/>` +
			`<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>` + resources + `</resources><constraints/></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	meta := func(names ...string) (text string) {
		for _, name := range names {
			text += fmt.Sprintf(`<meta_attributes id="%s-set"><nvpair id="%[1]s" name="%[1]s" value="true"/></meta_attributes>`, name)
		}
		return text
	}
	db := func(agent string, options ...string) string {
		return `<primitive id="db" class="ocf" provider="heartbeat" type="` + agent + `">` + meta(options...) + `</primitive>`
	}
	clone := func(inner string, options ...string) string {
		return `<clone id="c">` + inner + meta(options...) + `</clone>`
	}
	bundle := func(inner string) string {
		return `<bundle id="b"><podman image="i" replicas="2" promoted-max="1"/><network control-port="3122"/>` + inner + `</bundle>`
	}
	const template = `<template id="t" class="ocf" provider="heartbeat" type="redis"/>`
	for resources, want := range map[string]string{
		db("redis"):                                                         "",
		clone(db("redis")):                                                  "",
		clone(db("Stateful"), "promotable"):                                 "",
		clone(db("redis"), "promotable", "notify"):                          "",
		bundle(db("redis", "notify")):                                       "",
		clone(db("redis"), "promotable"):                                    "run: pcs resource meta c notify=true",
		clone(db("pgsql", "notify"), "promotable"):                          "pcs resource meta c notify=true",
		clone(db("galera"), "promotable"):                                   "pcs resource meta c promoted-max=2",
		bundle(db("redis")):                                                 "pcs resource meta db notify=true",
		clone(`<group id="g">`+db("mariadb")+`</group>`, "promotable"):      "pcs resource meta c notify=true",
		template + clone(`<primitive id="db" template="t"/>`, "promotable"): "pcs resource meta c notify=true",
	} {
		got := AboutChange(document(""), document(resources), ChangeTarget{Live: true})
		if want == "" && got != nil || want != "" && (len(got) != 1 || !strings.Contains(got[0].Text, want)) {
			t.Errorf("warnings for %s = %v, want %q", resources, got, want)
		}
	}
}
