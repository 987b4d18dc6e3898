package server

import (
	"context"
	"os"
	"path/filepath"
	"strings"
)

// This file stores the password with which this node logs in to others.

const passwordLinePrefix = "*:*:*:" + Role + ":"

func (s *Server) passwordFile() string { return filepath.Join(s.Dir, "pgpass") }

// SavePassword stores the password with which this node connects to others, and the certificates by which it verifies them.
func (s *Server) SavePassword(password string) error {
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return err
	}
	s.keepRootCert()
	line := passwordLinePrefix + strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace(password) + "\n"
	_, err := editFile(s.passwordFile(), func(string) string { return line })
	return err
}

// StoredPassword returns what SavePassword has stored, or "".
func (s *Server) StoredPassword() string {
	text, _ := os.ReadFile(s.passwordFile()) // the caller then stores one
	escaped, ok := strings.CutPrefix(strings.TrimSuffix(string(text), "\n"), passwordLinePrefix)
	if !ok {
		return ""
	}
	return strings.NewReplacer(`\\`, `\`, `\:`, ":").Replace(escaped)
}

// AcceptsPassword reports whether this node can log in to a peer with a password.
func (s *Server) AcceptsPassword(ctx context.Context, peer Peer, password string) bool {
	cmd := s.command(ctx, "psql", "--no-psqlrc", "--no-password", "--dbname="+s.senderConninfo(peer))
	cmd.Env = append(cmd.Env, "PGPASSWORD="+password)
	_, err := run(cmd)
	return err == nil
}
