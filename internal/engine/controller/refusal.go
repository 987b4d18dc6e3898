package controller

import "time"

// refusal identifies a transition during which a node refused a command.
type refusal struct {
	view       uint64
	transition int
}

// backOffAfterRefusal delays the next scheduler run if a node also refused a command of an earlier transition in this
// view. A node without its lease refuses every start at once, so the DC would otherwise run the scheduler in a busy
// loop.
func (c *Controller) backOffAfterRefusal(now time.Time) {
	last := c.lastRefusal
	c.lastRefusal = refusal{c.view.Number, c.transitionNum}
	if at := now.Add(20 * time.Millisecond); last.view == c.view.Number && last.transition != c.transitionNum && at.After(c.notBefore) {
		c.notBefore = at
	}
}
