package pgbouncer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"gpcs/test/testutil/wait"
)

// These tests check the agent's assumptions against the real PgBouncer. Only the server behind it is a model.

const password = "secret_-0"

// host is a loopback address that no other process uses, so that its ports are free.
var host = fmt.Sprintf("127.99.%d.%d", byte(os.Getpid()>>8), byte(os.Getpid()))

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// serveSession acts as a PostgreSQL server on which "begin" opens a transaction, and every other command ends it.
func serveSession(conn net.Conn) {
	defer conn.Close()
	backend := pgproto3.NewBackend(conn, conn)
	if _, err := backend.ReceiveStartupMessage(); err != nil {
		return
	}
	backend.Send(&pgproto3.AuthenticationOk{})
	backend.Send(&pgproto3.ParameterStatus{Name: "server_version", Value: "15"}) // PgBouncer needs at least one
	backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	for backend.Flush() == nil {
		message, _ := backend.Receive() // nil after an error
		query, ok := message.(*pgproto3.Query)
		if !ok {
			return
		}
		ready := pgproto3.ReadyForQuery{TxStatus: 'I'}
		if query.String == "begin" {
			ready.TxStatus = 'T'
		}
		backend.Send(&pgproto3.CommandComplete{CommandTag: []byte("OK")})
		backend.Send(&ready)
	}
}

type instance struct {
	t       *testing.T
	address string
	process *os.Process
	// logins delays the server's new sessions while it is locked.
	logins *sync.Mutex
}

// start runs a PgBouncer. The settings override the manual's values.
func start(t *testing.T, settings string) instance {
	t.Parallel()
	const program = "/usr/sbin/pgbouncer"
	if _, err := os.Stat(program); err != nil {
		t.Skip("NOT RUN: PgBouncer is not installed; 'scripts/setup pgbouncer' installs it")
	}
	server, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { server.Close() })
	logins := new(sync.Mutex)
	go func() {
		for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
			logins.Lock()
			go serveSession(conn)
			logins.Unlock()
		}
	}()
	// The server's listener reserves the port number, so no parallel test uses it on host.
	port := server.Addr().(*net.TCPAddr).Port
	dir, err := os.MkdirTemp("", "pgbouncer") // unlike with t.TempDir, another user can reach it
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	config := fmt.Sprintf(`[databases]
app = host=127.0.0.1 port=%d
[pgbouncer]
listen_addr = %[4]s
listen_port = %[1]d
unix_socket_dir =
auth_type = scram-sha-256
auth_file = %[2]s/users
admin_users = admin, gpcs
pool_mode = transaction
server_tls_sslmode = disable
%[3]s
`, port, dir, settings, host)
	check(t, errors.Join(os.Chmod(dir, 0o755), os.WriteFile(filepath.Join(dir, "ini"), []byte(config), 0o644),
		os.WriteFile(filepath.Join(dir, "users"), []byte(AuthLine(password)), 0o644)))
	cmd := exec.Command(program, filepath.Join(dir, "ini"))
	cmd.Stderr = t.Output()
	if os.Getuid() == 0 { // PgBouncer refuses to run as root
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	}
	check(t, cmd.Start())
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	b := instance{t, fmt.Sprint(host, ":", port), cmd.Process, logins}
	wait.NoError(t, func() error {
		conn, err := net.Dial("tcp", b.address)
		if err == nil {
			conn.Close()
		}
		return err
	})
	return b
}

func (b instance) open() *Console {
	b.t.Helper()
	console, err := Open(b.t.Context(), b.address, password)
	check(b.t, err)
	b.t.Cleanup(console.Close)
	return console
}

func (b instance) isPaused() bool {
	b.t.Helper()
	err := b.open().CheckNotPaused(b.t.Context())
	if !errors.Is(err, ErrPaused) {
		check(b.t, err)
	}
	return err != nil
}

// connect opens a client's connection, and runs a command on it.
func (b instance) connect(command string) *pgconn.PgConn {
	b.t.Helper()
	conn, err := pgconn.Connect(b.t.Context(), "postgres://gpcs:"+password+"@"+b.address+"/app?sslmode=disable")
	check(b.t, err)
	b.t.Cleanup(func() { conn.Conn().Close() })
	check(b.t, conn.Exec(b.t.Context(), command).Close())
	return conn
}

