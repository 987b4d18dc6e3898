package daemon

import (
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
)

// Removing a node also removes its fencing history.
func TestForgetNodes_RemovesFencingHistory(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	must(t, n.Idle(n.context()))
	doc, err := n.Document(n.context(), false)
	must(t, err)
	for _, target := range []string{"gone", "other"} {
		record := fence.Chain(fence.Record{ID: target, Target: target, Action: fence.Off, State: fence.Success}, "")
		_, err = n.Submit(n.context(), txn.Request{Ops: fence.Append(doc, record)})
		must(t, err)
	}
	must(t, n.Do(n.context(), api.ClusterCommand{Do: "forget", Nodes: []string{"gone"}}))
	doc, err = n.Document(n.context(), false)
	must(t, err)
	if history := fence.History(doc); len(history) != 1 || history[0].Target != "other" {
		t.Errorf("fencing history = %+v, want only the record of the other node", history)
	}
}
