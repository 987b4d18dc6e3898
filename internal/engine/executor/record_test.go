package executor

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// A connection that outlives its node's membership must be closed, and its monitor must not report that as a failure.
func TestDocument_ClosesRemoteConnectionsAfterRejoin(t *testing.T) {
	withTestBed(t, func(b *testBed) {
		closed := 0
		b.opts.DisconnectRemotes = func() { closed++ }
		deliver := func(membershipID string) {
			b.Document(func() (*cib.Document, string, string) { return cib.New("pacemaker-3.9", "3.16.1"), "1", membershipID })
		}
		connection := op("far", ophistory.Monitor, 10*time.Second)
		connection.Rsc = graph.Resource{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}
		deliver("7-1")
		b.Do(connection)
		b.Do(op("db", ophistory.Monitor, 10*time.Second))
		time.Sleep(2 * time.Second)
		b.drainResults()
		b.drainActions()

		if deliver("7-1"); closed != 0 {
			t.Errorf("connections were closed %d times in one membership, want 0", closed)
		}
		if deliver("7-2"); closed != 1 {
			t.Errorf("connections were closed %d times after a rejoin, want 1", closed)
		}
		b.setOutcome(rc(ophistory.RCNotRunning))
		time.Sleep(11 * time.Second)
		b.want("db_monitor_10000 7", "db monitor")
	})
}
