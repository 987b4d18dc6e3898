package simulator

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// failure returns the CIB operations with which n2 records that an operation of web on a node has failed.
func (c *customCluster) failure(node, operation string, status cib.ExecStatus) []cib.Op {
	c.t.Helper()
	op, ok := c.ordered[node+" web_monitor_10000"]
	if !ok {
		c.t.Fatalf("web has no monitor on %s", node)
	}
	if operation != ophistory.Monitor {
		op.Operation, op.IntervalMS = operation, 0
	}
	return c.resultOps("n2", ophistory.Result{Op: op,
		Outcome: ophistory.Outcome{RC: ophistory.RCError, Status: status}})
}

// resultOps returns the CIB operations with which a member records r as its latest result.
func (c *customCluster) resultOps(member string, r ophistory.Result) []cib.Op {
	now := c.wall().Unix()
	r.CallID, r.RunAt, r.RCChange = 1000, now, now
	return ophistory.Batch(c.cib(), ophistory.Node{ID: c.nodeID(member), Name: member}, []ophistory.Result{r},
		func(ophistory.Op) ophistory.Agent { return ophistory.Agent{} }, now)
}

// startSite returns a cluster with the group of disk and web, and with job, which is ordered after the group.
func startSite(t *testing.T) *customCluster {
	t.Helper()
	return startCluster(t, clusterSpec{members: 2, options: []string{noFencing},
		resources:   group("site", resource("disk"), resource("web")) + resource("job"),
		constraints: ordered("site", "job") + prefers("job", "n2", 50)})
}

func TestController_RefreshDoesNotRestartDependents(t *testing.T) {
	for _, refreshed := range []string{"disk", "web"} {
		t.Run(refreshed, func(t *testing.T) {
			c := startSite(t)
			c.refresh(controller.Refresh{Resource: refreshed})
			c.awaitIdle()
			c.wantInOrder("n1 " + refreshed + "_monitor_0")
			c.wantNone("_stop_0")
		})
	}
}

// A resource that is found on a second node stops at once, even if a probe of the group before it hangs.
func TestController_DuplicateStopsDespiteProbeOfDependency(t *testing.T) {
	c := startSite(t)
	c.slow["web_monitor_0"] = true
	c.hostNamed("n1").machine.active["job"] = true
	op := c.ordered["n2 job_monitor_10000"]
	op.Operation, op.IntervalMS = ophistory.Start, 0
	c.change(append(c.forget(controller.Refresh{Resource: "web"}), c.resultOps("n1", ophistory.Result{Op: op})...)...)
	c.wantHeld("n1 web_monitor_0", "n2 web_monitor_0")
	c.wantInOrder("n1 job_stop_0")
	c.wantInOrder("n2 job_stop_0")
}

// No cleanup or refresh may allow the resources of an unreachable remote node to start elsewhere before the node is
// fenced or probed.
func TestForget_DoesNotUnblockUnreachableRemoteNode(t *testing.T) {
	for name, forgotten := range map[string]controller.Refresh{
		"cleanup": {Failed: true}, "refresh": {},
		"cleanup of the connection": {Resource: "far", Failed: true}, "refresh of the resource": {Resource: "web"},
	} {
		for _, ends := range []string{"fenced", "reached again", "reached again without fencing"} {
			t.Run(name+"/"+ends, func(t *testing.T) {
				c := startWebOn(t, "far", fmt.Sprint("stonith-enabled=", !strings.HasSuffix(ends, "without fencing")))
				c.slow["off"] = true
				c.setBlocked("far", true)
				c.submit(c.failure("far", ophistory.Monitor, cib.ExecNotConnected)...)
				c.breakConnection("far")
				c.react()
				c.change(append(c.forget(forgotten), fence.Forget(c.cib(), "")...)...)
				c.waitForRechecks()
				c.wantOn("web", "far")
				if ends == "fenced" {
					c.releaseAll()
					c.waitUntil("web runs on a member", func() bool { return c.hostOf("web") != nil })
					return
				}
				c.makeReachable("far")
				c.wait(10 * token)
				c.wantOn("web", "far")
			})
		}
	}
}

// A lost member stays unclean after any cleanup or refresh, and after a change of the DC.
func TestForget_DoesNotUnblockLostMember(t *testing.T) {
	for name, forgotten := range map[string]controller.Refresh{
		"cleanup": {Failed: true}, "refresh": {}, "refresh on the node": {Resource: "web", Node: "n2"},
	} {
		t.Run(name, func(t *testing.T) {
			c := startWebOn(t, "n2")
			c.slow["off"], c.slow["web_stop_0"] = true, true
			c.change(c.failure("n2", ophistory.Monitor, cib.ExecTimeout)...)
			c.setBlocked("n2", true)
			c.awaitLoss("n2")
			c.react()
			c.refresh(forgotten)
			c.wait(10 * token)
			c.replaceDC()
			c.waitForRechecks()
			c.wantNone("web_start_0")
			c.releaseAll()
			c.waitUntil("web has moved", func() bool { return c.where("web") != "" && c.where("web") != "n2" })
		})
	}
}

// Refreshing an unreachable remote or guest node fails with an error that names the resource which may be active.
func TestForget_RejectsUnreachableRemoteNode(t *testing.T) {
	for _, node := range []string{"far", "inner"} {
		t.Run(node, func(t *testing.T) {
			c := startWebOn(t, node)
			if ops := c.forget(controller.Refresh{Node: node}); len(ops) == 0 {
				t.Error("Forget() selects nothing while the node is connected, want its history")
			}
			c.slow["off"], c.slow["vm_stop_0"] = true, true
			c.hostNamed(node).kill()
			c.react()
			gone, ops, err := controller.Forget(c.cib(), c.wall().Unix(), controller.Refresh{Node: node})
			if err == nil || !strings.Contains(err.Error(), "'web' may run there") || len(ops) > 0 {
				t.Errorf("Forget() = %v, %v, want an error that names web", gone, err)
			}
		})
	}
}
