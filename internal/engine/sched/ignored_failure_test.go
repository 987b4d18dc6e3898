package sched_test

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
	operation  string
	intervalMS int64
	callID, rc int
	at         int64
}

var nodeNames = map[string]string{"1": "n1", "far": "far"}

// clusterWithHistory returns a CIB in which db has the given results on node, which is the cluster node "1" or the
// remote node "far". Its failures expire after 60 s.
func clusterWithHistory(t *testing.T, node string, results ...runResult) *cib.Document {
	t.Helper()
	doc := applyOps(t, cib.New("pacemaker-3.9", "3.16.1"), cib.Op{Kind: cib.Modify, XML: `<cib have-quorum="1"><configuration>
		<crm_config><cluster_property_set id="o">
			<nvpair id="o-f" name="stonith-enabled" value="false"/><nvpair id="o-p" name="enable-startup-probes" value="false"/>
		</cluster_property_set></crm_config>
		<nodes><node id="1" uname="n1"/></nodes>
		<resources>
			<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
			<primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
				<meta_attributes id="m"><nvpair id="m-t" name="failure-timeout" value="60"/></meta_attributes>
				<operations>
					<op id="db-10" name="monitor" interval="10s" timeout="20s" on-fail="ignore"/>
					<op id="db-30" name="monitor" interval="30s" timeout="20s" on-fail="ignore"/>
				</operations>
			</primitive>
		</resources>
		<constraints><rsc_location id="l" rsc="db" node="` + nodeNames[node] + `" score="INFINITY"/></constraints>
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
	return addResults(t, doc, node, results...)
}

func addResults(t *testing.T, doc *cib.Document, node string, results ...runResult) *cib.Document {
	t.Helper()
	for _, r := range results {
		op := ophistory.Op{Rsc: graph.Resource{ID: "db", Class: "ocf", Provider: "heartbeat", Type: "Dummy"},
			Operation: r.operation, IntervalMS: r.intervalMS, TransitionKey: fmt.Sprintf("%d:1:0:u", r.callID),
			Attrs: []value.Attr{{Name: "CRM_meta_timeout", Value: "20000"}, {Name: "CRM_meta_on_fail", Value: "ignore"}}}
		result := ophistory.Result{Op: op, Outcome: ophistory.Outcome{RC: r.rc}, CallID: r.callID, RunAt: r.at}
		doc = applyOps(t, doc, ophistory.Changes(doc, ophistory.Node{ID: node, Name: nodeNames[node]}, result, ophistory.Agent{}, r.at)...)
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

// scheduledForDB returns the keys of the actions that the scheduler plans for the resource db, sorted.
func scheduledForDB(t *testing.T, doc *cib.Document) (keys []string) {
	t.Helper()
	r, err := sched.Schedule(doc, sched.Options{Now: 1000})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range r.Graph.Synapses {
		for _, a := range s.Actions {
			if a.Rsc != nil && a.Rsc.ID == "db" {
				keys = append(keys, a.Key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}

func monitorResult(intervalS int64, callID, rc int, at int64) runResult {
	return runResult{ophistory.Monitor, 1000 * intervalS, callID, rc, at}
}

// Monitors whose failures are ignored keep running. The scheduler must not restart them before their failures expire,
// because each restart reports a new failure and so causes another transition.
func TestSchedule_DoesNotRestartFailingIgnoredMonitors(t *testing.T) {
	start := runResult{ophistory.Start, 0, 1, 0, 100}
	fastOK, slowOK := monitorResult(10, 2, 0, 101), monitorResult(30, 3, 0, 101)
	fastFails, slowFails := monitorResult(10, 2, ophistory.RCError, 990), monitorResult(30, 3, ophistory.RCError, 991)
	for _, tc := range []struct {
		name    string
		results []runResult
		want    []string
	}{
		{"both failed later", []runResult{start, fastOK, slowOK, fastFails, slowFails}, nil},
		{"both failed at once", []runResult{start, fastFails, slowFails}, nil},
		{"one is healthy again", []runResult{start, fastFails, slowFails, monitorResult(30, 3, 0, 995)}, nil},
		{"one has not run", []runResult{start, fastFails}, []string{"db_monitor_30000"}},
		{"the failure has expired", []runResult{start, slowOK, monitorResult(10, 2, ophistory.RCError, 110)},
			[]string{"db_clear_failcount_0", "db_monitor_10000"}},
	} {
		for node := range nodeNames {
			if got := scheduledForDB(t, clusterWithHistory(t, node, tc.results...)); !slices.Equal(got, tc.want) {
				t.Errorf("%s on node %s: actions = %v, want %v", tc.name, node, got, tc.want)
			}
		}
	}
}
