package warning

import (
	"slices"
	"testing"

	"gpcs/internal/cib"
)

func TestChangeWarnings(t *testing.T) {
	const head = `<cib validate-with="pacemaker-3.1"><configuration><crm_config>`
	const resources = `</crm_config><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>`
	const constraints = `</resources><constraints>`
	const tail = `</constraints></configuration></cib>`
	property := func(pairs ...string) string {
		text := `<cluster_property_set id="p">`
		for i := 0; i < len(pairs); i += 2 {
			text += `<nvpair id="p-` + pairs[i] + `" name="` + pairs[i] + `" value="` + pairs[i+1] + `"/>`
		}
		return text + `</cluster_property_set>`
	}
	ip := func(value string) string {
		return `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="ip-ia">` +
			`<nvpair id="ip-ip" name="ip" value="` + value + `"/></instance_attributes></primitive>`
	}
	op := func(interval string) string {
		return `<primitive id="d" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="d-m" name="monitor" interval="` +
			interval + `"/></operations></primitive>`
	}
	order := func(first, then, more string) string {
		return `<rsc_order id="` + first + then + `" first="` + first + `" then="` + then + `" ` + more + `/>`
	}
	const locks = `<clone id="c"><primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/></clone>`
	for name, c := range map[string]struct {
		after string
		want  []string
	}{
		"nothing":         {head + resources + constraints + tail, nil},
		"address":         {head + resources + ip("10.0.0.7") + constraints + tail, nil},
		"IPv6 address":    {head + resources + ip("fe80::1") + constraints + tail, nil},
		"invalid address": {head + resources + ip("not.an.ip") + constraints + tail, []string{"NOT_AN_ADDRESS"}},
		"time":            {head + resources + op("1min") + constraints + tail, nil},
		"ISO time":        {head + resources + op("PT10S") + constraints + tail, nil},
		"invalid time":    {head + resources + op("abc") + constraints + tail, []string{"NOT_A_TIME"}},
		"chain":           {head + resources + constraints + order("a", "b", "") + order("b", "c", "") + tail, nil},
		"cycle":           {head + resources + constraints + order("a", "b", "") + order("b", "a", "") + tail, []string{"ORDER_CIRCLE"}},
		"optional":        {head + resources + constraints + order("a", "b", "") + order("b", "a", `kind="Optional"`) + tail, nil},
		"stop first":      {head + resources + constraints + order("a", "b", "") + order("b", "a", `first-action="stop"`) + tail, nil},
		"cycle in a set": {head + resources + constraints + `<rsc_order id="s"><resource_set id="s1"><resource_ref id="a"/><resource_ref id="b"/>` +
			`</resource_set><resource_set id="s2"><resource_ref id="a"/></resource_set></rsc_order>` + tail, []string{"ORDER_CIRCLE"}},
		"ignore, fenced": {head + property("no-quorum-policy", "ignore") + resources + `<primitive id="f" class="stonith" type="x"/>` + constraints + tail, nil},
		"ignore": {head + property("no-quorum-policy", "ignore", "stonith-enabled", "false") + resources + constraints + tail,
			[]string{"NO_QUORUM_NO_FENCING"}},
		"two nodes":     {head + property("stonith-enabled", "false") + resources + constraints + tail, []string{"NO_QUORUM_NO_FENCING"}},
		"locks, fenced": {head + resources + locks + constraints + tail, nil},
		"locks": {head + property("stonith-enabled", "false") + resources + locks + constraints + tail,
			[]string{"LOCKS_NEED_FENCING", "NO_QUORUM_NO_FENCING"}},
	} {
		before, err := cib.Parse([]byte(head + resources + constraints + tail))
		if err != nil {
			t.Fatal(err)
		}
		after, err := cib.Parse([]byte(c.after))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, r := range AboutChange(before, after, ChangeTarget{Live: true}) {
			got = append(got, r.Code)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: warning codes = %v, want %v", name, got, c.want)
		}
		if again := AboutChange(after, after, ChangeTarget{Live: true}); again != nil {
			t.Errorf("%s: warnings for an unchanged CIB = %v, want none", name, again)
		}
	}
}

func TestChangeWarnings_FencingProperties(t *testing.T) {
	cluster := func(pairs string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config><cluster_property_set id="p">` + pairs +
			`</cluster_property_set></crm_config><nodes><node id="1" uname="a"/><node id="2" uname="b"/><node id="3" uname="c"/></nodes>` +
			`<resources/><constraints/></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	pair := func(name, value string) string {
		return `<nvpair id="` + name + `" name="` + name + `" value="` + value + `"/>`
	}
	unfenced := pair("fencing-enabled", "false")
	for after, want := range map[string][]string{
		pair("stonith-enabled", "true"):               {"NO_FENCE_DEVICE"},
		pair("have-watchdog", "true"):                 nil,
		unfenced + pair("no-quorum-policy", "freeze"): {"NO_QUORUM_NO_FENCING"},
		unfenced + pair("no-quorum-policy", "demote"): nil,
		unfenced + pair("stonith-enabled", "true"):    {"OPTION_HAS_NO_EFFECT"},
		unfenced + pair("stonith-enabled", "no"):      nil,
	} {
		var got []string
		for _, r := range AboutChange(cluster(unfenced), cluster(after), ChangeTarget{Live: true}) {
			got = append(got, r.Code)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: warning codes = %v, want %v", after, got, want)
		}
	}
}
