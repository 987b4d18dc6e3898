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
	viewInstalledAt time.Time // when view was installed
	doc             *cib.Document
	transitionNum   int // number of the latest transition

	seq     int          // last number given to a Submit, a Fence or a fencing record
	pending map[int]step // submits in progress, with the step that each confirms
	out     []Effect
}

func (c *shared) log(number int, text string) {
	c.out = append(c.out, Note{Text: text, Transition: number})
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
	c.pending[c.seq] = confirms
	r.ID, r.Client, r.User = fmt.Sprintf("%s-%d", c.cfg.UUID, c.seq), "crmd", "hacluster"
	c.out = append(c.out, Submit{Seq: c.seq, Request: r})
	return c.seq
}
