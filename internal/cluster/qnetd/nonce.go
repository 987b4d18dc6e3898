package qnetd

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"gpcs/internal/cib/nonce"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/cluster/qnetd/noncestore"
	"gpcs/internal/cluster/qnetd/wire"
)

// This file serves the connections of database agents; see wire.NonceConnection. They never reach the vote core.

// errNonceConnection ends the exchange of vote messages on a connection that an agent has opened.
var errNonceConnection = errors.New("the connection is for a nonce request")

// opensNonceConnection reports whether the first message of a connection asks for a nonce connection, and the server
// provides one. Without client certificates, any host could change a cluster's nonces.
func (s *Server) opensNonceConnection(m *wire.Message) bool {
	verifiesClients := s.Secure != nil && s.Secure.ClientAuth == tls.RequireAnyClientCert
	return s.Nonces != "" && verifiesClients && m.Type == wire.Preinit && m.Has(wire.NonceConnection)
}

// serveNonce serves the request of an agent. preinit is the message that has opened the connection.
func (s *Server) serveNonce(ctx context.Context, plain net.Conn, preinit *wire.Message) {
	if err := s.exchangeNonce(ctx, plain, preinit); err != nil {
		// The agent reports the failure, and tries again at each monitor.
		s.Log.Debug("nonce request failed", "from", plain.RemoteAddr(), "err", err)
	}
}

func (s *Server) exchangeNonce(ctx context.Context, plain net.Conn, preinit *wire.Message) error {
	ticket := s.nonces.NewTicket()
	if err := plain.SetDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	echo := wire.New(wire.PreinitReply, uint32(preinit.Number(wire.Seq))).Add(wire.NonceConnection, nil)
	if _, err := plain.Write(echo.Bytes()); err != nil {
		return err
	}
	secured := tls.Server(plain, s.Secure)
	if err := secured.Handshake(); err != nil {
		return err
	}
	requests, replies := json.NewDecoder(io.LimitReader(secured, wire.MaxNonceBytes)), json.NewEncoder(secured)
	for {
		var request nonce.Request
		if err := requests.Decode(&request); err != nil {
			return err
		}
		// The server's CA signs the certificates of all clusters.
		claimed, _ := preinit.Get(wire.ClusterName)
		cluster := certs.Name(secured.ConnectionState())
		if cluster == "" || !strings.EqualFold(cluster, string(claimed)) {
			return replies.Encode(nonce.Failure(nonce.Unreachable, "this node's certificate is for another cluster"))
		}
		reply, err := s.nonces.Do(ctx, cluster, ticket, request)
		switch {
		case ctx.Err() != nil:
			return ctx.Err() // the reply would blame the disk for the shutdown
		case !errors.Is(err, noncestore.ErrOvertaken):
			return replies.Encode(reply)
		}
		ticket = s.nonces.NewTicket() // only a client that still waits for the result uses it
		if err := replies.Encode(nil); err != nil {
			return err
		}
	}
}

// noteIgnoredNonce sets vote.Peer.IgnoresNonce if m is the Init of a gpcs node that does not swap nonces. Corosync nodes
// cannot run the PostgreSQL agent. The caller must not hold s.mu, because the disk may hang.
func (s *Server) noteIgnoredNonce(c *conn, m *wire.Message) {
	isOlderNode := m.Type == wire.Init && m.Has(wire.Silence) && !m.Has(wire.SwapsNonces)
	if !isOlderNode || s.Nonces == "" || c.peer.Name == "" || !s.nonces.HasCluster(c.peer.Name) {
		return
	}
	s.Log.Warn("a database of this cluster has a nonce, so this node gets no vote without its peer; upgrade gpcs on the node",
		"cluster", c.peer.Name, "node", m.Number(wire.NodeID), "from", c.peer.Address)
	s.mu.Lock() // checkLimitsLocked reads c.peer from other goroutines
	defer s.mu.Unlock()
	c.peer.IgnoresNonce = true
}

// listNonces returns the section of 'corosync-qnetd-tool -l' about the databases of one cluster, or of all clusters if
// only is empty. The section is empty if no agent uses the server.
func (s *Server) listNonces(only string) string {
	var b strings.Builder
	for _, d := range s.nonces.Status() {
		if only != "" && !strings.EqualFold(only, d.Cluster) {
			continue
		}
		state := "None"
		switch {
		case d.Problem != nil:
			state = fmt.Sprintf("Cannot be stored in %s: %v. A failover would block", s.Nonces, d.Problem)
		case d.IsDamaged:
			state = "Lost, because its file is damaged. A failover would block until the primary replaces it"
		case d.HasNonce:
			state = "Stored"
		}
		fmt.Fprintf(&b, "Database %q of cluster %q:\n    Nonce:\t\t%s\n", d.Database, d.Cluster, state)
	}
	return b.String()
}
