package server

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"gpcs/internal/agent/postgresql"
)

// Access lets other nodes replicate from the server, and checks whether they and the clients can reach it.
type Access struct {
	*installation
	processes   *Processes
	config      *Config
	credentials *Credentials
	sessions    *Sessions
}

// AllowReplication lets Role log in from the given addresses. live is the zero Live if the server cannot be
// asked. pg_hba.conf cannot include a file before PostgreSQL 16.
func (a *Access) AllowReplication(ctx context.Context, live Live, from []netip.Addr) error {
	file, kind := live.RulesFile, "host"
	if file == "" {
		configured, err := a.config.startSettings(ctx)
		if err != nil {
			return err
		}
		file = configured["hba_file"]
		if a.credentials.tls.IsRequired() {
			value, _ := a.config.value(ctx, "ssl") // Inspect reports an error
			live.HasTLS = value == "on"
		}
	} else if mayBeOpen(file) {
		return nil
	}
	if a.credentials.tls.IsRequired() && live.HasTLS {
		// Otherwise the line would be an error; Inspect reports that case.
		kind = "hostssl"
	}
	changed, err := editFile(file, func(old string) string { return withReplicationRules(old, kind, from) })
	if err != nil || !changed {
		return err
	}
	return a.processes.reload()
}

// withReplicationRules begins pg_hba.conf with a line for each address, unless the administrator has written the same
// line.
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
		line := fmt.Sprintf("%s replication,postgres %s %s scram-sha-256",
			kind, Role, netip.PrefixFrom(address, address.BitLen()))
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

// rulesQuery adds Rules to the output of another query. It fails if the file is unreadable, which must not affect that
// query.
const rulesQuery = `;
\set ON_ERROR_STOP off
select json_build_object('Rules', t) from (select
	min(format('line %s of %s: %s', line_number, current_setting('hba_file'), error)) filter (where error is not null) as "Error",
	bool_or(type <> 'local' and auth_method <> 'reject' and address not in ('127.0.0.1', '::1', 'localhost', 'samehost')
		and database <> '{replication}' and user_name <> '{` + Role + `}') as "HasClientRule" from pg_hba_file_rules) t;
`

// admissionQuery adds a postgresql.Admission after rulesQuery.
var admissionQuery = `select json_build_object('Admission', t) from (select
	(select json_agg(s) from (select distinct usename as "User", datname as "Database", host(client_addr) as "Address" from pg_stat_activity
		where backend_type = 'client backend' and client_addr is not null and datname is not null and usename <> '` + Role + `'
		limit ` + strconv.Itoa(postgresql.MaxLogins) + `) s) as "Sessions",
	json_agg(json_build_object('Type', type, 'Address', address, 'Mask', netmask, 'Method', auth_method, 'Databases', database,
		'Users', user_name)) as "Rules",
	bool_and(error is null) and (select greatest(modification, change) from pg_stat_file(current_setting('hba_file')))
		<= pg_conf_load_time() as "AreRulesLoaded",
	exists (select from pg_stat_activity where backend_type = 'client backend' and client_port = -1
		and datname <> 'postgres') as "HasLocalClients",
	(select json_object_agg(rolname, rolcanlogin) from pg_roles) as "Users",
	(select sum(pg_stat_get_db_sessions(oid)) from pg_database where datname <> 'postgres') as "Opened",
	array(select rolname from pg_roles where rolvaliduntil < now()) as "ExpiredUsers",
	(select json_object_agg(datname, datallowconn) from pg_database) as "Databases" from pg_hba_file_rules) t;
`

// Inspect fills in the parts of an inspection that concern the server's files and sockets.
func (a *Access) Inspect(ctx context.Context, live Live) (in postgresql.Inspection) {
	in.Port, _ = a.processes.Port() // a server that has answered has a port
	in.Listening = listeners(live.Addresses, in.Port)
	in.HasClientRule = live.Rules != nil && live.Rules.HasClientRule
	in.IsReadOnly = live.IsReadOnly
	in.NeedsTLS = a.credentials.tls.IsRequired()
	if in.NeedsTLS && !live.HasTLS {
		in.PeerError = "sslmode=" + a.credentials.tls.Mode +
			" needs ssl = on in PostgreSQL, so no standby can connect to this node"
	} else {
		in.PeerError = a.credentials.rootCertProblem()
	}
	var tlsErr error
	if in.HasTLS = live.HasTLS; in.HasTLS {
		files := a.locateTLS(live.TLSFiles)
		in.Certificate, tlsErr = files.parseCertificate(), files.check()
	}
	const prefix = "PostgreSQL would not start again: "
	switch {
	case live.ConfigError != "":
		in.FileError = "PostgreSQL ignores all changes of its configuration, and would not start again: " +
			live.ConfigError
	case live.Rules == nil:
		in.FileError = prefix + "it cannot read " + live.RulesFile
	case live.Rules.Error != "":
		in.FileError = prefix + live.Rules.Error
	case tlsErr != nil:
		in.FileError = prefix + tlsErr.Error()
	case live.HasUnappliedValue:
		if err := a.config.CheckRestart(ctx); err != nil {
			in.FileError = prefix + err.Error()
		}
	}
	return in
}

// listeners returns the addresses on which a port is open. The setting listen_addresses does not tell, because the
// server skips an address that the node lacked at its start.
func listeners(setting string, port int64) (addresses []netip.Addr) {
	if setting == "*" {
		return []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()}
	}
	const listenState, wordLength = "0A", 8
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(file) // IPv6 may be disabled
		for line := range strings.Lines(string(text)) {
			fields := strings.Fields(line)
			if len(fields) < 4 || fields[3] != listenState || !strings.HasSuffix(fields[1], fmt.Sprintf(":%04X",
				port)) {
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

// CheckRules returns an error if pg_hba.conf would prevent a start. A server that cannot be asked passes.
func (a *Access) CheckRules(ctx context.Context) error {
	problem, _ := a.sessions.query(ctx, `select format('line %s of %s: %s', line_number, current_setting('hba_file'), error)
		from pg_hba_file_rules where error is not null limit 1`)
	if problem != "" {
		return errors.New(problem)
	}
	return nil
}
