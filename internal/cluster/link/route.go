package link

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// transport is the protocol that carries a stream.
type transport uint8

const (
	overTCP transport = iota
	overQUIC
)

// route is a combination of a link and a transport on which a stream to a peer can be dialled.
type route struct {
	link      int
	transport transport
}

// After TCP has failed on a link, it is tried again with a delay that doubles between these bounds.
const (
	minTCPRetryDelay = 2 * time.Second
	maxTCPRetryDelay = time.Minute
)

// tcpFailure records when TCP last failed on a path whose heartbeats got through.
type tcpFailure struct {
	at, retryDelay time.Duration
}

// avoidsTCP reports whether TCP has failed on the path recently. A failure that was followed by an outage of the whole
// link is ignored, because TCP was probably not its cause.
func (p *path) avoidsTCP(now time.Duration) bool {
	return p.tcp.at > p.since && now < p.tcp.at+p.tcp.retryDelay
}

func (p *path) recordTCPFailure(now time.Duration) {
	if p.avoidsTCP(now) {
		return
	}
	if p.tcp.at < p.since || now-p.tcp.at > 2*maxTCPRetryDelay {
		p.tcp.retryDelay = 0
	}
	p.tcp = tcpFailure{now, min(max(2*p.tcp.retryDelay, minTCPRetryDelay), maxTCPRetryDelay)}
}

// needsNewStreamLocked reports whether the existing stream with a peer should be replaced: it has stalled, its link
// is no longer the right one, or the other transport is now the better one. The old stream stays in use until then.
func (m *Mesh) needsNewStreamLocked(p *peer, now time.Duration) bool {
	s := p.stream
	if s == nil {
		return false
	}
	if s.isStalled() || m.streamOnWrongLinkLocked(p, now) {
		return true
	}
	if s.link != m.bestLinkLocked(p, now) {
		return false
	}
	path := &p.paths[s.link]
	if path.losesLargeFrames() {
		return s.transport == overTCP
	}
	return s.transport == overQUIC && !path.avoidsTCP(now)
}

// routesLocked returns the routes for a new stream to a peer, best first.
func (m *Mesh) routesLocked(p *peer, now time.Duration) []route {
	links := slices.DeleteFunc(slices.Collect(p.links()), func(link int) bool { return !p.paths[link].works(now, m.linkTimeout()) })
	if len(links) == 0 || p.lastHeard() < p.streamEndedAt {
		// The peer's daemon may have exited. Only a refused TCP connection proves that, so TCP must not wait for other
		// attempts.
		return []route{{m.bestLinkLocked(p, now), overTCP}}
	}
	slices.SortStableFunc(links, func(a, b int) int { return m.compareLinks(p, a, b) })
	var routes, lastResorts []route
	for _, link := range links {
		if path := &p.paths[link]; path.losesLargeFrames() || path.avoidsTCP(now) {
			lastResorts = append(lastResorts, route{link, overTCP})
		} else {
			routes = append(routes, route{link, overTCP})
		}
		routes = append(routes, route{link, overQUIC})
	}
	return append(routes, lastResorts...)
}

// peerRoutesLocked returns the routes for the stream with a peer's incarnation, or nil if none needs to be dialled.
func (m *Mesh) peerRoutesLocked(p *peer, incarnation uint64, now time.Duration) []route {
	s, best := p.stream, m.bestLinkLocked(p, now)
	switch {
	case m.detector.HeardIncarnation(p.ID, now) != incarnation:
		return nil
	case s == nil || s.peer.Incarnation != incarnation:
		return m.routesLocked(p, now)
	case !m.needsNewStreamLocked(p, now) || !p.paths[best].works(now, m.linkTimeout()):
		return nil
	case s.isStalled() || s.link < 0 || s.link >= len(p.paths) || !p.paths[s.link].works(now, m.linkTimeout()):
		return m.routesLocked(p, now)
	}
	// The stream works, so replace it only with one on a better route.
	return slices.DeleteFunc(m.routesLocked(p, now), func(r route) bool { return r.link != best || r == route{s.link, s.transport} })
}

// rosterRoutesLocked returns the routes for a short-lived stream. If the stream with the peer uses QUIC, TCP is
// unlikely to get through.
func (m *Mesh) rosterRoutesLocked(p *peer, now time.Duration) []route {
	routes := m.routesLocked(p, now)
	if i := slices.IndexFunc(routes, func(r route) bool { return r.transport == overQUIC }); i > 0 && p.usesQUIC() {
		routes[0], routes[i] = routes[i], routes[0]
	}
	return routes
}

