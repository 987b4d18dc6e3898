package server

import (
	"context"
	"net"
	"net/http"

	"gpcs/internal/auth"
	"gpcs/internal/connlimit"
)

// connKey is the context key of the connection that carries a request.
type connKey struct{}

// limited applies the connection limits of the API to a listener.
func (s *Server) limited(l net.Listener) net.Listener { return connlimit.New(l, connlimit.API, s.Log) }

// connContext returns the context for the requests of a connection.
func connContext(ctx context.Context, c net.Conn) context.Context {
	return withPeer(context.WithValue(ctx, connKey{}, c), connlimit.Socket(c))
}

// holdConn shields the connection of an authenticated request from eviction until the response has been sent.
func holdConn(r *http.Request, user auth.User) {
	if c, ok := r.Context().Value(connKey{}).(net.Conn); ok {
		connlimit.Hold(c, user.Name, user.Super())
	}
}

// releaseIdleConn makes a connection count as unauthenticated again between two requests.
func releaseIdleConn(c net.Conn, state http.ConnState) {
	if state == http.StateIdle {
		connlimit.Release(c)
	}
}
