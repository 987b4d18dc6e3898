package client

import (
	"context"
	"errors"
	"time"

	"gpcs/internal/base/ctxtime"
)

const (
	// maxRepeats limits how many daemons may exit during one request.
	maxRepeats = 3
	// redialInterval is the time between two attempts to reach a daemon that is restarting.
	redialInterval = 20 * time.Millisecond
)

// AcrossRestarts calls send, and calls it again if the daemon exits before it has responded. It waits up to restartTimeout
// for the next daemon. If none appears, it returns the error of the request that may have run. It must be safe to run
// the request twice.
func AcrossRestarts(ctx context.Context, send func() error) error {
	err := send()
	for range maxRepeats {
		if !isBroken(err) {
			break
		}
		broken := err
		select {
		case <-ctx.Done():
			return broken
		case <-time.After(redialInterval): // an exiting daemon may still accept a connection
		}
		if err = AwaitDaemon(ctx, send); isRefused(err) {
			return broken
		}
	}
	return err
}

// AwaitDaemon calls send until a daemon accepts the request, for a maximum of restartTimeout. Use it for a node that has just
// responded, because its daemon is then probably restarting.
func AwaitDaemon(ctx context.Context, send func() error) error {
	for deadline := time.Now().Add(restartTimeout); ; {
		err := send()
		if !isRefused(err) || time.Now().After(deadline) {
			return err
		}
		if !ctxtime.Sleep(ctx, redialInterval) {
			return err
		}
	}
}

// isBroken reports whether the connection ended after the request may have been sent.
func isBroken(err error) bool {
	var f *Failure
	return MayHaveRun(err) && errors.As(err, &f) && f.Layer != LayerTimeout && !f.interrupted()
}

// isRefused reports whether no daemon accepts requests, which is also the case while one exits.
func isRefused(err error) bool {
	var f *Failure
	return errors.As(err, &f) && f.Layer == LayerPort && !f.Sent()
}
