package controller

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

func TestNodeState_KeepsStatusOnlyAcrossRestart(t *testing.T) {
	const status = `<cib><configuration/><status><node_state id="1" in_ccm="true" crmd="online" incarnation="7-1">
		<transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="a" name="#run" value="r1"/>
		<nvpair id="b" name="master-db"/><nvpair id="c" name="#node-unfenced"/><nvpair id="d" name="shutdown"/>
		<nvpair id="e" name="#health-disk"/></instance_attributes>
		</transient_attributes><lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful"/>
		<lrm_resource id="far" class="ocf" provider="pacemaker" type="remote"/></lrm_resources></lrm></node_state></status></cib>`
	const erased = "#feature-set #record-awaited"
	for name, c := range map[string]struct {
		old, new string // a replacement in status
		change   func(*Node)
		want     string
	}{
		"restart":            {change: func(*Node) {}, want: "#run master-db #health-disk " + erased + " db"},
		"reboot":             {change: func(n *Node) { n.Restarted = false }, want: erased},
		"same daemon":        {change: func(n *Node) { n.Incarnation = 7 }, want: erased},
		"recorded as lost":   {`in_ccm="true" crmd="online"`, `in_ccm="false" crmd="offline"`, func(*Node) {}, erased},
		"the run is unknown": {"#run", "other", func(*Node) {}, erased},
	} {
		doc, err := cib.Parse([]byte(strings.Replace(status, c.old, c.new, 1)))
		if err != nil {
			t.Fatal(err)
		}
		n := Node{ID: 1, Name: "n1", Online: true, Incarnation: 8, Since: 2, Restarted: true}
		c.change(&n)
		if doc, err = txn.Apply(doc, txn.Request{Ops: nodeStateChanges(Config{}, doc, n)}, ""); err != nil {
			t.Fatal(err)
		}
		var left []string
		for _, pair := range cib.Transient(cib.NodeState(doc, "1")) {
			left = append(left, cib.Name(pair))
		}
		for _, history := range cib.Histories(cib.NodeState(doc, "1")) {
			left = append(left, cib.ID(history))
		}
		if got := strings.Join(left, " "); got != c.want {
			t.Errorf("%s: attributes and histories = %q, want %q", name, got, c.want)
		}
	}
}
