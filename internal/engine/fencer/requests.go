package fencer

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/engine/controller"
)

// request is what an administrator asked this node for, without an answer yet.
type request struct {
	controller.Ask
	dc    term      // that was asked last
	again time.Time // when the same DC is to be asked again, zero = it was asked
}

// askPause is how long a node is given to learn that it is the DC.
const askPause = 50 * time.Millisecond

// Ask hands an administrator's request to the DC, and to the next one if that is
// lost. It returns the id of the Answer.
func (c *Core) Ask(now time.Time, ask controller.Ask) (string, []Effect) {
	c.next++
	ask.ID = fmt.Sprintf("%d-%s-%d", c.cfg.Self, c.cfg.ID, c.next)
	c.requests = append(c.requests, &request{Ask: ask})
	c.askAgain()
	return ask.ID, c.take(now)
}

// Withdraw forgets a request: nobody waits for its answer any more.
func (c *Core) Withdraw(id string) {
	c.requests = slices.DeleteFunc(c.requests, func(r *request) bool { return r.ID == id })
}

// askAgain asks a DC that is not the one which was asked.
func (c *Core) askAgain() {
	for _, r := range c.requests {
		if dc := c.dc(); dc == (term{}) || dc == r.dc {
			continue
		}
		// A confirmation may be given twice, fencing may not. A DC that had itself
		// fenced is lost by that.
		r.Again = r.dc != (term{}) && !r.Confirm
		r.dc = c.dc()
		c.ask(r)
	}
}

func (c *Core) ask(r *request) {
	r.again = time.Time{}
	c.send(Send{To: r.dc.node, Kind: kindAsk, request: r.ID}, r.Ask)
}

func (c *Core) askLater(now time.Time) {
	for _, r := range c.requests {
		if !r.again.IsZero() && !now.Before(r.again) {
			c.ask(r)
		}
	}
}

// answered brings an answer to the node that asked: its id begins with the
// node's own.
func (c *Core) answered(now time.Time, a controller.FenceAnswer) {
	i := slices.IndexFunc(c.requests, func(r *request) bool { return r.ID == a.ID })
	var node uint32
	switch {
	case i >= 0 && a.Error == controller.NotDC:
		c.requests[i].again = now.Add(askPause)
	case i >= 0:
		c.Withdraw(a.ID)
		c.out = append(c.out, Answer{ID: a.ID, Error: a.Error, Cause: a.Cause})
	default:
		if _, err := fmt.Sscanf(a.ID, "%d-", &node); err == nil && node != c.cfg.Self {
			c.send(Send{To: node, Kind: kindAnswer}, a)
		}
	}
}

// lostDC ends a request that cannot reach the DC.
func (c *Core) lostDC(id string, err error) {
	if slices.ContainsFunc(c.requests, func(r *request) bool { return r.ID == id }) {
		c.Withdraw(id)
		c.out = append(c.out, Answer{ID: id, Lost: err})
	}
}
