package controller

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/graph"
	"gpcs/internal/fence"
)

// Node 2 is lost, its fencing ends without a proof, and it rejoins.
func TestFencingStandby_CountsUnprovenReset(t *testing.T) {
	failed := fence.Ended{Failures: []string{"the agent timed out"}, Cause: fence.TimedOut}
	for _, tc := range []struct {
		name                          string
		ended                         fence.Ended
		sameDaemon, requested, nextDC bool
		away                          time.Duration
		want                          bool
	}{
		{name: "agent fails", ended: failed, want: true},
		{name: "agent fails, and the DC changes", ended: failed, nextDC: true, want: true},
		{name: "node is back during the wait", ended: fence.Ended{Spared: true}, want: true},
		{name: "disk job is aborted", ended: abortedPlan, want: true},
		{name: "node is back before the device has run", ended: fence.Ended{Spared: true, Untouched: true}},
		{name: "no device", ended: fence.Ended{Cause: fence.NoDevice}},
		{name: "no device, and the DC changes", ended: fence.Ended{Cause: fence.NoDevice}, nextDC: true},
		{name: "daemon has survived", ended: failed, sameDaemon: true},
		{name: "administrator's request", ended: failed, requested: true},
		{name: "node is back after the period", ended: failed, away: 2 * time.Hour},
	} {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		b.change(setOptions(`<nvpair id="t" name="fencing-standby-threshold" value="1"/>`))
		if tc.requested {
			b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot, Client: "stonith_admin.1"}))
		}
		b.graphs = []*graph.Graph{fenceThenStart()}
		b.do(b.c.View(b.now, view(2, node(1), lost(2))))
		returned := node(2)
		if returned.Since = 3; !tc.sameDaemon {
			returned.Incarnation++
		}
		if tc.ended.Spared { // the join waits for the end of the plan, and is then recorded with the same event
			b.do(b.c.View(b.now, view(3, node(1), returned)))
		}
		b.do(b.c.Ended(b.now, b.fenced[0].Seq, tc.ended))
		if b.now = b.now.Add(tc.away); tc.nextDC {
			b.do(b.c.View(b.now, View{}))
		}
		b.do(b.c.View(b.now, view(3, node(1), returned)))

		want := fencingstandby.Brake{}
		if tc.want {
			want = fencingstandby.Brake{Fencings: 1, Stage: fencingstandby.Standby, Unproven: true}
		}
		if got := fencingstandby.Stored(cib.Nodes(b.doc)[1]); got != want {
			t.Errorf("%s: brake = %+v, want %+v", tc.name, got, want)
		}
		if got := fence.CountRepeated(b.doc, "n2", time.Hour); got != want.Fencings {
			t.Errorf("%s: the ledger has %d resets, want %d", tc.name, got, want.Fencings)
		}
		_, hasSuccess := fence.LastSuccess(b.doc, "n2")
		if state := cib.NodeState(b.doc, "2"); hasSuccess || cib.FencedIncarnation(state) != "" || !cib.RecordedUp(state) {
			t.Errorf("%s: want n2 to be a member without a proof:\n%s", tc.name, cib.Print(b.doc.Find("status")))
		}
		if err := fence.Verify(fence.Records(b.doc)); err != nil {
			t.Errorf("%s: %v", tc.name, err)
		}
	}
}

// A threshold that is set later counts the earlier fencings too, so the requester matters without one.
func TestFencing_KeepsRequesterOfEarlierDC(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.do(b.c.View(b.now, View{}))
	b.change(fence.MarkPending(fence.Record{ID: "earlier-1", Target: "n2", Action: fence.Reboot, Origin: "n1", Client: "stonith_admin.1"}))
	b.graphs = []*graph.Graph{fenceThenStart()}
	b.do(b.c.View(b.now, view(2, node(1), lost(2))))
	b.do(b.c.Proven(b.now, b.fenced[0].Seq, fence.Proven{Proof: "off", Delegate: "n1"}))
	if r, _ := fence.LastSuccess(b.doc, "n2"); r.Client != "stonith_admin.1" {
		t.Errorf("the record is %+v, want the administrator's client", r)
	}
}
