package server

import (
	"fmt"
	"strings"
	"syscall"

	"gpcs/internal/agent/postgresql"
)

// This file decides from where a standby streams.

// Peer is the server of another node.
type Peer struct {
	Host string
	Port int64
}

// conninfo returns the string with which this node connects to a peer. A dead peer is noticed after about ten seconds.
func (s *Server) conninfo(peer Peer) string {
	return fmt.Sprintf("host=%s port=%d user=%s dbname=postgres passfile=%s connect_timeout=5 keepalives_idle=4 keepalives_interval=2 "+
		"keepalives_count=3", quote(peer.Host), peer.Port, Role, quote(s.passwordFile())) + s.tlsOptions()
}

// upstream returns the value of primary_conninfo. Without its own timeout, the peer's sender could block on a dead connection,
// and hold up checkpoints and the shutdown.
func (s *Server) upstream(peer Peer, name string) string {
	return s.conninfo(peer) + " tcp_user_timeout=10000 options='-c tcp_user_timeout=10s -c wal_sender_timeout=20s' application_name=" + name
}

// Follow makes the standby stream from the primary, as the given node.
func (s *Server) Follow(primary Peer, node string) error {
	name := postgresql.StandbyName(node)
	return s.change(map[string]string{settingUpstream: s.standbyUpstream(primary, node), settingSlot: name, settingRetry: retryAttached,
		settingStandbys: placeholderStandby})
}

// Follows reports whether Follow is in effect.
func (s *Server) Follows(primary Peer, node string) bool {
	return s.settings()[settingUpstream] == s.standbyUpstream(primary, node)
}

func (s *Server) standbyUpstream(primary Peer, node string) string {
	return s.upstream(primary, postgresql.StandbyName(node))
}

// FetchFrom makes the standby stream from another standby. It uses a name that confirms no commit.
func (s *Server) FetchFrom(peer Peer) error {
	return s.change(map[string]string{settingUpstream: s.upstream(peer, "gpcs-catch-up"), settingSlot: "", settingRetry: retryAttached})
}

// Detach makes the standby stream from no server. It does not wait for the connection to end.
func (s *Server) Detach() error {
	err := s.change(map[string]string{settingUpstream: "", settingSlot: "", settingRetry: retryDetached, settingStandbys: placeholderStandby})
	// While it waits for a dead primary, this process ignores the reload, and would hold up a promotion.
	s.signal(syscall.SIGTERM, func(p process) bool { return strings.Contains(p.title, ": slotsync worker") })
	return err
}

// EndReceiver ends the connection of a detached standby whose replay is held up. The server would do that only once the replay
// needs more WAL. If a query holds it up, the server may connect once more at that time.
func (s *Server) EndReceiver() {
	s.signal(syscall.SIGTERM, func(p process) bool { return strings.Contains(p.title, ": walreceiver") })
}
