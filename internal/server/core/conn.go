package core

import (
	"context"
	"net"
	"net/http"

	"gpcs/internal/auth"
	"gpcs/internal/base/connlimit"
)

// connKey is the context key of the connection that carries a request.
type connKey struct{}

// ConnContext returns the context for the requests of a connection.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	return withPeer(context.WithValue(ctx, connKey{}, c), connlimit.Socket(c))
}

// holdConn protects the connection of an authenticated request from being evicted by the connection limiter until the
// response has been sent.
func holdConn(r *http.Request, user auth.User) {
	if c, ok := r.Context().Value(connKey{}).(net.Conn); ok {
		connlimit.Hold(c, user.Name, user.Super())
	}
}

// ReleaseIdleConn marks a connection as unauthenticated again while it is idle between two requests.
func ReleaseIdleConn(c net.Conn, state http.ConnState) {
	if state == http.StateIdle {
		connlimit.Release(c)
	}
}
