package daemon

import (
	"testing"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr/attrd"
)

// A dampened change reaches the CIB only after its delay. It is dropped if the attribute gets an undampened value in
// the meantime.
func TestSubmit_DelaysDampenedAttribute(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	must(t, n.Idle(n.context()))
	i := n.current()
	documents, stop := i.cluster.WatchDocument()
	defer stop()
	set := func(name, value string, ms int64) *txn.Dampen {
		r := crmtools.AttributePlace{Scope: "status", NodeID: "1", NodeName: "alone"}.Change(i.cluster.Document(), name, &value, ms, false)
		r.ID = name + value
		_, err := n.Submit(n.context(), r)
		must(t, err)
		return r.Dampen
	}
	set("pingd", "7", 100)
	at := set("pingd", "8", 0)
	last := set("later", "1", 200)
	for ctx := n.context(); ; {
		if have := attrd.TransientValue(i.cluster.Document(), last.Node, last.Attribute); have != nil {
			if have := attrd.TransientValue(i.cluster.Document(), at.Node, at.Attribute); have == nil || *have != "8" {
				t.Errorf("the dampened value overwrote the later undampened value")
			}
			return
		}
		select {
		case <-documents:
		case <-ctx.Done():
			t.Fatal("the attribute was never written")
		}
	}
}
