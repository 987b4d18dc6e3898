package server

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"

	"gpcs/internal/server/core"
)

// errAPIStopped aborts a client's TLS handshake while the API is stopped.
var errAPIStopped = errors.New("the management API is stopped")

// gate admits HTTPS connections on the TCP port while it is open. StartAPI opens it and StopAPI closes it.
type gate struct {
	mu sync.Mutex
	// admitted holds the raw TCP connections that have passed the gate. It is nil while the gate is closed.
	admitted map[net.Conn]struct{}
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.admitted == nil {
		g.admitted = map[net.Conn]struct{}{}
	}
}

// close closes the gate and all connections that have passed it.
func (g *gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for c := range g.admitted {
		_ = c.Close() // it may be closed already
	}
	g.admitted = nil
}

func (g *gate) admit(c net.Conn) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.admitted == nil {
		return errAPIStopped
	}
	g.admitted[c] = struct{}{}
	return nil
}

func (g *gate) forget(c net.Conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.admitted, c)
}

// connStateChanged implements http.Server.ConnState.
func (s *Server) connStateChanged(c net.Conn, state http.ConnState) {
	core.ReleaseIdleConn(c, state)
	if secured, ok := c.(*tls.Conn); ok && state == http.StateClosed {
		s.gate.forget(secured.NetConn())
	}
}

// StartAPI makes the TCP listener accept HTTPS connections, using the given certificate.
func (s *Server) StartAPI(certificate tls.Certificate) {
	s.backend.Certificate.Store(&certificate)
	s.gate.open()
}

// StopAPI closes the HTTPS connections of the TCP listener and refuses new ones. Cluster streams and the local socket
// are not affected.
func (s *Server) StopAPI() { s.gate.close() }
