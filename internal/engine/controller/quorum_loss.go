package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
)

// trackQuorumLoss records when this node loses quorum. It must be called after c.view has changed.
func (c *Controller) trackQuorumLoss(now time.Time, before View) {
	switch {
	case c.view.Quorate:
		c.quorumLostAt = time.Time{}
	case before.Quorate:
		c.quorumLostAt = now
	}
}

// withQuorumLoss returns the scheduler's input for no-quorum-policy=fence. The scheduler treats that policy as "stop"
// unless the attribute no-quorum-panic says that the partition has lost a quorum that it had. The attribute is added
// only when the absent nodes could be fenced too, because they may be about to rejoin. It is never stored, because it
// must not outlive a reboot.
func (c *Controller) withQuorumLoss(now time.Time, doc *cib.Document) *cib.Document {
	policy := c.options(now).policy
	fencesItself := policy == "fence" || policy == "suicide"
	if !fencesItself || c.quorumLostAt.IsZero() {
		return doc
	}
	last := slices.MaxFunc(c.view.Nodes, func(a, b Node) int { return a.FenceAfter.Compare(b.FenceAfter) })
	if now.Before(last.FenceAfter) {
		c.recheckBy(last.FenceAfter)
		return doc
	}
	doc = doc.Copy()
	doc.Root().CreateAttr("no-quorum-panic", "true")
	return doc
}
