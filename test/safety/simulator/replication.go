package simulator

import (
	"fmt"
	"time"

	"gpcs/internal/cib"
)

// The promotable clone behaves like a database whose agent stores its promotion scores permanently. A node that has lost
// its score gets a new one when it replicates from a primary again.

// scoreOf returns the promotion score of a replica. Different scores make the promoted role move back when a node returns.
func scoreOf(index int) *cib.Element {
	set := cib.NewElement("instance_attributes", "id", fmt.Sprintf("scores-%d", index))
	set.AddChild(cib.NewElement("nvpair", "id", fmt.Sprintf("scores-%d-sql", index), "name", "master-"+replicated, "value", fmt.Sprint(10*(index+1))))
	return set
}

func (h *host) hasScore(doc *cib.Document) bool {
	return doc.Section("nodes").FindElement(fmt.Sprintf("node[@id='%d']/instance_attributes/nvpair[@name='master-%s']", h.id, replicated)) != nil
}

// replicate is the part of the agent's monitor that runs on a replica.
func (m *machine) replicate() {
	h, w := m.h, m.h.w
	primary := w.hostOf(promotedRole)
	if primary == nil || !m.active[replicated] || !w.bothWays(h, primary) || h.d == nil || h == w.plan.workloads.outdated {
		return
	}
	if !h.hasScore(h.d.core.Document()) && h.d.core.Open() && h.d.engine.currentView().Quorate {
		node := cib.NewElement("node", "id", h.idText())
		node.AddChild(scoreOf(h.index))
		w.causeFor(promotedRole) // the promoted role may move here
		w.submitChangeVia(h.d, "", cib.Op{Kind: cib.Modify, XML: "<nodes>" + string(cib.Print(node)) + "</nodes>"})
	}
}

// checkReplacedPrimary checks that a primary which was fenced and replaced is not promoted when all nodes start together.
func (w *world) checkReplacedPrimary() {
	l, old := w.plan.workloads, w.hostOf(promotedRole)
	if w.fences == nil || !w.isQuorum(w.membersExcept(old), false) {
		return
	}
	w.logf("FAULT the primary %s hangs", old.name)
	l.outdated = old
	w.destabilize(untilRest)
	old.stall(time.Hour)
	if !w.runUntil(w.now+2*fencingAllowance, func() bool { return w.hostOf(promotedRole) != nil && w.hostOf(promotedRole) != old }) {
		w.fail("no instance was promoted after the loss of %s", old.name)
	}
	w.runUntil(w.now+maxPowerOnDelay, nil)
	for _, h := range w.hosts {
		h.setMains(false)
		w.after(token, func() { h.resetPowerSwitches(); h.applyPower() })
	}
	if w.runUntil(w.now+settleLimit, func() bool { return w.hostOf(promotedRole) != nil }); w.hostOf(promotedRole) == old {
		w.fail("%s is promoted again, although it was replaced and has not replicated since", old.name)
	}
	l.outdated = nil
	w.awaitRest()
}