// briefly returns a context for a command that is expected to get no response.
func briefly(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func inBackground(f func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	return result
}

func TestPause_WaitsForTransactionsAndHoldsNewOnes(t *testing.T) {
	b := start(t, "")
	running, idle, console := b.connect("begin"), b.connect("select"), b.open()
	check(t, errors.Join(console.CheckSetup(t.Context(), nil), console.CheckNotPaused(t.Context())))
	paused := inBackground(func() error { return console.Pause(t.Context()) })
	wait.Until(t, "the pause", b.isPaused)
	held := inBackground(func() error { return idle.Exec(t.Context(), "select").Close() })
	select {
	case err := <-paused:
		t.Fatalf("Pause = %v during a transaction, want it to wait", err)
	case err := <-held:
		t.Fatalf("a new query returns %v during the pause, want it to wait", err)
	case <-briefly(t).Done():
	}
	check(t, running.Exec(t.Context(), "commit").Close())
	check(t, <-paused)
	console.Close()
	if !b.isPaused() {
		t.Error("the pause has ended with its connection")
	}
	check(t, b.open().Resume(t.Context()))
	check(t, <-held)
	check(t, b.open().Resume(t.Context())) // as a second node would
}

func TestPause_EndsWaitWhenClientDisconnects(t *testing.T) {
	b := start(t, "")
	running, console := b.connect("begin"), b.open()
	paused := inBackground(func() error { return console.Pause(t.Context()) })
	wait.Until(t, "the pause", b.isPaused)
	check(t, running.Conn().Close())
	check(t, <-paused)
}

// beginLogin makes PgBouncer open a server connection, which stays incomplete until b.logins is unlocked. The channel
// gets the result of the query that needs the connection.
func (b instance) beginLogin() <-chan error {
	running, waiting, console := b.connect("select"), b.connect("select"), b.open()
	check(b.t, running.Exec(b.t.Context(), "begin").Close()) // takes the only server connection
	b.logins.Lock()
	result := inBackground(func() error { return waiting.Exec(b.t.Context(), "begin").Close() })
	wait.Until(b.t, "the login", func() bool {
		pools, err := console.run(b.t.Context(), "SHOW POOLS")
		check(b.t, err)
		return slices.ContainsFunc(pools, func(pool row) bool { return pool["sv_login"] == "1" })
	})
	check(b.t, running.Conn().Close())
	return inBackground(func() error { return errors.Join(<-result, waiting.Conn().Close()) })
}

// If PAUSE interrupted the login, PgBouncer would refuse the next query for server_login_retry.
func TestPause_WaitsForLogin(t *testing.T) {
	b := start(t, "")
	idle, console := b.connect("select"), b.open()
	console.maxLoginWait = time.Hour
	waiting := b.beginLogin()
	paused := inBackground(func() error { return console.Pause(t.Context()) })
	<-briefly(t).Done()
	b.logins.Unlock()
	check(t, errors.Join(<-paused, console.Resume(t.Context())))
	if err := idle.Exec(t.Context(), "select").Close(); err != nil {
		t.Fatalf("a query after the pause returns %v, want no error", err)
	}
	check(t, <-waiting)
}

func TestPause_GivesUpWaitingForLogin(t *testing.T) {
	b := start(t, "server_connect_timeout = 3600")
	b.beginLogin()
	defer b.logins.Unlock()
	check(t, b.open().Pause(t.Context()))
	if !b.isPaused() {
		t.Error("PgBouncer is not paused")
	}
}

// An idle session keeps its server connection. The pause must outlast the timeout, to protect the other clients.
func TestPause_TimesOutWithSessionPoolingAndStays(t *testing.T) {
	b := start(t, "pool_mode = session")
	session, console := b.connect("select"), b.open()
	ctx, giveUp := context.WithCancel(t.Context())
	paused := inBackground(func() error { return console.Pause(ctx) })
	wait.Until(t, "the pause", b.isPaused)
	giveUp()
	if err := <-paused; !errors.Is(err, ErrTimeout) {
		t.Fatalf("Pause = %v, want %v", err, ErrTimeout)
	}
	console.Close()
	check(t, session.Exec(t.Context(), "select").Close())
	if !b.isPaused() {
		t.Error("the pause has ended with the timeout")
	}
	check(t, b.open().Resume(t.Context()))
	b.connect("select")
}

func TestResume_KeepsPauseOfOneDatabase(t *testing.T) {
	b := start(t, "")
	console := b.open()
	_, err := console.run(t.Context(), "PAUSE app")
	check(t, errors.Join(err, console.CheckNotPaused(t.Context())))
	check(t, errors.Join(console.Pause(t.Context()), console.Resume(t.Context())))
	if _, err := console.run(t.Context(), "RESUME app"); err != nil {
		t.Errorf("RESUME app = %v, want the database to have been paused", err)
	}
}

func TestResume_WorksWithFullClientLimit(t *testing.T) {
	b := start(t, "max_client_conn = 2")
	b.connect("select")
	b.connect("select")
	check(t, errors.Join(b.open().Pause(t.Context()), b.open().Resume(t.Context())))
}

// A PgBouncer that wakes up must not run an abandoned PAUSE after the RESUME.
func TestConsole_GivesUpOnHungProcess(t *testing.T) {
	b := start(t, "")
	console := b.open()
	console.maxLoginWait = 0 // the first command is then PAUSE
	check(t, b.process.Signal(syscall.SIGSTOP))
	if _, err := Open(briefly(t), b.address, password); !errors.Is(err, ErrTimeout) {
		t.Errorf("Open = %v, want %v", err, ErrTimeout)
	}
	if err := console.Pause(briefly(t)); !errors.Is(err, ErrTimeout) {
		t.Errorf("Pause = %v, want %v", err, ErrTimeout)
	}
	console.Close()
	check(t, b.process.Signal(syscall.SIGCONT))
	check(t, b.open().Resume(t.Context()))
	b.connect("select")
}

func TestCheckSetup_NamesProblem(t *testing.T) {
	for _, tt := range []struct{ settings, virtualIP, want string }{
		{"admin_users = gpcs2\nstats_users = gpcs", "192.0.2.1", "admin_users lacks gpcs"},
		{"so_reuseport = 1", "192.0.2.1", "so_reuseport"},
		{"", host, "virtual IP"},
	} {
		t.Run(tt.want, func(t *testing.T) {
			err := start(t, tt.settings).open().CheckSetup(t.Context(), []netip.Addr{netip.MustParseAddr(tt.virtualIP)})
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("CheckSetup = %v, want %q", err, tt.want)
			}
		})
	}
}

// The errors become a part of the status, which must neither change with each attempt nor show the password.
func TestOpen_ReturnsStableErrors(t *testing.T) {
	b := start(t, "")
	const want = "it refuses the user gpcs: SASL authentication failed"
	if _, err := Open(t.Context(), b.address, "wrong"); err == nil || err.Error() != want {
		t.Errorf("Open with a wrong password = %v, want %q", err, want)
	}
	check(t, b.process.Kill())
	wait.Until(t, "the refusal of connections", func() bool {
		_, err := Open(t.Context(), b.address, password)
		return err == syscall.ECONNREFUSED
	})
}
