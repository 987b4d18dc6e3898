package controller

import (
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
// only after the silence timeout, so that a short pause does not cause fencing. The attribute is never stored, because
// it must not outlive a reboot.
func (c *Controller) withQuorumLoss(now time.Time, doc *cib.Document) *cib.Document {
	if policy := c.options(now).policy; c.quorumLostAt.IsZero() || policy != "fence" && policy != "suicide" {
		return doc
	}
	if at := c.quorumLostAt.Add(c.cfg.SilenceTimeout); now.Before(at) {
		if at.Before(c.recheckAt) {
			c.recheckAt = at
		}
		return doc
	}
	doc = doc.Copy()
	doc.Root().CreateAttr("no-quorum-panic", "true")
	return doc
}
