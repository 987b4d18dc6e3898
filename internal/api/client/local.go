package client

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/machine"
)

// restartTimeout is how long a client waits for the local daemon to listen again. systemd restarts it after 100 ms.
const restartTimeout = 2 * time.Second

// Local returns this node's daemon, reached over the local socket.
func (c *Client) Local() *Target { return c.At(cmp.Or(c.Socket, c.Root.Socket())) }

// At returns the daemon that listens on a local socket. All calls for a socket return the same target, so that
// they share its connections.
func (c *Client) At(socket string) *Target {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.targets, func(t *Target) bool { return t.socket == socket }); i >= 0 && socket != "" {
		return c.targets[i]
	}
	dialer := &localDialer{network: c.Machine, socket: socket}
	if socket == c.Root.Socket() {
		dialer.expectDaemon = c.ExpectDaemon
	}
	t := &Target{Name: "localhost", socket: socket, client: c, transport: &http.Transport{DialContext: dialer.dial}}
	c.targets = append(c.targets, t)
	return t
}

// IsDaemonAbsent reports whether err means that no daemon listens on a local socket.
func IsDaemonAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
}

// localDialer connects to a local socket, and waits for a daemon that is restarting.
type localDialer struct {
	network      machine.Network
	socket       string
	expectDaemon func() bool // may be nil

	mu sync.Mutex
	// absentSince is the first failure after the last connection. The requests of a command share one restartTimeout.
	absentSince time.Time
}

func (d *localDialer) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	for {
		conn, err := d.network.Dial(ctx, &net.Dialer{}, "unix", d.socket)
		if !d.shouldRetry(err) {
			return conn, err
		}
		if !ctxtime.Sleep(ctx, redialInterval) {
			return nil, err
		}
	}
}

// shouldRetry records the result of an attempt to connect, and reports whether to make another one.
func (d *localDialer) shouldRetry(err error) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !IsDaemonAbsent(err) || d.expectDaemon == nil || !d.expectDaemon() {
		d.absentSince = time.Time{}
		return false
	}
	if d.absentSince.IsZero() {
		d.absentSince = time.Now()
	}
	return time.Since(d.absentSince) < restartTimeout
}
