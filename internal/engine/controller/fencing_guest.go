package controller

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// A guest node is not fenced by a device, but by restarting the resource that hosts it. The scheduler plans that
// restart when the connection to the guest fails.

// handleGuestRequest handles a request to fence a guest node. It returns nil if the request is accepted, and the error
// response otherwise. An accepted request only records a failure of the connection, from which the scheduler derives
// the restart.
func (c *fenceCoordinator) handleGuestRequest(now time.Time, req FenceRequest, r fence.Remote) []Effect {
	switch {
	case req.Action == fence.On:
		return refuse(req, "guest node '%s' cannot be unfenced, because guest nodes do not use fence devices", r.Name)
	case r.Host == "" || !c.view.named(r.Router).isClusterNode():
		return refuse(req, "guest node '%s' is not running, so there is nothing to fence", r.Name)
	case req.Confirm || req.Action != fence.Reboot:
		return refuse(req, "guest node '%s' can be powered off only by stopping resource '%s'. "+
			"Run 'pcs resource disable %s'", r.Name, r.ConfiguredHost, r.ConfiguredHost)
	case r.Unmanaged:
		return refuse(req, "guest node '%s' cannot be fenced: that requires restarting resource '%s', "+
			"which is currently unmanaged", r.Name, r.Host)
	case req.Repeated:
		return refuse(req, "the DC was lost during the request. "+
			"Run 'pcs status' to check whether resource '%s' was restarted", r.Host)
	}
	c.guestRequests[r.Name] = append(c.guestRequests[r.Name], req)
	c.submit(noStep, c.failConnection(now, r, "fencing was requested by "+req.Client+" on "+req.Origin)...)
	return nil
}

// failConnection returns the operations that record a failure of a remote node's connection, without waiting for the
// router to detect it.
func (c *fenceCoordinator) failConnection(now time.Time, r fence.Remote, reason string) []cib.Op {
	failure := ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: reason}
	return c.recordConnection(now, r, ophistory.ReportedFailure, failure)
}

// endFencedConnection returns the operations that record the end of the connection to a remote node that was fenced. A
// managed connection fails, so that the cluster recovers it. An unmanaged one is recorded as stopped, as it is when the
// host reboots during maintenance.
func (c *fenceCoordinator) endFencedConnection(now time.Time, r fence.Remote) []cib.Op {
	if r.Unmanaged {
		return c.recordConnection(now, r, ophistory.Stop, ophistory.Outcome{})
	}
	return c.failConnection(now, r, "the node was fenced")
}

// recordConnection returns the operations that add a result to the history of a remote node's connection.
func (c *fenceCoordinator) recordConnection(
	now time.Time, r fence.Remote, operation string, outcome ophistory.Outcome,
) []cib.Op {
	router := c.view.named(r.Router)
	result := ophistory.Result{
		Op: ophistory.Op{
			Operation:     operation,
			TransitionKey: cib.TransitionKey{UUID: cib.NoTransition}.String(),
			Rsc:           graph.Resource{ID: r.Name, Class: "ocf", Provider: "pacemaker", Type: "remote"},
		},
		Outcome:  outcome,
		CallID:   ophistory.LastCallID(c.doc, router.cibID()) + 1,
		RunAt:    now.Unix(),
		RCChange: now.Unix(),
	}
	node := ophistory.Node{ID: router.cibID(), Name: router.Name}
	return ophistory.Changes(c.doc, node, result, ophistory.Agent{}, now.Unix())
}

// guestFenced arranges for pending requests to fence a guest node to get their response when the given Submit
// completes. That Submit marks the guest as down.
func (c *fenceCoordinator) guestFenced(submit int, a *graph.Action) {
	for _, node := range a.Downed {
		c.submitWaiters[submit] = append(c.submitWaiters[submit], c.guestRequests[node]...)
		delete(c.guestRequests, node)
	}
}
