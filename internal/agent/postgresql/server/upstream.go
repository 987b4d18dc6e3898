package server

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"gpcs/internal/agent/postgresql"
)

// This file decides from where a standby streams, and which of the node's servers may do so.
//
// A server that is started by hand, as in maintenance mode, reads the same postgresql.conf as a copy of the database on this
// node. The first must stream, or commits would wait for it. The second must not, because it would confirm commits that the
// node lacks. They differ in that the first replaces the agent's server, while a copy runs next to it.

// upstreamFile has the upstream for the agent's server. Only rootFile includes it.
func (s *Server) upstreamFile() string { return filepath.Join(s.Dir, "upstream.conf") }

// manualFile has the upstream for a server that is started by hand. noUpstreamFile overrides that.
func (s *Server) manualFile() string     { return filepath.Join(s.manualDir, "upstream.conf") }
func (s *Server) noUpstreamFile() string { return filepath.Join(s.Dir, "no-upstream.conf") }

// withdrawManualUpstream keeps all servers that are started by hand from connecting. One that has already read manualFile
// loses its password. A reboot has the same effect.
func (s *Server) withdrawManualUpstream() { _ = os.RemoveAll(s.manualDir) } // a stop must not fail

// offerManualUpstream writes manualFile. That includes noUpstreamFile through a path that exists only as long as the agent's
// server runs.
func (s *Server) offerManualUpstream(upstream map[string]string) (changed bool, err error) {
	running := s.mainProcess()
	if running.pid == 0 {
		return false, os.ErrProcessDone
	}
	password, guard := filepath.Join(s.manualDir, fmt.Sprint("pgpass.", running.pid)), ""
	earlier, _ := filepath.Glob(filepath.Join(s.manualDir, "pgpass.*")) // an ID has no special characters
	if strings.Contains(running.title, "config_file="+s.rootFile()) {
		guard = optionalInclude(fmt.Sprint("/proc/", running.pid, "/root", s.noUpstreamFile()))
	} else if len(earlier) > 0 { // the running server uses it
		password = earlier[0]
	}
	if len(earlier) > 0 && !slices.Contains(earlier, password) { // 'pg_ctl restart' has left the upstream unguarded
		s.withdrawManualUpstream()
	}
	if filepath.Dir(s.manualDir) == socketDir && !exists(socketDir) {
		_ = s.makeSocketDir() // MkdirAll reports a failure
	}
	secret, _ := os.ReadFile(s.passwordFile()) // without it, no server can connect
	if err := os.MkdirAll(s.manualDir, 0o700); err != nil {
		return false, err
	}
	if _, err := editFile(password, func(string) string { return string(secret) }); err != nil {
		return false, err
	}
	values := maps.Clone(upstream)
	values[settingUpstream] += manualPassword + quote(password)
	return editFile(s.manualFile(), func(string) string { return formatSettings(values) + guard })
}

// manualPassword follows the agent's connection string in manualFile, and overrides its password file.
const manualPassword = " passfile="

// setManualUpstream offers or withdraws the upstream. It returns the line that includes it, and whether a reload is needed.
func (s *Server) setManualUpstream(upstream map[string]string) (include string, changed bool) {
	if upstream[settingUpstream] != "" {
		if changed, err := s.offerManualUpstream(upstream); err == nil { // the agent's own server does not need it
			return optionalInclude(s.manualFile()), changed
		}
	}
	s.withdrawManualUpstream()
	return "", false
}

// hasUpstream reports whether a server uses the given value of primary_conninfo, or its variant in manualFile.
func (l Live) hasUpstream(conninfo string) bool {
	return l.Upstream == conninfo || strings.HasPrefix(l.Upstream, conninfo+manualPassword)
}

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
