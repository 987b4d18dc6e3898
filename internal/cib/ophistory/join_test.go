package ophistory_test

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

func TestBatch_ProbeInRecordReplacesHistory(t *testing.T) {
	db := graph.Resource{ID: "db", Class: "ocf", Provider: "test", Type: "db"}
	monitor := ophistory.Result{CallID: 1, Outcome: ophistory.Outcome{RC: 8}, Op: ophistory.Op{Rsc: db, Operation: ophistory.Monitor,
		IntervalMS: 2000, TransitionKey: "1:1:8:00000000-0000-0000-0000-000000000001"}}
	probe := ophistory.PendingOp(ophistory.Op{Rsc: db, Operation: ophistory.Monitor, TransitionKey: "2:1:7:" + cib.NoTransition}, 2, 100)
	for _, isUpdate := range []bool{false, true} {
		c := newOutputCluster(t, "")
		record := ophistory.Result{Record: &ophistory.NodeRecord{Results: []ophistory.Result{probe}, Update: isUpdate}}
		for _, r := range []ophistory.Result{monitor, record} {
			if err := c.apply(ophistory.Batch(c.doc, outputNode, []ophistory.Result{r}, func(ophistory.Op) ophistory.Agent { return ophistory.Agent{} }, 100)); err != nil {
				t.Fatal(err)
			}
		}
		has := func(id string) bool { return c.doc.Root().FindElement("//lrm_rsc_op[@id='"+id+"']") != nil }
		if has("db_monitor_2000") != isUpdate || !has("db_last_0") {
			t.Errorf("after a record with Update = %t, want the probe, and the old monitor only after an update:\n%s", isUpdate, c.doc.Bytes())
		}
	}
}
