package fencer

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/engine/controller"
)

// request is an administrator request that was made on this node and has no response yet.
type request struct {
	controller.FenceRequest
	// dc is the term of the DC to which the request was last sent, or zero if it has not been sent.
	dc term
	// retryAt is when the request is resent to the same DC after a NotDC response. It is zero if no retry is due.
	retryAt time.Time
}

// notDCRetryDelay is the delay before a request is resent to a node that does not know yet that it is the DC.
const notDCRetryDelay = 50 * time.Millisecond

// Request sends an administrator's request to the DC, and resends it whenever the DC changes. It returns the ID that
// the Answer effect will have.
func (c *Core) Request(now time.Time, req controller.FenceRequest) (string, []Effect) {
	c.lastID++
	req.ID = fmt.Sprintf("%d-%s-%d", c.cfg.Self, c.cfg.ID, c.lastID)
	if n := c.named(req.Target); n.Online {
		req.TargetIncarnation = n.Incarnation
	}
	c.requests = append(c.requests, &request{FenceRequest: req})
	c.sendRequestsToNewDC()
	return req.ID, c.advance(now)
}

// Withdraw discards a request whose caller no longer waits for the response. It does not cancel the fencing.
func (c *Core) Withdraw(id string) {
	c.requests = slices.DeleteFunc(c.requests, func(r *request) bool { return r.ID == id })
}

// sendRequestsToNewDC sends each request that the current DC has not received in its current term.
func (c *Core) sendRequestsToNewDC() {
	for _, r := range c.requests {
		if dc := c.currentTerm(); dc == (term{}) || dc == r.dc {
			continue
		}
		// Repeating a confirmation is harmless, but fencing must not be repeated. The former DC may have been lost
		// because it was the target.
		r.Repeated = r.dc != (term{}) && !r.Confirm
		r.dc = c.currentTerm()
		c.sendRequest(r)
	}
}

func (c *Core) sendRequest(r *request) {
	r.retryAt = time.Time{}
	c.send(Send{To: r.dc.node, Kind: kindRequest, request: r.ID}, r.FenceRequest)
}

func (c *Core) retryRequests(now time.Time) {
	for _, r := range c.requests {
		if !r.retryAt.IsZero() && !now.Before(r.retryAt) {
			c.sendRequest(r)
		}
	}
}

// handleAnswer completes a request of this node, or forwards the response to the requesting node. A request ID starts
// with the ID of that node.
func (c *Core) handleAnswer(now time.Time, a controller.FenceAnswer) {
	i := slices.IndexFunc(c.requests, func(r *request) bool { return r.ID == a.ID })
	var node uint32
	switch {
	case i >= 0 && a.Error == controller.NotDC:
		c.requests[i].retryAt = now.Add(notDCRetryDelay)
	case i >= 0:
		c.Withdraw(a.ID)
		c.out = append(c.out, Answer{ID: a.ID, Error: a.Error, Cause: a.Cause})
	default:
		if _, err := fmt.Sscanf(a.ID, "%d-", &node); err == nil && node != c.cfg.Self {
			c.send(Send{To: node, Kind: kindAnswer}, a)
		}
	}
}

// resendAnswers sends the unsent responses to the nodes that are members of a new view. A node that was lost only briefly may
// stay a member under the same DC, and then does not repeat its request.
func (c *Core) resendAnswers() {
	if c.cluster.DC == 0 {
		return
	}
	for _, s := range c.unsentAnswers {
		if c.node(s.To).Online {
			c.out = append(c.out, s)
		}
	}
	c.unsentAnswers = nil
}

// failRequest completes a request with the error that kept it from reaching the DC.
func (c *Core) failRequest(id string, err error) {
	if slices.ContainsFunc(c.requests, func(r *request) bool { return r.ID == id }) {
		c.Withdraw(id)
		c.out = append(c.out, Answer{ID: id, Lost: err})
	}
}
