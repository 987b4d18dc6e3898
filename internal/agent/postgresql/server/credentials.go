package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/agent/postgresql"
)

// Credentials stores the password and the certificates with which this node logs in to others, and builds the
// connection strings that use them.
type Credentials struct {
	*installation
	tls postgresql.TLS
}

const passwordLinePrefix = "*:*:*:" + Role + ":"

func (c *Credentials) passwordFile() string { return filepath.Join(c.Dir, "pgpass") }

// SavePassword stores the password with which this node connects to others, and the certificates by which it verifies
// them.
func (c *Credentials) SavePassword(password string) error {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return err
	}
	c.keepRootCert()
	line := passwordLinePrefix + strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace(password) + "\n"
	_, err := editFile(c.passwordFile(), func(string) string { return line })
	return err
}

// StoredPassword returns what SavePassword has stored, or "".
func (c *Credentials) StoredPassword() string {
	text, _ := os.ReadFile(c.passwordFile()) // the caller then stores one
	escaped, ok := strings.CutPrefix(strings.TrimSuffix(string(text), "\n"), passwordLinePrefix)
	if !ok {
		return ""
	}
	return strings.NewReplacer(`\\`, `\`, `\:`, ":").Replace(escaped)
}

// senderConninfo is like conninfo, but the session counts towards max_wal_senders. It can run SQL, but only with the
// simple query protocol, which is not enough for pg_rewind.
func (c *Credentials) senderConninfo(peer Peer) string {
	return c.conninfo(peer) + " replication=database"
}

// Role is the database role that standbys use.
const Role = postgresql.NamePrefix + "replication"

// conninfo returns the string with which this node connects to a peer. A dead peer is noticed after about ten seconds.
func (c *Credentials) conninfo(peer Peer) string {
	const timeouts = " connect_timeout=5 keepalives_idle=4 keepalives_interval=2 keepalives_count=3"
	return fmt.Sprintf("host=%s port=%d user=%s dbname=postgres passfile=%s",
		quote(peer.Host), peer.Port, Role, quote(c.passwordFile())) + timeouts + c.tlsOptions()
}
