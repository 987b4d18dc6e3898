package operations

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/daemon/nodesettings"
)

// changingCluster installs the view next when it gets a request, before it applies that request.
type changingCluster struct {
	Cluster
	doc        *cib.Document
	view, next membership.Ballot
}

func (c *changingCluster) CachedState() (s cluster.State) {
	s.View = &membership.View{Ballot: c.view}
	return s
}

func (c *changingCluster) Document() *cib.Document { return c.doc }

func (c *changingCluster) Submit(_ context.Context, r txn.Request) (_ cib.Version, err error) {
	if c.view = c.next; !r.AppliesInView(c.view.String(), c.view.Node) {
		return cib.Version{}, txn.ErrViewChanged
	}
	c.doc, err = txn.Apply(c.doc, r, "")
	return c.doc.Version(), err
}

type noMetadata struct{ Metadata }

func (noMetadata) Cached(graph.Resource) (a ophistory.Agent) { return a }

func TestResultWriter_KeepsMissingConnectionOfPartitionOutOfNextView(t *testing.T) {
	alone, merged := membership.Ballot{Counter: 4, Node: 1}, membership.Ballot{Counter: 5, Node: 2}
	for name, test := range map[string]struct {
		isQuorate  bool
		callID     int
		next       membership.Ballot
		isRecorded bool
	}{
		"the node has rejoined":   {next: merged},
		"the node is still alone": {next: alone, isRecorded: true},
		"the stop has begun":      {callID: 7, next: merged, isRecorded: true},
		"the node had quorum":     {isQuorate: true, next: merged, isRecorded: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, accepted := &changingCluster{doc: cib.New("pacemaker-3.9", "3.19.0"), view: alone, next: test.next}, &Accepted{}
			op := ophistory.Op{Rsc: graph.Resource{ID: "app"}, Node: "r1", Operation: ophistory.Stop, TransitionKey: "1:2:0:uuid"}
			if !test.isQuorate {
				accepted.markInquorate(op.TransitionKey, alone)
			}
			w := NewResultWriter(ResultOptions{Log: slog.New(slog.DiscardHandler), Node: ophistory.Node{ID: "1", Name: "alone"},
				Cluster: c, Accepted: accepted, Metadata: noMetadata{}, StartState: &nodesettings.StartState{}})
			w.submitResults(t.Context(), "id", []ophistory.Result{{Op: op, CallID: test.callID,
				Outcome: ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecNotConnected}}})
			if got := cib.FindEntry(c.doc, "r1", "app", "app_last_failure_0") != nil; got != test.isRecorded {
				t.Errorf("%s: the failure is recorded: %t, want %t", name, got, test.isRecorded)
			}
		})
	}
}
