package promotionclaim

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/txn"
)

// cluster returns a CIB with the promotable clone db. Each node is "SCORE" or "SCORE LAST-OPERATION", where
// "crashed" is a probe that has found a failed promoted instance.
func cluster(t *testing.T, nodes ...string) *cib.Document {
	t.Helper()
	var entries, states string
	for i, node := range nodes {
		score, operation, _ := strings.Cut(node, " ")
		entries += fmt.Sprintf(`<node id="%[1]d" uname="n%[1]d"><instance_attributes id="nodes-%[1]d">`+
			`<nvpair id="nodes-%[1]d-master-db" name="master-db" value="%[2]s"/><nvpair id="nodes-%[1]d-other" name="master-key" value="9"/>`+
			`</instance_attributes></node>`, i+1, score)
		history, rc := "", 0
		if operation == "crashed" {
			operation, rc = "monitor", 9
		}
		if operation != "" {
			history = fmt.Sprintf(`<lrm_resource id="db" class="ocf" provider="x" type="Db"><lrm_rsc_op id="db_last_0" operation="%s" `+
				`call-id="1" rc-code="%d" op-status="0" interval="0" transition-key="1:1:0:u"/></lrm_resource>`, operation, rc)
		}
		states += fmt.Sprintf(`<node_state id="%[1]d" uname="n%[1]d" in_ccm="%[2]t" crmd="online" join="member" expected="member">`+
			`<lrm id="%[1]d"><lrm_resources>%[3]s</lrm_resources></lrm></node_state>`, i+1, i > 0, history)
	}
	doc, err := cib.Parse([]byte(`<cib epoch="1" have-quorum="1"><configuration><crm_config/><nodes>` + entries + `</nodes><resources>` +
		`<clone id="db-clone"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes>` +
		`<primitive id="db" class="ocf" provider="x" type="Db"/></clone></resources><constraints/></configuration><status>` + states + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func apply(t *testing.T, doc *cib.Document, ops []cib.Op) *cib.Document {
	t.Helper()
	next, err := txn.Apply(doc, txn.Request{Ops: ops}, "")
	if err != nil {
		t.Fatal(err)
	}
	return next
}

var claimOfN1 = Claim{NodeID: "1", Node: "n1", Attribute: "master-db"}

func TestRecord_ListsOnlyPossiblePrimaries(t *testing.T) {
	for name, tc := range map[string]struct {
		nodes []string
		want  []Claim
	}{
		"promoted":                      {[]string{"1001 promote", "1000 start"}, []Claim{claimOfN1}},
		"promoted with a lower score":   {[]string{"5 promote", "10 start"}, []Claim{claimOfN1}},
		"replica with the same score":   {[]string{"10 start", "10 promote"}, nil},
		"unknown role, highest score":   {[]string{"1001", "1000"}, []Claim{claimOfN1}},
		"demoted before its stop fails": {[]string{"1001 demote", "1000 start"}, []Claim{claimOfN1}},
		"unknown role, healthy primary": {[]string{"10", "10 promote"}, nil},
		"unknown role, crashed primary": {[]string{"1001", "1001 crashed"}, []Claim{claimOfN1}},
		"stopped, crashed primary":      {[]string{"1001 stop", "1001 crashed"}, []Claim{claimOfN1}},
		"replica of a crashed primary":  {[]string{"10 start", "10 crashed"}, nil},
		"unknown role, lower score":     {[]string{"990", "1000"}, nil},
	} {
		doc := cluster(t, tc.nodes...)
		if ops := Record(doc, "n1", 0); len(ops) > 0 {
			doc = apply(t, doc, ops)
		}
		if got := List(doc); !slices.Equal(got, tc.want) {
			t.Errorf("%s: claims = %v, want %v", name, got, tc.want)
		}
	}
}

// After a cold start, startup fencing hits a node that has no node_state.
func TestRecord_UnseenNode(t *testing.T) {
	doc := apply(t, cluster(t, "1001", "1000"), []cib.Op{{Kind: cib.Delete, Path: cib.NodeStatePath("1")}})
	if got := List(apply(t, doc, Record(doc, "n1", 0))); len(got) != 1 || got[0].NodeID != "1" {
		t.Errorf("claims = %v, want that of n1", got)
	}
}

func TestRevoke_LeavesTraceUntilNodeHasScore(t *testing.T) {
	doc := cluster(t, "1001 promote", "1000 start")
	doc = apply(t, doc, Record(doc, "n1", 0))
	doc = apply(t, doc, append(Revoke(doc, claimOfN1), Forget(doc, List(doc))...))
	c, err := model.Unpack(doc, 0)
	if err != nil {
		t.Fatal(err)
	}
	if score, ok := Replaced(c.Node("n1"), "db"); !ok || score != "1001" || List(doc) != nil || Tidy(doc) != nil {
		t.Errorf("after Revoke: Replaced() = %q, %t, with claims %v; want 1001 and none", score, ok, List(doc))
	}
	doc = apply(t, doc, []cib.Op{{Kind: cib.Modify, XML: `<nodes><node id="1"><instance_attributes id="nodes-1">` +
		`<nvpair id="nodes-1-master-db" name="master-db" value="990"/></instance_attributes></node></nodes>`}})
	if nodes := string(cib.Print(apply(t, doc, Tidy(doc)).Section("nodes"))); strings.Contains(nodes, ReplacedPrefix) || !strings.Contains(nodes, "990") {
		t.Errorf("after a new score and Tidy: %s, want only the new score", nodes)
	}
}
