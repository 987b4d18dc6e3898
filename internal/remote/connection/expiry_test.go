package connection

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
)

// withHistory passes the core a CIB in which the resource a has the given results on r1.
func (k *fixture) withHistory(results ...ophistory.Result) {
	k.t.Helper()
	doc := cib.New("pacemaker-3.9", "3.16.1")
	for _, r := range results {
		var err error
		if doc, err = txn.Apply(doc, txn.Request{Ops: ophistory.Changes(doc, ophistory.Node{}, r, ophistory.Agent{}, 1)}, ""); err != nil {
			k.t.Fatal(err)
		}
	}
	k.expect(k.core.Document(k.now, doc))
}

func TestCore_ReportsFailureAgainAfterItExpires(t *testing.T) {
	monitor := op(ophistory.Monitor, 5000)
	monitor.TransitionKey = "1:2:0:u"
	started := ophistory.Result{Op: op(ophistory.Start, 0)}
	failed := ophistory.Result{Op: monitor, Outcome: ophistory.Outcome{RC: ophistory.RCNotRunning}}
	for _, tc := range []struct {
		name       string
		meanwhile  func(k *fixture)
		wantReport bool
	}{
		{"not expired", func(k *fixture) { k.withHistory(started, failed) }, false},
		{"expired", func(k *fixture) { k.withHistory(started) }, true},
		{"cleaned up", func(k *fixture) { k.withHistory() }, false},
		{"expired, then cleaned up", func(k *fixture) { k.withHistory(started); k.withHistory() }, false},
		{"expired, then healthy", func(k *fixture) {
			k.withHistory(started)
			k.expect(k.result(1, 5, monitor, 0), "report a monitor 5000: 0 complete")
		}, false},
		{"expired, then restarted", func(k *fixture) {
			k.withHistory(started)
			k.expect(k.core.Do(k.now, monitor), "send 1 exec a monitor")
		}, false},
		{"expired, then cancelled", func(k *fixture) {
			k.withHistory(started)
			k.expect(k.core.Cancel(k.now, "r1", "a", ophistory.Monitor, 5000), "send 1 cancel a monitor")
		}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			k := newFixture(t)
			k.up(1)
			k.expect(k.core.Do(k.now, monitor), "send 1 register a", "send 1 exec a monitor")
			k.expect(k.reply(1, 5))
			k.expect(k.result(1, 5, monitor, ophistory.RCNotRunning), "report a monitor 5000: 7 complete")
			k.withHistory(started, failed)
			tc.meanwhile(k)
			k.tick(4 * time.Second)
			if tc.wantReport {
				k.tick(time.Second, "report a monitor 5000: 7 complete")
			}
			k.tick(4 * time.Second)
		})
	}
}