func (p *peer) usesQUIC() bool { return p.stream != nil && p.stream.transport == overQUIC }

var errNoRoute = errors.New("no usable link to the node")

// attempt is the result of dialling one route.
type attempt struct {
	route route
	conn  secureConn
	err   error
}

// dialFirst returns the first connection to a peer that completes its TLS handshake. It starts with the best route and
// adds the next one whenever an attempt fails or takes too long. It calls plan for the current routes each time, with
// the mesh's lock held, and gives up if there are none.
func (m *Mesh) dialFirst(ctx context.Context, p *peer, plan func(now time.Duration) []route) (secureConn, route, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, responded := make(chan attempt), make(chan struct{}, 1)
	var tried []route
	var firstErr error
	for pending := 0; ; {
		m.mu.Lock()
		routes, timeout := plan(m.now()), min(m.connectTimeout(), m.detector.toleranceWith(p.ID))
		m.mu.Unlock()
		if i := slices.IndexFunc(routes, func(r route) bool { return !slices.Contains(tried, r) }); i >= 0 {
			tried, pending = append(tried, routes[i]), pending+1
			go m.attemptRoute(ctx, p, routes[i], responded, results)
		} else if pending == 0 || len(routes) == 0 {
			return nil, route{}, cmp.Or(firstErr, errNoRoute)
		}
		for next := time.After(timeout / 5); next != nil; {
			select {
			case <-ctx.Done():
				return nil, route{}, ctx.Err()
			case <-responded: // the port is open, but a busy peer may need longer for the TLS handshake
				next = time.After(timeout / 2)
			case <-next:
				next = nil
			case result := <-results:
				if result.err == nil {
					return result.conn, result.route, nil
				}
				firstErr, pending, next = cmp.Or(firstErr, result.err), pending-1, nil
			}
		}
	}
}

// attemptRoute dials one route and sends the result. It pokes responded when a TCP connection is established.
func (m *Mesh) attemptRoute(ctx context.Context, p *peer, r route, responded chan struct{}, results chan<- attempt) {
	result := attempt{route: r}
	if r.transport == overQUIC {
		result.conn, result.err = m.quic.dial(ctx, tunnelAddr{p.ID, r.link})
	} else if raw, err := m.dialTCP(ctx, p, r.link); err != nil {
		result.err = err
	} else {
		poke(responded)
		release := m.acquireHandshakeSlot(ctx)
		result.conn = tls.Client(raw, clientTLSConfig())
		result.err = result.conn.HandshakeContext(ctx)
		release()
	}
	select {
	case results <- result:
		if result.err == nil {
			return
		}
	case <-ctx.Done():
	}
	if result.conn != nil {
		_ = result.conn.Close()
	}
}

// clientTLSConfig returns a configuration that does not verify the certificate. Nodes trust the proof of the cluster
// key instead. That proof is bound to the TLS session, which rules out a man in the middle.
func clientTLSConfig() *tls.Config {
	return &tls.Config{InsecureSkipVerify: true, NextProtos: []string{ALPN}, MinVersion: tls.VersionTLS13}
}

// dialTCP connects to a peer from this node's address on a link. The kernel might otherwise choose a virtual IP as the
// source, and the connection would hang when that address moves. A refusal is reported to the detector.
func (m *Mesh) dialTCP(ctx context.Context, p *peer, link int) (net.Conn, error) {
	m.mu.Lock()
	local, remote := m.endpointsLocked(p, link)
	m.mu.Unlock()
	if !local.IsValid() {
		return nil, errNoEndpoints
	}
	dialer := &net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(local, 0))}
	conn, err := m.opt.Dial(ctx, dialer, p.ID, remote.String())
	if errors.Is(err, syscall.ECONNREFUSED) {
		m.mu.Lock()
		m.detector.ConnectionRefused(p.ID, m.now())
		m.mu.Unlock()
	}
	return conn, err
}

// endpointsLocked returns the addresses of this node and of a peer on a link. Both are invalid if either is unknown.
func (m *Mesh) endpointsLocked(p *peer, link int) (local, remote netip.Addr) {
	if link < len(p.addrs) && p.addrs[link].IsValid() {
		if s := socketsOf(m.sockets, link).forPeer(p.addrs[link].Addr()); s != nil {
			return s.own, p.addrs[link].Addr()
		}
	}
	return netip.Addr{}, netip.Addr{}
}
