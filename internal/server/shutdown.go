package server

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"gpcs/internal/api"
)

// stopTimeout is how long a shutdown waits for the requests in progress.
const stopTimeout = 5 * time.Second

// busyConns tracks the connections that a shutdown waits for. http.Server.Shutdown cannot be used, because it also waits
// for cluster streams and for connections that have sent nothing.
type busyConns struct {
	mu    sync.Mutex
	conns map[net.Conn]bool
	none  chan struct{} // closed when conns becomes empty; nil unless await is waiting
}

type connKey struct{}

// track makes h report to b. It omits the wait for an idle cluster, which can take hours. The client repeats that request
// with the next daemon.
func (b *busyConns) track(h *http.Server) {
	handler, connContext, connState := h.Handler, h.ConnContext, h.ConnState
	h.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(connContext(ctx, c), connKey{}, c)
	}
	h.ConnState = func(c net.Conn, state http.ConnState) {
		b.set(c, state == http.StateActive)
		connState(c, state)
	}
	h.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == api.PathIdle {
			b.set(r.Context().Value(connKey{}).(net.Conn), false)
		}
		handler.ServeHTTP(w, r)
	})
}

func (b *busyConns) set(c net.Conn, isBusy bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.conns == nil {
		b.conns = map[net.Conn]bool{}
	}
	if b.conns[c] = true; !isBusy {
		delete(b.conns, c)
	}
	if len(b.conns) == 0 && b.none != nil {
		close(b.none)
		b.none = nil
	}
}

// await waits until no request is in progress, for a maximum of stopTimeout.
func (b *busyConns) await() {
	none := make(chan struct{})
	b.mu.Lock()
	if len(b.conns) == 0 {
		close(none)
	} else {
		b.none = none
	}
	b.mu.Unlock()
	select {
	case <-none:
	case <-time.After(stopTimeout):
	}
}
