package server

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
)

// This file deals with the access of other nodes and of clients to the server.

// AllowReplication lets Role log in from the given addresses. live is the zero Live if the server cannot be
// asked. pg_hba.conf cannot include a file before PostgreSQL 16.
func (s *Server) AllowReplication(ctx context.Context, live Live, from []netip.Addr) (err error) {
	file, kind := live.RulesFile, "host"
	if file == "" {
		if file, err = s.configured(ctx, "hba_file"); err != nil {
			return err
		}
		if s.TLS.IsRequired() {
			value, _ := s.configured(ctx, "ssl") // the same files have just been read
			live.HasTLS = value == "on"
		}
	} else if mayBeOpen(file) {
		return nil
	}
	if s.TLS.IsRequired() && live.HasTLS { // otherwise the line would be an error; Inspect reports that case
		kind = "hostssl"
	}
	changed, err := editFile(file, func(old string) string { return withReplicationRules(old, kind, from) })
	if err != nil || !changed {
		return err
	}
	return s.reload()
}

// withReplicationRules begins pg_hba.conf with a line for each address, unless the administrator has written the same line.
func withReplicationRules(text, kind string, from []netip.Addr) string {
	if text == "" { // the agent's lines alone would lock all clients out
		return ""
	}
	text = withoutMarkedLines(text)
	present := map[string]bool{}
	for line := range strings.Lines(text) {
		present[strings.Join(strings.Fields(line), " ")] = true
	}
	var lines string
	for _, address := range from {
		line := fmt.Sprintf("%s replication,postgres %s %s scram-sha-256", kind, Role, netip.PrefixFrom(address, address.BitLen()))
		if !present[line] {
			lines += line + marker
		}
	}
	return lines + text
}

// Rules describes pg_hba.conf as it is on the disk.
type Rules struct {
	Error         string
	HasClientRule bool
}

// rulesQuery adds Rules to the output of another query. It fails if the file is unreadable, which must not affect that query.
const rulesQuery = `;
\set ON_ERROR_STOP off
select json_build_object('Rules', t) from (select
	min(format('line %s of %s: %s', line_number, current_setting('hba_file'), error)) filter (where error is not null) as "Error",
	bool_or(type <> 'local' and auth_method <> 'reject' and address not in ('127.0.0.1', '::1', 'localhost', 'samehost')
		and database <> '{replication}' and user_name <> '{` + Role + `}') as "HasClientRule" from pg_hba_file_rules) t;
`

// Inspect fills in the parts of an inspection that concern the server's files and sockets.
func (s *Server) Inspect(ctx context.Context, live Live) (in postgresql.Inspection) {
	in.Port, _ = s.Port() // a server that has answered has a port
	in.Listening, in.HasClientRule = listeners(live.Addresses, in.Port), live.Rules != nil && live.Rules.HasClientRule
	if in.IsReadOnly, in.NeedsTLS = live.IsReadOnly, s.TLS.IsRequired(); in.NeedsTLS && !live.HasTLS {
		in.PeerError = "sslmode=" + s.TLS.Mode + " needs ssl = on in PostgreSQL, so no standby can connect to this node"
	} else {
		in.PeerError = s.rootCertProblem()
	}
	const prefix = "PostgreSQL would not start again: "
	switch {
	case live.ConfigError != "":
		in.FileError = "PostgreSQL ignores all changes of its configuration, and would not start again: " + live.ConfigError
	case live.Rules == nil:
		in.FileError = prefix + "it cannot read " + live.RulesFile
	case live.Rules.Error != "":
		in.FileError = prefix + live.Rules.Error
	case live.HasUnappliedValue:
		if err := s.CheckConfiguration(ctx); err != nil {
			in.FileError = prefix + err.Error()
		}
	}
	return in
}

// listeners returns the addresses on which a port is open. The setting listen_addresses does not tell, because the server
// skips an address that the node lacked at its start.
func listeners(setting string, port int64) (addresses []netip.Addr) {
	if setting == "*" {
		return []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()}
	}
	const listenState, wordLength = "0A", 8
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(file) // IPv6 may be disabled
		for line := range strings.Lines(string(text)) {
			fields := strings.Fields(line)
			if len(fields) < 4 || fields[3] != listenState || !strings.HasSuffix(fields[1], fmt.Sprintf(":%04X", port)) {
				continue
			}
			var raw []byte
			for words := fields[1]; len(words) > wordLength; words = words[wordLength:] {
				word, _ := strconv.ParseUint(words[:wordLength], 16, 32)
				raw = binary.NativeEndian.AppendUint32(raw, uint32(word))
			}
			if address, ok := netip.AddrFromSlice(raw); ok {
				addresses = append(addresses, address)
			}
		}
	}
	return addresses
}

// CanReach reports whether the port of a peer accepts a connection, with TLS if that is required. PostgreSQL does not log
// a connection without data.
func (s *Server) CanReach(ctx context.Context, peer Peer) bool {
	const timeout = 1500 * time.Millisecond // enough to repeat one lost packet
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(peer.Host, strconv.FormatInt(peer.Port, 10)))
	return err == nil && conn.Close() == nil && !s.hasTLSProblem(ctx, peer)
}
