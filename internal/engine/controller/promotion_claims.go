package controller

import (
	"fmt"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/txn"
)

// settleClaims handles the claims of fenced primaries on the resources that the current transition promotes; see package promotionclaim. If
// another node is to be promoted, the promotion is withheld until the claim's score has been removed.
func (c *Controller) settleClaims() {
	var settled []promotionclaim.Claim
	var ops []cib.Op
	for _, claim := range promotionclaim.List(c.doc) {
		promotes := func(a *graph.Action) bool {
			return a.Kind == graph.RscOp && primitiveOf(a.Rsc.ID) == claim.Primitive() &&
				(a.Operation == ophistory.Promote || isNotification(a) && eventOf(a) == "pre-promote")
		}
		if !c.tr.Has(promotes) {
			continue
		}
		settled = append(settled, claim)
		revocation := promotionclaim.Revoke(c.doc, claim)
		if revocation == nil || c.tr.Has(func(a *graph.Action) bool {
			return promotes(a) && !isNotification(a) && (a.Node == claim.Node || a.Attr("CRM_meta_physical_host") == claim.Node)
		}) {
			continue
		}
		c.log(c.transitionNum, fmt.Sprintf("removing the promotion score of %s on %s, because that node was fenced and another instance is to be promoted",
			claim.Primitive(), claim.Node))
		ops = append(ops, revocation...)
		c.tr.WithholdFunc(promotes)
	}
	if len(settled) == 0 {
		return
	}
	// The cluster could not repeat a removal that another CIB has replaced, so it counts as an edit.
	c.submitEdit(step{}, txn.Request{View: c.ballot(), Ops: append(ops, promotionclaim.Forget(c.doc, settled)...), Automatic: ops == nil})
	c.dirty = c.dirty || ops != nil
}
