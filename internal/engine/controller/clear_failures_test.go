package controller

import (
	"fmt"
	"slices"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/sched"
)

// runResult describes one result of an operation of the resource db.
type runResult struct {
	operation string
	callID    int
	rc        int
	at        int64
}

// clusterWithHistory returns a CIB in which db has the given results on node, which is the cluster node "1" or the
// remote node "far". Its failures expire after 60 s.
func clusterWithHistory(t *testing.T, node string, results ...runResult) *cib.Document {
	t.Helper()
	name := map[string]string{"1": "n1", "far": "far"}[node]
	doc := applyOps(t, cib.New("pacemaker-3.9", "3.16.1"), cib.Op{Kind: cib.Modify, XML: `<cib have-quorum="1"><configuration>
		<crm_config><cluster_property_set id="o">
			<nvpair id="o-f" name="stonith-enabled" value="false"/><nvpair id="o-p" name="enable-startup-probes" value="false"/>
		</cluster_property_set></crm_config>
		<nodes><node id="1" uname="n1"/></nodes>
		<resources>
			<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
			<primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
				<meta_attributes id="m"><nvpair id="m-t" name="failure-timeout" value="60"/></meta_attributes>
				<operations><op id="db-m" name="monitor" interval="10s" timeout="20s"/></operations>
			</primitive>
		</resources>
		<constraints><rsc_location id="l" rsc="db" node="` + name + `" score="INFINITY"/></constraints>
		</configuration><status>
		<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
			<lrm id="1"><lrm_resources><lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
				<lrm_rsc_op id="far_last_0" operation_key="far_start_0" operation="start" transition-key="1:1:0:u"
					transition-magic="0:0;1:1:0:u" call-id="1" rc-code="0" op-status="0" interval="0"
					op-digest="` + digest.Operation(nil, 0) + `"/>
			</lrm_resource></lrm_resources></lrm>
		</node_state>
		<node_state id="far" uname="far" remote_node="true" in_ccm="true"/>
		</status></cib>`})
	for _, r := range results {
		op := ophistory.Op{Rsc: graph.Resource{ID: "db"}, Operation: r.operation, TransitionKey: fmt.Sprintf("%d:1:0:u", r.callID)}
		if r.operation == ophistory.Monitor {
			op.IntervalMS, op.Attrs = 10000, []value.Attr{{Name: "CRM_meta_timeout", Value: "20000"}}
		}
		result := ophistory.Result{Op: op, Outcome: ophistory.Outcome{RC: r.rc}, CallID: r.callID, RunAt: r.at}
		for _, e := range ophistory.Record(name, result, ophistory.Agent{}) {
			doc = applyOps(t, doc, cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="%s"><lrm id="%[1]s"><lrm_resources>
				<lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy">%s</lrm_resource>
				</lrm_resources></lrm></node_state></status>`, node, cib.Line(e))})
		}
	}
	return doc
}

func applyOps(t *testing.T, doc *cib.Document, ops ...cib.Op) *cib.Document {
	t.Helper()
	next, err := cib.Apply(doc, cib.Request{Ops: ops}, "")
	if err != nil {
		t.Fatal(err)
	}
	return next
}

// The transition that clears an expired failure can be aborted before it restarts the monitor. The next transition must
// then restart a monitor that may still be failing, and must not disturb the resource.
func TestClearFailures_NextTransitionRestartsFailingMonitor(t *testing.T) {
	start, healthy := runResult{ophistory.Start, 1, 0, 100}, runResult{ophistory.Monitor, 2, 0, 101}
	failed := runResult{ophistory.Monitor, 2, ophistory.RCNotRunning, 110}
	restart := []string{"db_monitor_10000"}
	for _, tc := range []struct {
		name    string
		results []runResult
		want    []string
	}{
		{"still failing", []runResult{start, healthy, failed}, restart},
		{"failing since its first run", []runResult{start, failed}, restart},
		{"failing since it was restarted", []runResult{start, healthy, {ophistory.Monitor, 3, ophistory.RCError, 110}}, restart},
		{"healthy again", []runResult{start, failed, {ophistory.Monitor, 2, 0, 120}}, nil},
		{"recovered", []runResult{start, failed, {ophistory.Start, 4, 0, 110}, {ophistory.Monitor, 5, 0, 110}}, nil},
		{"no failure", []runResult{start, healthy}, nil},
	} {
		for _, node := range []string{"1", "far"} {
			t.Run(tc.name+"/"+node, func(t *testing.T) {
				doc := clusterWithHistory(t, node, tc.results...)
				doc = applyOps(t, doc, clearFailures(doc, node, "db")...)
				if e := cib.FindEntry(doc, node, "db", "db_last_failure_0"); e != nil {
					t.Errorf("the history still contains %s", cib.Line(e))
				}
				r, err := sched.Schedule(doc, sched.Options{Now: 1000})
				if err != nil {
					t.Fatal(err)
				}
				var got []string
				for _, s := range r.Graph.Synapses {
					for _, a := range s.Actions {
						if a.Rsc != nil && a.Rsc.ID == "db" {
							got = append(got, a.Key)
						}
					}
				}
				if !slices.Equal(got, tc.want) {
					t.Errorf("actions after the failure was cleared = %v, want %v", got, tc.want)
				}
			})
		}
	}
}

func TestClearFailures_DoesNotRecreateDeletedEntry(t *testing.T) {
	doc := clusterWithHistory(t, "1", runResult{ophistory.Monitor, 2, 0, 101}, runResult{ophistory.Monitor, 2, ophistory.RCError, 110})
	ops := clearFailures(doc, "1", "db")
	doc = applyOps(t, doc, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath("1", "db") + "/lrm_rsc_op[@id='db_monitor_10000']"})
	if _, err := cib.Apply(doc, cib.Request{Ops: ops}, ""); err == nil {
		t.Error("the request was applied after the monitor's entry was deleted, want an error")
	}
}
