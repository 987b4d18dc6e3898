package server

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// This file applies the parameters sslmode and sslrootcert.

// tlsOptions returns the part of a connection string that selects TLS.
func (s *Server) tlsOptions() (options string) {
	if s.TLS.Mode != "" {
		options += " sslmode=" + s.TLS.Mode
	}
	if s.TLS.RootCert != "" {
		options += " sslrootcert=" + quote(s.rootCertFile())
	}
	return options
}

// rootCertFile returns the file that connections use. One in the data directory would be missing during a copy or rewind.
func (s *Server) rootCertFile() string {
	if s.topEntry(s.TLS.RootCert) != "" {
		return filepath.Join(s.Dir, "root.crt")
	}
	return s.TLS.RootCert
}

// keepRootCert updates rootCertFile. A connection reports a missing file.
func (s *Server) keepRootCert() {
	if text, err := os.ReadFile(s.TLS.RootCert); err == nil && s.rootCertFile() != s.TLS.RootCert && !mayBeOpen(s.TLS.RootCert) {
		_, _ = editFile(s.rootCertFile(), func(string) string { return string(text) })
	}
}

// FollowsWithOtherTLS reports whether Follow was called with the same arguments, but with other values of TLS.
func (s *Server) FollowsWithOtherTLS(primary Peer, node string) bool {
	options := regexp.MustCompile(` sslmode=\S+| sslrootcert='(?:[^'\\]|\\.)*'`)
	current, wanted := s.settings()[settingUpstream], s.standbyUpstream(primary, node)
	return current != wanted && options.ReplaceAllString(current, "") == options.ReplaceAllString(wanted, "")
}

// CheckConnection returns an error unless this node can log in to a peer.
func (s *Server) CheckConnection(ctx context.Context, peer Peer) error {
	_, err := s.runPSQL(ctx, s.senderConninfo(peer), "", nil)
	return err
}

// rootCertProblem says why this node cannot verify any other, or returns "".
func (s *Server) rootCertProblem() string {
	if !strings.HasPrefix(s.TLS.Mode, "verify-") {
		return ""
	}
	if _, err := os.ReadFile(cmp.Or(s.TLS.RootCert, filepath.Join(s.Owner.Home, ".postgresql/root.crt"))); err != nil {
		return "this node cannot verify the others, because its sslrootcert is unreadable: " + err.Error()
	}
	return ""
}

// hasTLSProblem reports whether TLS is required, and the peer's side of it keeps this node from connecting.
func (s *Server) hasTLSProblem(ctx context.Context, peer Peer) bool {
	if !s.TLS.IsRequired() {
		return false
	}
	err := s.CheckConnection(ctx, peer)
	return err != nil && s.rootCertProblem() == "" && (strings.Contains(err.Error(), "SSL") || strings.Contains(err.Error(), "certificate"))
}
