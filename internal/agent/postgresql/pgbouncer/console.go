// Package pgbouncer is a client of PgBouncer's admin console. It works with PgBouncer 1.18 and later.
package pgbouncer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// User is the name under which the agent logs in.
const User = "gpcs"

// ErrTimeout means that PgBouncer has not responded before the context has ended.
var ErrTimeout = errors.New("it does not respond in time")

// ErrPaused means that someone has paused PgBouncer.
var ErrPaused = errors.New("it is already paused")

// AuthLine returns the line for PgBouncer's auth_file that admits User.
func AuthLine(password string) string { return `"` + User + `" "` + password + `"` + "\n" }

// Console is a connection to the admin console. After ErrTimeout, it can only be closed.
//
// It does not run commands through pgconn, which sends a cancel request after a timeout. PgBouncer ends its pause at
// such a request.
type Console struct {
	conn     net.Conn
	frontend *pgproto3.Frontend
	// isBusy is true while a command has no response.
	isBusy bool
	// maxLoginWait is how long Pause waits for a moment in which PgBouncer is not opening a server connection.
	maxLoginWait time.Duration
}

// Open logs in to the PgBouncer at an address of the form HOST:PORT. It uses TLS if PgBouncer offers it.
func Open(ctx context.Context, address, password string) (*Console, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	const login = " user=" + User + " dbname=pgbouncer sslmode=prefer"
	config, err := pgconn.ParseConfig("host=" + host + " port=" + port + login)
	if err != nil {
		return nil, err
	}
	config.Password, config.RuntimeParams, config.LookupFunc = password, nil, lookUpOneHost
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, rootCause(ctx, err)
	}
	hijacked, err := conn.Hijack()
	if err != nil {
		return nil, errors.Join(err, conn.Close(ctx))
	}
	return &Console{conn: hijacked.Conn, frontend: hijacked.Frontend, maxLoginWait: 300 * time.Millisecond}, nil
}

var errSeveralHosts = errors.New("its name has several addresses, so RESUME could reach another host than PAUSE. " +
	"List each host instead")

// lookUpOneHost resolves a name that has at most one IPv4 address and one IPv6 address.
func lookUpOneHost(ctx context.Context, name string) ([]string, error) {
	found, err := net.DefaultResolver.LookupHost(ctx, name)
	found = slices.Compact(found)
	isIPv6 := func(address string) bool { return strings.Contains(address, ":") }
	if len(found) > 2 || len(found) == 2 && isIPv6(found[0]) == isIPv6(found[1]) {
		return nil, errSeveralHosts
	}
	return found, err
}

// rootCause returns the part of an error that stays the same in each attempt. The status would otherwise change with
// each local port.
func rootCause(ctx context.Context, err error) error {
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return fmt.Errorf("it refuses the user %s: %s", User, refusal.Message)
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("its name cannot be resolved")
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	switch {
	case errors.Is(err, errSeveralHosts):
		return errSeveralHosts
	case ctx.Err() != nil, errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded):
		return ErrTimeout
	}
	return err
}

func (c *Console) socket() *net.TCPConn {
	if secure, ok := c.conn.(*tls.Conn); ok {
		return secure.NetConn().(*net.TCPConn)
	}
	return c.conn.(*net.TCPConn)
}

// Close ends the connection without waiting. A pause outlasts it.
func (c *Console) Close() {
	if !c.isBusy {
		c.frontend.Send(&pgproto3.Terminate{})
		_ = c.frontend.Flush() // it only keeps a warning out of PgBouncer's log
	}
	_ = c.socket().Close() // each command has had its own result
}

// commandError is PgBouncer's response to a command that it refuses.
type commandError string

func (e commandError) Error() string { return string(e) }

// isRefused reports whether PgBouncer has refused a command with a message that contains the text. All its errors have
// the same SQLSTATE.
func isRefused(err error, text string) bool {
	refusal, ok := errors.AsType[commandError](err)
	return ok && strings.Contains(string(refusal), text)
}

// row has the values of one row of a result, by the names of their columns.
type row map[string]string

