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
	const pause = 20 * time.Millisecond
	isRepeated := c.lastRefusal.view == c.view.Number && c.lastRefusal.transition != c.transitionNum
	c.lastRefusal = refusal{c.view.Number, c.transitionNum}
	if until := now.Add(pause); isRepeated && until.After(c.notBefore) {
		c.notBefore = until
	}
}
