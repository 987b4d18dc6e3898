package sched_test

import (
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/value"
)

// base is a CIB template with two online nodes and fencing disabled. The function document replaces its upper-case
// placeholders.
const base = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="o1" name="stonith-enabled" value="false"/>OPTIONS</cluster_property_set></crm_config>
<nodes><node id="1" uname="n1">ATTRS1</node><node id="2" uname="n2">ATTRS2</node></nodes>
<resources>RESOURCES</resources><constraints>CONSTRAINTS</constraints></configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member" STATE1>TRANSIENT1<lrm id="1"><lrm_resources>HISTORY1</lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" STATE2>TRANSIENT2<lrm id="2"><lrm_resources>HISTORY2</lrm_resources></lrm></node_state>
</status></cib>`

const up = `in_ccm="true" crmd="online" join="member" expected="member"`

// document returns base with its placeholders replaced. pairs holds alternating placeholders and replacements.
func document(t *testing.T, pairs ...string) *cib.Document {
	t.Helper()
	pairs = append(pairs, "STATE1", "", "STATE2", up)
	for _, p := range []string{"RESOURCES", "CONSTRAINTS", "OPTIONS", "HISTORY1", "HISTORY2", "ATTRS1", "ATTRS2", "TRANSIENT1", "TRANSIENT2"} {
		pairs = append(pairs, p, "")
	}
	doc, err := cib.Parse([]byte(strings.NewReplacer(pairs...).Replace(base)))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

const dummy = `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="a-m" name="monitor" ` +
	`interval="10s" timeout="20s"/></operations></primitive>`

// digestOf returns the digest of an operation without parameters.
func digestOf(interval string) string {
	ms, _ := strconv.ParseInt(interval, 10, 64)
	return digest.Operation([]value.Attr{{Name: "CRM_meta_timeout", Value: "20000"}}, ms)
}

// history returns an lrm_resource element. Each entry has the form "TASK INTERVAL CALL-ID RC OP-STATUS [EXPECTED-RC]".
// The expected exit status defaults to RC.
func history(id string, entries ...string) string {
	var b strings.Builder
	b.WriteString(`<lrm_resource id="` + id + `" class="ocf" provider="heartbeat" type="Dummy">`)
	for _, e := range entries {
		f := strings.Fields(e)
		expected := f[3]
		if len(f) > 5 {
			expected = f[5]
		}
		b.WriteString(`<lrm_rsc_op id="` + id + "_" + f[0] + "_" + f[1] + `" operation_key="` + id + "_" + f[0] + "_" + f[1] + `" operation="` + f[0] +
			`" interval="` + f[1] + `" call-id="` + f[2] + `" rc-code="` + f[3] + `" op-status="` + f[4] +
			`" last-rc-change="1600000000" op-digest="` + digestOf(f[1]) + `" transition-key="3:4:` + expected +
			`:u" transition-magic="0:0;3:4:` + expected + `:u"/>`)
	}
	b.WriteString(`</lrm_resource>`)
	return b.String()
}