// run executes a command, and returns its result.
func (c *Console) run(ctx context.Context, command string) (rows []row, err error) {
	if ctx.Err() != nil {
		return nil, ErrTimeout
	}
	defer context.AfterFunc(ctx, func() { _ = c.conn.SetDeadline(time.Now()) })() // fails only after Close
	c.isBusy = true
	c.frontend.Send(&pgproto3.Query{String: command})
	if err := c.frontend.Flush(); err != nil {
		return nil, rootCause(ctx, err)
	}
	var columns []string
	var refusal error
	for {
		message, err := c.frontend.Receive()
		if err != nil {
			return nil, rootCause(ctx, err)
		}
		switch m := message.(type) {
		case *pgproto3.RowDescription:
			for _, field := range m.Fields {
				columns = append(columns, string(field.Name))
			}
		case *pgproto3.DataRow:
			r := row{}
			for at := range min(len(columns), len(m.Values)) {
				r[columns[at]] = string(m.Values[at])
			}
			rows = append(rows, r)
		case *pgproto3.ErrorResponse:
			refusal = commandError(m.Message)
		case *pgproto3.ReadyForQuery:
			c.isBusy = false
			return rows, refusal
		}
	}
}

// CheckSetup returns an error if User may not pause PgBouncer, or if the next connection could reach another process.
// virtualIPs has the addresses that move between hosts.
func (c *Console) CheckSetup(ctx context.Context, virtualIPs []netip.Addr) error {
	if slices.Contains(virtualIPs, c.conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()) {
		return errors.New("it is a virtual IP, so RESUME could reach another host than PAUSE. List each host instead")
	}
	rows, err := c.run(ctx, "SHOW CONFIG")
	settings := map[string]string{}
	for _, r := range rows {
		settings[r["key"]] = r["value"]
	}
	isSeparator := func(r rune) bool { return r == ',' || r == ' ' || r == '\t' }
	switch {
	case err != nil:
		return err
	case !slices.Contains(strings.FieldsFunc(settings["admin_users"], isSeparator), User):
		return fmt.Errorf("its admin_users lacks %s", User)
	case settings["so_reuseport"] == "1":
		return errors.New("it has so_reuseport, so RESUME could reach another process than PAUSE. " +
			"Give each process its own port")
	}
	return nil
}

// CheckNotPaused returns ErrPaused if the whole process is paused. SHOW STATE needs release 1.19, so it tries to pause
// the console's own database. That always fails, and the message tells the two states apart.
func (c *Console) CheckNotPaused(ctx context.Context) error {
	switch _, err := c.run(ctx, "PAUSE pgbouncer"); {
	case isRefused(err, "already"):
		return ErrPaused
	case isRefused(err, "cannot pause admin db"):
		return nil
	default:
		return err
	}
}

// Pause makes new transactions wait, and returns once the running ones have ended. After ErrTimeout, PgBouncer is
// normally paused too.
//
// It pauses the whole process. During the pause of a single database, PgBouncer opens and closes server connections for
// min_pool_size and for new users. It takes those for failed logins, and then refuses clients.
func (c *Console) Pause(ctx context.Context) error {
	if err := c.awaitLogins(ctx); err != nil {
		return err
	}
	// If the command has not arrived when the connection ends, the kernel must not deliver it after a RESUME.
	if err := c.socket().SetLinger(0); err != nil {
		return err
	}
	_, err := c.run(ctx, "PAUSE")
	if !c.isBusy {
		_ = c.socket().SetLinger(-1) // it only keeps a warning out of PgBouncer's log
	}
	return err
}

// awaitLogins returns once PgBouncer is not opening a server connection, or after c.maxLoginWait. PAUSE closes such
// a connection, and takes that for a failed login. After RESUME, the pool then refuses new transactions until a login has
// succeeded. No command makes the check and the pause atomic, so a login can still begin within one round trip.
func (c *Console) awaitLogins(ctx context.Context) error {
	const pollInterval = 2 * time.Millisecond
	isLoggingIn := func(pool row) bool { return pool["sv_login"] != "0" }
	for deadline := time.Now().Add(c.maxLoginWait); time.Now().Before(deadline); time.Sleep(pollInterval) {
		if pools, err := c.run(ctx, "SHOW POOLS"); !slices.ContainsFunc(pools, isLoggingIn) {
			return err
		}
	}
	return nil
}

// Resume ends the pause of the whole process, if there is one. A database that is paused by name stays paused.
func (c *Console) Resume(ctx context.Context) error {
	if _, err := c.run(ctx, "RESUME"); !isRefused(err, "not paused") {
		return err
	}
	return nil
}
