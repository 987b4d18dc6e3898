package controller

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/txn"
)

// settleClaims handles the claims of fenced primaries on the resources that the current transition promotes; see
// package promotionclaim. If another node is to be promoted, the promotion is withheld until the claim's score has been
// removed. After a start of all nodes, that score could otherwise promote outdated data.
func (c *Controller) settleClaims() {
	var settled []promotionclaim.Claim
	var revocations []cib.Op
	for _, claim := range promotionclaim.List(c.doc) {
		promotes := func(a *graph.Action) bool {
			isPartOfPromotion := isOperation(a, ophistory.Promote) || isNotificationOf(a, "pre-promote")
			return isPartOfPromotion && primitiveOf(a.Rsc.ID) == claim.Primitive()
		}
		promotesClaimant := func(a *graph.Action) bool {
			isOnClaimant := a.Node == claim.Node || a.Attr("CRM_meta_physical_host") == claim.Node
			return promotes(a) && !isNotification(a) && isOnClaimant
		}
		if !c.tr.Has(promotes) {
			continue // no other instance gets newer data yet, so the score is still right
		}
		settled = append(settled, claim)
		revocation := promotionclaim.Revoke(c.doc, claim)
		if revocation == nil || c.tr.Has(promotesClaimant) {
			continue
		}
		c.logf("removing the promotion score of %s on %s, "+
			"because that node was fenced and another instance is to be promoted", claim.Primitive(), claim.Node)
		revocations = append(revocations, revocation...)
		c.tr.WithholdFunc(promotes)
	}
	if len(settled) == 0 {
		return
	}
	// The cluster could not repeat a removal that another CIB has replaced, so it counts as an edit.
	removesScore := revocations != nil
	ops := append(revocations, promotionclaim.Forget(c.doc, settled)...)
	c.submitEdit(noStep, txn.Request{View: c.ballot(), Ops: ops, Automatic: !removesScore})
	if removesScore {
		c.mustSchedule = true // for the withheld promotion, even if the request fails
	}
}
