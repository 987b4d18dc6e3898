package server

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"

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
func (s *Server) manualFile() string     { return filepath.Join(s.Dir, "manual-start.conf") }
func (s *Server) noUpstreamFile() string { return filepath.Join(s.Dir, "no-upstream.conf") }

// manualSettings returns the content of manualFile. It includes noUpstreamFile through a path that exists only as long as the
// agent's server runs.
func (s *Server) manualSettings(upstream map[string]string) string {
	if upstream[settingUpstream] == "" {
		return ""
	}
	running := s.mainProcess()
	if running.pid == 0 {
		return ""
	}
	link, err := s.manualPasswordFile()
	if err != nil { // the agent's own server does not need it
		return ""
	}
	text := formatSettings(map[string]string{settingSlot: upstream[settingSlot],
		settingUpstream: upstream[settingUpstream] + " passfile=" + quote(link)})
	if strings.Contains(running.title, "config_file="+s.rootFile()) {
		text += optionalInclude(fmt.Sprint("/proc/", running.pid, "/root", s.noUpstreamFile()))
	}
	return text
}

// manualPasswordFile returns a link to the password that lasts until withdrawManualUpstream.
func (s *Server) manualPasswordFile() (string, error) {
	if links := s.passwordLinks(); len(links) > 0 {
		return links[0], nil
	}
	link := s.passwordFile() + "." + rand.Text()
	return link, os.Symlink(s.passwordFile(), link)
}

func (s *Server) passwordLinks() (links []string) {
	entries, _ := os.ReadDir(s.Dir) // it is missing before the first start
	for _, entry := range entries {
		if name := filepath.Join(s.Dir, entry.Name()); entry.Type() == os.ModeSymlink && strings.HasPrefix(name, s.passwordFile()+".") {
			links = append(links, name)
		}
	}
	return links
}

// withdrawManualUpstream keeps all servers that are started by hand from connecting. One that has already read manualFile
// loses its password.
func (s *Server) withdrawManualUpstream() {
	for _, name := range append(s.passwordLinks(), s.manualFile()) {
		_ = os.Remove(name) // a failed disk must not fail the stop
	}
}

// Peer is the server of another node.
type Peer struct {
	Host string
	Port int64
}

// conninfo returns the string with which this node connects to a peer. A dead peer is noticed after about ten seconds.
func (s *Server) conninfo(peer Peer) string {
	return fmt.Sprintf("host=%s port=%d user=%s dbname=postgres passfile=%s connect_timeout=5 keepalives_idle=4 keepalives_interval=2 "+
		"keepalives_count=3", quote(peer.Host), peer.Port, Role, quote(s.passwordFile()))
}

// upstream returns the value of primary_conninfo. Without its own timeout, the peer's sender could block on a dead connection,
// and hold up checkpoints and the shutdown.
func (s *Server) upstream(peer Peer, name string) string {
	return s.conninfo(peer) + " tcp_user_timeout=10000 options='-c tcp_user_timeout=10s -c wal_sender_timeout=20s' application_name=" + name
}

// Follow makes the standby stream from the primary, as the given node.
func (s *Server) Follow(primary Peer, node string) error {
	name := postgresql.StandbyName(node)
	return s.change(map[string]string{settingUpstream: s.upstream(primary, name), settingSlot: name, settingRetry: retryAttached,
		settingStandbys: placeholderStandby})
}

// Follows reports whether Follow is in effect.
func (s *Server) Follows(primary Peer, node string) bool {
	return s.settings()[settingUpstream] == s.upstream(primary, postgresql.StandbyName(node))
}

// FetchFrom makes the standby stream from another standby. It uses a name that confirms no commit.
func (s *Server) FetchFrom(peer Peer) error {
	return s.change(map[string]string{settingUpstream: s.upstream(peer, "gpcs-catch-up"), settingSlot: "", settingRetry: retryAttached})
}

// Detach makes the standby stream from no server. It does not wait for the connection to end.
func (s *Server) Detach() error {
	return s.change(map[string]string{settingUpstream: "", settingSlot: "", settingRetry: retryDetached, settingStandbys: placeholderStandby})
}
