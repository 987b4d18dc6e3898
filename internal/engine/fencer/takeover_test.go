package fencer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/engine/controller"
)

// repeatJob returns a cluster in which n2 is fencing n1 for n1, the former DC. n2 has become the DC and has ordered the
// fencing of target.
func repeatJob(t *testing.T, target string) *testCluster {
	t.Helper()
	c := newTestCluster(t, 3, board, bannedOnN1)
	c.fence("n1", 0)
	c.wantLog("n2 off n1 with board")
	if !c.inForce(2) {
		t.Fatal("the job is not in force")
	}
	c.lose(1)
	c.dc = 2
	c.fence(target, 0)
	return c
}

// fenceLostNode returns a cluster in which n2 is fencing n5 for n1. The CIB has the last membership of n5, which is lost.
func fenceLostNode(t *testing.T, device string) *testCluster {
	t.Helper()
	c := newTestCluster(t, 5, device, bannedOnN1)
	c.doc = c.modifiedCIB(`<status><node_state id="5" uname="n5" incarnation="14-1"/></status>`)
	c.lose(5)
	c.fence("n5", 0)
	c.inForce(2)
	c.wantLog("n2 off n5 with board")
	return c
}

func TestCore_ReportsFencingOfLostNodeToNextDC(t *testing.T) {
	fabric := strings.Replace(board, "</primitive>",
		`<meta_attributes id="m"><nvpair id="mp" name="provides" value="unfencing"/></meta_attributes></primitive>`, 1)
	for _, tc := range []struct {
		name, device string
		want         bool
	}{
		{"power device", board, true},
		{"SBD disk", strings.Replace(board, "fence_x", "fence_sbd", 1), false},
		{"fabric device", fabric, false},
	} {
		c := fenceLostNode(t, tc.device)
		c.finishDevice(2, true)
		c.dc = 3
		c.lose(1)
		if got := slices.Contains(c.log, "n3 result: n5 14"); got != tc.want {
			t.Errorf("%s: the next DC got the result = %t, want %t", tc.name, got, tc.want)
		}
	}
}

func TestCore_JobAwaitsFormerDCsJob(t *testing.T) {
	t.Run("the new DC accepts the result", func(t *testing.T) {
		c := repeatJob(t, "n1")
		c.pass(5 * time.Second)
		c.wantLog()
		c.finishDevice(2, true)
		c.pass(proofDeliveryTime / 2)
		c.step(2, func(f *Core, now time.Time) []Effect { return f.Controller(now, controller.StopFencing{Seq: 1}) })
		c.pass(5 * time.Second)
		c.wantLog("n2 result: n1 10", "n2 result: n1 10")
	})
	t.Run("the new DC cannot use the result", func(t *testing.T) {
		c := repeatJob(t, "n1")
		c.finishDevice(2, true)
		c.log = nil
		c.pass(proofDeliveryTime + formerJobPollInterval)
		c.wantLog("n2 off n1 with board")
	})
	t.Run("the former job fails", func(t *testing.T) {
		c := repeatJob(t, "n1")
		c.finishDevice(2, false)
		c.wantLog()
		c.pass(formerJobPollInterval)
		c.wantLog("n2 off n1 with board")
	})
	t.Run("the DC has restarted", func(t *testing.T) {
		c := newTestCluster(t, 3, board, bannedOnN1)
		c.fence("n3", 0)
		c.inForce(2)
		c.alive[0], c.cores[0] = 20, New(Config{Self: 1, Name: "n1", ID: "restart"})
		c.tickAll()
		c.fence("n3", 0)
		c.finishDevice(2, true)
		c.pass(proofDeliveryTime / 2)
		if len(c.running) != 0 {
			t.Errorf("%d devices run, log %q; want none", len(c.running), c.log)
		}
	})
	t.Run("the former job has not reached its device", func(t *testing.T) {
		c := newTestCluster(t, 3, board, bannedOnN1)
		c.fence("n1", 0)
		c.lose(1)
		c.dc = 2
		c.fence("n1", 0)
		c.wantLog("n2 off n1 with board", "n2 off n1 with board")
	})
	t.Run("the CIB lacks the membership of the lost target", func(t *testing.T) {
		c := newTestCluster(t, 5, board, bannedOnN1)
		c.lose(5)
		c.fence("n5", 0)
		c.inForce(2)
		c.lose(1)
		c.dc = 2
		c.fence("n5", 0)
		c.wantLog("n2 off n5 with board", "n2 off n5 with board")
	})
	t.Run("the CIB has the membership of the lost target", func(t *testing.T) {
		c := fenceLostNode(t, board)
		c.lose(1)
		c.dc = 2
		c.fence("n5", 0)
		c.wantLog()
	})
	t.Run("the wait counts towards the timeout", func(t *testing.T) {
		c := repeatJob(t, "n1")
		c.pass(4 * time.Second)
		c.finishDevice(2, false)
		c.pass(formerJobPollInterval)
		if got := c.running[0].Job.TimeoutMS; got != 5900 {
			t.Errorf("timeout after a wait of 4.1 s = %d ms, want 5900 of 10000", got)
		}
	})
	t.Run("the former job outlasts the timeout", func(t *testing.T) {
		c := repeatJob(t, "n1")
		c.pass(10 * time.Second)
		c.wantLog("n3 off n1 with board")
	})
	t.Run("a view forms during the wait", func(t *testing.T) {
		c := repeatJob(t, "n1")
		c.forming = 2
		c.pass(2 * formerJobPollInterval)
		if len(c.running) != 1 || !c.cores[1].Fencing("n1") {
			t.Errorf("%d devices run, log %q; want only the former job, and a waiting plan", len(c.running), c.log)
		}
	})
	t.Run("the former job fails while a view forms", func(t *testing.T) {
		c := repeatJob(t, "n1")
		c.forming = 2
		c.finishDevice(2, false)
		c.pass(formerJobPollInterval)
		if len(c.running) != 0 || c.cores[1].Fencing("n1") {
			t.Errorf("%d devices run, log %q; want none, and an ended plan", len(c.running), c.log)
		}
	})
	t.Run("another target", func(t *testing.T) {
		repeatJob(t, "n3").wantLog("n2 off n3 with board")
	})
}
