package controller

import (
	"fmt"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// shared is the state that the Controller and its fenceCoordinator have in common:
// what this node knows about the cluster, and the effects of the current event.
// Only the Controller changes cfg, view, viewInstalledAt, doc and transitionNum.
type shared struct {
	cfg             Config
	view            View
	viewInstalledAt time.Time     // when view was installed
	doc             *cib.Document // the latest CIB; nil until the first one has arrived
	transitionNum   int           // number of the latest transition

	// seq is the last number that was given to a Submit, a Fence or a fencing record. It never decreases.
	seq int
	// pendingSubmits holds the Submit effects without an outcome, by seq, with the step that each confirms. submitEdit
	// adds entries, and Submitted removes them. While there are any, doc may lack the DC's own changes, so the
	// scheduler does not run.
	pendingSubmits map[int]step
	// out collects the effects of the current event. flushEffects clears it.
	out []Effect
}

// isActiveDC reports whether this node is the DC and has a CIB. Otherwise the controller only observes.
func (c *shared) isActiveDC() bool { return c.view.DC && c.doc != nil }

// stateOf returns the node_state of a cluster node in the current CIB, or nil.
func (c *shared) stateOf(n Node) *cib.Element { return cib.NodeState(c.doc, n.cibID()) }

// noTransition is the number for a log message that concerns no transition.
const noTransition = 0

// log emits a log message about the transition with the given number.
func (c *shared) log(number int, text string) {
	c.out = append(c.out, Note{Text: text, Transition: number})
}

// logf emits a log message about the latest transition.
func (c *shared) logf(format string, args ...any) {
	c.log(c.transitionNum, fmt.Sprintf(format, args...))
}

// submit emits a Submit effect and returns its sequence number. The outcome confirms or fails the given step.
//
// The request outlasts a change of the view, but not of the DC. A stalled DC submits it late, and the next DC may have
// started resources meanwhile, whose history it must not erase.
func (c *shared) submit(confirms step, ops ...cib.Op) int {
	return c.submitRequest(confirms, txn.Request{View: txn.AnyViewOf(c.view.Self), Ops: ops})
}

// submitRequest is like submit, for a request that the cluster would repeat if it were discarded.
func (c *shared) submitRequest(confirms step, r txn.Request) int {
	r.Automatic = true
	return c.submitEdit(confirms, r)
}

// submitEdit is like submitRequest, but leaves r.Automatic as it is.
func (c *shared) submitEdit(confirms step, r txn.Request) int {
	c.seq++
	c.pendingSubmits[c.seq] = confirms
	r.ID = fmt.Sprintf("%s-%d", c.cfg.UUID, c.seq)
	r.Client = "crmd"
	r.User = "hacluster"
	c.out = append(c.out, Submit{Seq: c.seq, Request: r})
	return c.seq
}

// selfName returns the name of this node.
func (c *shared) selfName() string { return c.view.self().Name }
