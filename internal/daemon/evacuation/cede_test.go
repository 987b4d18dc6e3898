package evacuation

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

// leftPair describes a pair from which node1 is leaving. Its instance of the database db has stopped.
type leftPair struct {
	record                       postgresql.Record
	mode                         postgresql.Mode
	isPeerStopped, isPeerLeaving bool
	lacksNonce, isInMaintenance  bool
}

func (p leftPair) document(t *testing.T) *cib.Document {
	t.Helper()
	const online = `in_ccm="true" crmd="online" join="member" expected="member"`
	history, shutdown := "", "0"
	if !p.isPeerStopped {
		history = `<lrm_resource id="db" class="ocf" provider="gpcs" type="postgresql"><lrm_rsc_op id="db_last_0" operation="start"
			operation_key="db_start_0" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource>`
	}
	if p.isPeerLeaving {
		shutdown = "1"
	}
	if !p.lacksNonce {
		p.record.Nonce = "1-a-b"
	}
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib have-quorum="1"><configuration>
		<crm_config><cluster_property_set id=%q><nvpair id=%[2]q name=%[2]q value=%q/>
			<nvpair id="m" name="maintenance-mode" value="%[8]t"/></cluster_property_set></crm_config>
		<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
		<resources><clone id="db-clone"><primitive id="db" class="ocf" provider="gpcs" type="postgresql">
			<instance_attributes id="params"><nvpair id="mode" name="synchronous" value=%[4]q/></instance_attributes>
		</primitive></clone></resources><constraints/></configuration>
		<status><node_state id="1" uname="node1" %[5]s/><node_state id="2" uname="node2" %[5]s>
			<transient_attributes id="2"><instance_attributes id="status-2">
				<nvpair id="status-2-shutdown" name="shutdown" value=%q/></instance_attributes></transient_attributes>
			<lrm id="2"><lrm_resources>%s</lrm_resources></lrm></node_state></status></cib>`,
		dbrecord.SetID, dbrecord.Name("db"), p.record.String(), p.mode, online, shutdown, history, p.isInMaintenance))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

var waitsForNode1 = postgresql.Record{Primary: "node2", Standbys: []string{"node1"}}

func TestPendingRecords(t *testing.T) {
	const ifPossible = postgresql.IfPossible
	for name, test := range map[string]struct {
		pair leftPair
		want bool
	}{
		"commits wait for the node":     {leftPair{record: waitsForNode1, mode: ifPossible}, true},
		"the set is empty":              {leftPair{record: postgresql.Record{Primary: "node2"}, mode: ifPossible}, false},
		"the default mode keeps a set":  {leftPair{record: waitsForNode1}, false},
		"the peer is not promoted yet":  {leftPair{record: postgresql.Record{Primary: "node1"}}, true},
		"the promotion is not complete": {leftPair{record: postgresql.Record{Primary: "node2", IsPending: true}}, true},
		"the database is stopped":       {leftPair{record: waitsForNode1, mode: ifPossible, isPeerStopped: true}, false},
		"no witness is needed":          {leftPair{record: waitsForNode1, mode: ifPossible, lacksNonce: true}, false},
		"no monitor runs":               {leftPair{record: waitsForNode1, mode: ifPossible, isInMaintenance: true}, false},
		"the peer leaves too":           {leftPair{record: waitsForNode1, mode: ifPossible, isPeerLeaving: true}, false},
	} {
		if got := pendingRecords(test.pair.document(t), "node1", time.Now()); len(got) > 0 != test.want {
			t.Errorf("%s: pendingRecords() = %v, want a pending record: %v", name, got, test.want)
		}
	}
}

func TestAwaitRecords_EndsAfterClusterIsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const busy = time.Minute
		node := &fakeNode{doc: leftPair{record: waitsForNode1, mode: postgresql.IfPossible}.document(t)}
		began := time.Now()
		got := AwaitRecords(t.Context(), node, "node1", func(context.Context) error {
			time.Sleep(busy)
			return nil
		})
		if waited := time.Since(began); !slices.Equal(got, []string{"db"}) || waited != busy+recordDelay {
			t.Errorf("AwaitRecords() = %v after %v, want [db] after %v", got, waited, busy+recordDelay)
		}
	})
}

func TestIsPeerDone(t *testing.T) {
	for _, test := range []leftPair{{}, {isPeerStopped: true}, {isPeerLeaving: true}, {isPeerStopped: true, isPeerLeaving: true}} {
		want := test.isPeerStopped && test.isPeerLeaving
		if got := IsPeerDone(test.document(t), "node1", time.Now()); got != want {
			t.Errorf("IsPeerDone(stopped: %v, leaving: %v) = %v, want %v", test.isPeerStopped, test.isPeerLeaving, got, want)
		}
	}
}
