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
	// sentIn is the term of the DC to which the request was last sent. It is noTerm until there is a DC.
	sentIn term
	// retryAt is when the request is resent to the same DC after a NotDC response. It is zero if no retry is due.
	retryAt time.Time
}

// notDCRetryDelay is the delay before a request is resent to a node that does not know yet that it is the DC.
const notDCRetryDelay = 50 * time.Millisecond

// Request sends an administrator's request to the DC, and resends it whenever the DC changes. It returns the ID that
// the Answer effect will have.
func (c *Core) Request(now time.Time, req controller.FenceRequest) (string, []Effect) {
	req.ID = fmt.Sprintf("%d-%s", c.cfg.Self, c.newID()) // see forwardAnswer
	if n := c.nodeByName(req.Target); n.Online {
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
	current := c.currentTerm()
	if current == noTerm {
		return
	}
	for _, r := range c.requests {
		if r.sentIn == current {
			continue
		}
		// Repeating a confirmation is harmless, but fencing must not be repeated. The former DC may have been lost
		// because it was the target.
		wasSent := r.sentIn != noTerm
		r.Repeated = wasSent && !r.Confirm
		r.sentIn = current
		c.sendRequest(r)
	}
}

func (c *Core) sendRequest(r *request) {
	r.retryAt = time.Time{}
	c.send(Send{To: r.sentIn.dc, Kind: kindRequest, request: r.ID}, r.FenceRequest)
}

// retryRequests resends the requests whose notDCRetryDelay has passed.
func (c *Core) retryRequests(now time.Time) {
	for _, r := range c.requests {
		if !r.retryAt.IsZero() && !now.Before(r.retryAt) {
			c.sendRequest(r)
		}
	}
}

// handleAnswer completes a request of this node, or forwards the response to the requesting node.
func (c *Core) handleAnswer(now time.Time, a controller.FenceAnswer) {
	switch r := c.requestByID(a.ID); {
	case r == nil:
		c.forwardAnswer(a)
	case a.Error == controller.NotDC: // the DC has changed, which is no reason to fail the request
		r.retryAt = now.Add(notDCRetryDelay)
	default:
		c.Withdraw(a.ID)
		c.out = append(c.out, Answer{ID: a.ID, Error: a.Error, Cause: a.Cause})
	}
}

// forwardAnswer sends a response to the node whose ID begins the request's ID. If that is this node, the request has
// been withdrawn or answered before, and the response is dropped.
func (c *Core) forwardAnswer(a controller.FenceAnswer) {
	var origin uint32
	if _, err := fmt.Sscanf(a.ID, "%d-", &origin); err == nil && origin != c.cfg.Self {
		c.send(Send{To: origin, Kind: kindAnswer}, a)
	}
}

func (c *Core) requestByID(id string) *request {
	if i := slices.IndexFunc(c.requests, func(r *request) bool { return r.ID == id }); i >= 0 {
		return c.requests[i]
	}
	return nil
}

// resendAnswers sends the unsent responses to the nodes that are members of a new view. A node that was lost only
// briefly may stay a member under the same DC, and then does not repeat its request.
func (c *Core) resendAnswers() {
	if c.isViewForming() {
		return
	}
	for _, s := range c.unsentAnswers {
		if c.nodeByID(s.To).Online {
			c.out = append(c.out, s)
		}
	}
	c.unsentAnswers = nil
}

// failRequest completes a request with the error that kept it from reaching the DC.
func (c *Core) failRequest(id string, err error) {
	if c.requestByID(id) != nil {
		c.Withdraw(id)
		c.out = append(c.out, Answer{ID: id, Lost: err})
	}
}
