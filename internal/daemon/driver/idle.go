package driver

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/engine/controller"
)

// The payload of KindIdle is a request ID, optionally followed by the IDs of primitives, all separated by spaces.
// Without primitives, the DC responds when the cluster is idle. Otherwise it responds as soon as some of them are
// settled, and KindIsIdle lists those after the request ID.

const (
	// idleRequestTimeout is how long an idle request waits for the DC before it is repeated. The DC may have changed,
	// or its response may have been lost.
	idleRequestTimeout = 2 * time.Second
	// settledPollInterval is the time between two calls of Controller.Settled, which is too slow for each event.
	settledPollInterval = 50 * time.Millisecond
)

// ErrStopped is returned by WaitIdle and WaitSettled if cluster services stop during the wait.
var ErrStopped = errors.New("cluster services stopped")

// WaitIdle waits until the current DC has nothing left to do.
func (l *Link) WaitIdle(ctx context.Context) error {
	_, err := l.WaitSettled(ctx, nil)
	return err
}

// WaitSettled waits until the current DC has nothing left to do for at least one of the primitives, and returns those.
// See controller.Controller.Settled. Without primitives, it is like WaitIdle.
func (l *Link) WaitSettled(ctx context.Context, primitives []string) ([]string, error) {
	for {
		requestCtx, cancel := context.WithTimeout(ctx, idleRequestTimeout)
		unwatch := context.AfterFunc(l.ctx, cancel)
		settled, err := l.requestIdle(requestCtx, primitives)
		unwatch()
		cancel()
		switch {
		case err == nil || ctx.Err() != nil:
			return settled, ctx.Err()
		case l.ctx.Err() != nil:
			return nil, ErrStopped
		}
	}
}

func encodeIdle(requestID string, primitives []string) []byte {
	return []byte(strings.Join(append([]string{requestID}, primitives...), " "))
}

func decodeIdle(payload []byte) (requestID string, primitives []string) {
	requestID, list, _ := strings.Cut(string(payload), " ")
	return requestID, strings.Fields(list)
}

// requestIdle sends one idle request to the DC and waits for the response. The caller retries after any error.
func (l *Link) requestIdle(ctx context.Context, primitives []string) ([]string, error) {
	dc := l.dc()
	if dc == l.opts.NodeID {
		return l.opts.Driver.waitSettled(ctx, primitives)
	}
	requestID, response := strconv.FormatInt(l.idleRequestSeq.Add(1), 10), make(chan []string, 1)
	l.idleRequests.Store(requestID, response)
	defer l.idleRequests.Delete(requestID)
	if dc != 0 {
		if err := l.opts.Cluster.Send(ctx, dc, KindIdle, encodeIdle(requestID, primitives)); err != nil {
			l.opts.Log.Debug("failed to send idle request to the DC", "err", err)
		}
	}
	select {
	case settled := <-response:
		return settled, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// HandleIdleRequest handles a KindIdle message.
func (l *Link) HandleIdleRequest(from uint32, payload []byte) {
	requestID, primitives := decodeIdle(payload)
	l.opts.Group.Go(func() error {
		ctx, cancel := context.WithTimeout(l.ctx, idleRequestTimeout) // the requester has sent a new request by then
		defer cancel()
		if settled, err := l.opts.Driver.waitSettled(ctx, primitives); err == nil {
			// On an error, the requester retries.
			_ = l.opts.Cluster.Send(l.ctx, from, KindIsIdle, encodeIdle(requestID, settled))
		}
		return nil
	})
}

// HandleIdleResponse handles a KindIsIdle message.
func (l *Link) HandleIdleResponse(_ uint32, payload []byte) {
	requestID, settled := decodeIdle(payload)
	if response, open := l.idleRequests.LoadAndDelete(requestID); open {
		response.(chan []string) <- settled
	}
}

// waitSettled implements Link.WaitSettled on the DC.
func (d *Driver) waitSettled(ctx context.Context, primitives []string) ([]string, error) {
	if len(primitives) == 0 {
		return nil, d.waitIdle(ctx)
	}
	result := make(chan []string, 1)
	for {
		d.Post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
			effects := d.syncCIB(c, now)
			result <- c.Settled(primitives)
			return effects
		})
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case settled := <-result:
			if len(settled) > 0 {
				return settled, nil
			}
		}
		if !ctxtime.Sleep(ctx, settledPollInterval) {
			return nil, ctx.Err()
		}
	}
}
