package executor

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/lrm"
)

func (e *Executor) save(entry lrm.Entry) error {
	if e.opts.Store == nil {
		return nil
	}
	err := e.opts.Store.Save(entry)
	if err != nil {
		e.log.Error("failed to save the operation record", "rsc", entry.Rsc.ID, "err", err)
	}
	return err
}

// Document submits the operation record if this node has joined, and applies cleanups to it; see lrm.Core.Document.
// If the node has rejoined, Document first closes its managed connections to remote nodes. It calls current under a
// lock, so that concurrent callers cannot deliver CIBs out of order.
func (e *Executor) Document(current func() (doc *cib.Document, nodeID, membershipID string)) {
	e.documentMu.Lock()
	defer e.documentMu.Unlock()
	doc, nodeID, membershipID := current()
	if e.membershipID != "" && e.membershipID != membershipID && e.opts.DisconnectRemotes != nil {
		e.step((*lrm.Core).CancelConnectionMonitors)
		e.opts.DisconnectRemotes()
	}
	e.membershipID = membershipID
	e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.Document(now, doc, nodeID, membershipID) })
}

// Submitted tells the executor that the cluster has applied the operation record. Call Document next.
func (e *Executor) Submitted() {
	e.step(func(c *lrm.Core, _ lrm.Now) []lrm.Effect { c.Submitted(); return nil })
}

// Resubmit submits the operation record again and probes the resources in it.
func (e *Executor) Resubmit() { e.step((*lrm.Core).Resubmit) }

// Left records that this node has left the cluster cleanly.
func (e *Executor) Left() { e.step((*lrm.Core).Left) }

// Active returns the resources that may be active according to the operation record.
func (e *Executor) Active() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.core.Active()
}

// ActiveResources is like Active, but also returns the agents.
func (e *Executor) ActiveResources() []graph.Resource {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.core.ActiveResources()
}

// Unprobed returns the active resources that the CIB shows as stopped; see lrm.Core.Unprobed.
func (e *Executor) Unprobed() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.core.Unprobed()
}

// Joined reports whether the cluster has received the operation record.
func (e *Executor) Joined() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.core.Joined()
}

// RecordState returns the state of the operation record.
func (e *Executor) RecordState() lrm.RecordState {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.core.RecordState()
}
