package lrm

import (
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
)

// The command that restarts the monitor of an expired failure can be lost. The old monitor must then report the failure.
func TestCore_ReportsFailureAgainAfterItExpires(t *testing.T) {
	for _, tc := range []struct {
		name       string
		rc         int  // exit code of the monitor after its failure
		keepStart  bool // the CIB keeps the rest of the history
		wantReport int
	}{
		{"still failing", ophistory.RCNotRunning, true, 1},
		{"recovered", ophistory.RCOK, true, 0},
		{"cleanup, which is followed by a probe", ophistory.RCNotRunning, false, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			n := newTestNode(t)
			monitor := func() {
				n.wait(10 * time.Second)
				n.end(ophistory.Outcome{RC: tc.rc})
			}
			n.run(ophistory.Start, ophistory.RCOK)
			n.run(ophistory.Monitor, ophistory.RCNotRunning)
			monitor()
			n.deliverCIB(n.results...)
			start := n.results[0]
			n.results = nil
			if monitor(); len(n.results) != 0 {
				t.Fatalf("results before the expiry = %+v, want none", n.results)
			}
			if tc.keepStart {
				n.deliverCIB(start)
			} else {
				n.deliverCIB()
			}
			monitor()
			monitor()
			if len(n.results) != tc.wantReport {
				t.Errorf("results after the expiry = %+v, want %d", n.results, tc.wantReport)
			}
		})
	}
}
