// Package testnode provides nodes for tests of network clients. Each node runs the real API server on a loopback
// address, backed by a fake in-memory cluster.
package testnode

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
	"gpcs/internal/conf"
	"gpcs/internal/history/store"
	"gpcs/internal/server"
	"gpcs/internal/server/core"
)

// Node is an API server with a fake cluster.
type Node struct {
	Name, IP string
	Port     int        // 0 before it is started
	Root     paths.Root // root directory of the node's files
	// Program stands in for the gpcs CLI. If it is nil, commands that need a worker fail.
	Program core.Program

	mu            sync.Mutex
	state         api.State
	doc           *cib.Document
	interceptor   Interceptor
	lastReadLocal bool // the last read was of the local CIB, not the DC's
	conflicts     int  // number of upcoming CIB submissions that will race with a concurrent change
	remote        api.Service
	react         func(*cib.Document) error // applied to the CIB after each change; may be nil
	records       []*cib.Element            // see ShowRecords
	readError     error                     // see FailReads
	tookRequest   bool                      // see TookRequest
	commands      []string                  // see TakeRecordedCommands

	deviceStopped bool // the quorum device client is stopped
	shutdown      context.CancelFunc
	ended         chan error
}

// Prepare creates the node's accounts, certificate and empty CIB.
func (n *Node) Prepare() error {
	n.doc = cib.New("pacemaker-3.9", "3.19.0")
	n.state = api.State{Node: n.Name, NodeID: 1, Build: version.Current()}
	return errors.Join(WriteAccounts(n.Root), os.MkdirAll(filepath.Dir(n.Root.Socket()), 0o755), n.NewCertificate())
}

// WriteAccounts creates the users hacluster, whose password is "Secret.123", and "me", who is in the group haclient. If
// the test does not run as root, hacluster gets the test's user ID. The local socket then grants the test the same
// permissions as it would grant root.
func WriteAccounts(root paths.Root) error {
	for name, content := range map[string]string{
		"passwd": fmt.Sprintf("hacluster:x:%d:189::/:/bin/false\nme:x:1000:1::/:/bin/sh\n", cmp.Or(os.Getuid(), 189)),
		"group":  "haclient:x:189:me\n",
		"shadow": "hacluster:$2b$04$abcdefghijklmnopqrstuugwE7.NekbUcus59gKRGpyrQTuc0QTZS:20000::::::\n",
	} {
		file := root.Join("/etc/" + name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(content), 0o600)); err != nil {
			return err
		}
	}
	return nil
}

// NewCertificate writes an ECDSA certificate, which is faster to generate than the daemon's RSA certificate.
func (n *Node) NewCertificate() error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now(), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	write := func(name, kind string, data []byte) error {
		return atomicfile.Write(name, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: data}), 0o600)
	}
	return errors.Join(write(n.Root.Certificate(), "CERTIFICATE", der), write(n.Root.CertificateKey(), "PRIVATE KEY", private))
}

// Start starts serving on the local socket and on a port of n.IP. Port 0 selects any free port.
func (n *Node) Start(port int) error {
	pair, err := auth.LoadCertificate(n.Root, n.Name, time.Now())
	if err != nil {
		return err
	}
	noWait := func(context.Context, time.Duration) bool { return true }
	passwords, err := auth.NewPasswords(n.Root, time.Now, noWait)
	if err != nil {
		return err
	}
	s := server.New(server.Options{Root: n.Root, Cluster: n, RemoteNode: remoteService{n}, Passwords: passwords, Certificate: pair,
		Log: slog.New(slog.NewTextHandler(io.Discard, nil)), Now: time.Now, Program: n.Program})
	tcp, err := net.Listen("tcp", net.JoinHostPort(n.IP, strconv.Itoa(port)))
	if err != nil {
		return err
	}
	local, err := server.ListenLocal(machine.Local, n.Root.Socket())
	if err != nil {
		return err
	}
	n.Port = tcp.Addr().(*net.TCPAddr).Port
	ctx, cancel := context.WithCancel(context.Background())
	n.shutdown, n.ended = cancel, make(chan error, 1)
	// A running handler holds a read lock. http.Server.Close does not wait for handlers, and one that outlived Stop
	// could write to the node's directory while the test removes it.
	var handlers sync.RWMutex
	next := s.Handler()
	guarded := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !handlers.TryRLock() {
			panic(http.ErrAbortHandler)
		}
		defer handlers.RUnlock()
		next.ServeHTTP(w, r)
	})
	httpServer := &http.Server{Handler: n.intercept(guarded), TLSNextProto: map[string]func(*http.Server, *tls.Conn, http.Handler){},
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{pair}}, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0)}
	served := make(chan error, 1)
	go func() { served <- httpServer.ServeTLS(tcp, "", "") }()
	go func() {
		err := s.Serve(ctx, nil, local)
		_ = httpServer.Close()
		<-served
		handlers.Lock() // never unlocked, so that no further handler starts
		n.ended <- err
	}()
	return nil
}

// intercept wraps a handler so that the test's interceptor, if any, handles each request.
func (n *Node) intercept(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.mu.Lock()
		interceptor := n.interceptor
		n.mu.Unlock()
		if interceptor == nil {
			next.ServeHTTP(w, r)
			return
		}
		interceptor(strings.TrimPrefix(r.URL.Path, "/remote/"), w, r, next)
	})
}

// Interceptor handles a command that arrives over the network. It can call next to run the real handler.
type Interceptor func(command string, w http.ResponseWriter, r *http.Request, next http.Handler)

// Intercept installs an interceptor for all commands.
func (n *Node) Intercept(interceptor Interceptor) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.interceptor = interceptor
}

// Die crashes the node in the middle of a command. The connection closes without a response, and the node stops
// listening. It must be called from an interceptor.
func (n *Node) Die() {
	n.shutdown()
	panic(http.ErrAbortHandler)
}

// DieAt makes the node crash when it receives the given command.
func (n *Node) DieAt(command string) {
	n.Intercept(func(sent string, w http.ResponseWriter, r *http.Request, next http.Handler) {
		if sent == command {
			n.Die()
		}
		next.ServeHTTP(w, r)
	})
}

// SimulateConflicts simulates a concurrent change just before each of the next count CIB submissions.
func (n *Node) SimulateConflicts(count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conflicts = count
}

// LastReadWasLocal reports whether the last read was of the node's own CIB, not the DC's.
func (n *Node) LastReadWasLocal() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lastReadLocal
}

// Stop shuts the node down and waits for it. It does nothing if the node is already stopped.
func (n *Node) Stop() error {
	if n.ended == nil {
		return nil
	}
	n.shutdown()
	err := <-n.ended
	n.ended = nil
	return err
}

// ClearVersion simulates an old gpcs release that does not report its version.
func (n *Node) ClearVersion() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state.Build = version.Build{}
}

// SetOnline sets the online members of the node's three-node cluster.
func (n *Node) SetOnline(online []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state.View = api.View{Quorate: len(online) >= 2}
	n.state.Quorum = api.Quorum{Total: len(online), Needed: 2, WaitsForAll: len(online) == 1}
	for i, name := range online {
		n.state.View.Members = append(n.state.View.Members, api.Member{ID: uint32(i + 1), Name: name, Online: true, Votes: 1})
	}
}

// The following methods implement the fake cluster behind the server.

func (n *Node) Document(_ context.Context, local bool) (*cib.Document, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lastReadLocal = local
	if n.readError != nil {
		return nil, n.readError
	}
	if !local { // the server reads its own copy for each request
		n.nextRecord()
	}
	return n.doc.Copy(), nil
}

func (n *Node) Submit(_ context.Context, r txn.Request) (cib.Version, error) {
	n.recordCommand(r.Command)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.conflicts > 0 {
		n.conflicts--
		n.doc.Section("crm_config").CreateAttr("rival", strconv.Itoa(n.conflicts))
		v := n.doc.Version()
		v.Epoch++
		n.doc.SetVersion(v)
	}
	next, err := override.Apply(n.doc, r, time.Now())
	if err != nil {
		return cib.Version{}, err
	}
	if n.doc = next; n.react != nil {
		n.doc = next.Copy() // next shares elements with the previous CIB
		err = n.react(n.doc)
	}
	return next.Version(), err
}

func (n *Node) State() api.State {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.state
	if data, err := os.ReadFile(n.Root.CorosyncConf()); err == nil {
		if c, err := conf.ParseCorosync(data); err == nil {
			s.ClusterName = c.ClusterName()
			if s.Running && c.Device() != nil && !n.deviceStopped {
				s.Device = &api.QuorumDevice{Votes: true}
			}
		}
	}
	return s
}

func (n *Node) Do(_ context.Context, c api.ClusterCommand) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.Component == api.Qdevice {
		n.deviceStopped = c.Do == "stop"
		return nil
	}
	switch c.Do {
	case "start":
		if _, err := os.Stat(n.Root.CorosyncConf()); err != nil {
			return errors.New("cluster is not currently configured on this node")
		}
		n.state.Running = true
		n.doc.Section("status").AddChild(cib.NewElement("node_state", "id", "1", "uname", n.Name,
			"in_ccm", "true", "crmd", "online", "join", "member"))
	case "stop":
		n.state.Running = n.state.Running && c.Component == "pacemaker"
	case "enable", "disable":
		n.state.Enabled = c.Do == "enable"
	case "forget":
		for _, name := range c.Nodes {
			for _, section := range []string{"nodes", "status"} {
				for _, e := range n.doc.Section(section).ChildElements() {
					if e.SelectAttrValue("uname", "") == name {
						n.doc.Section(section).RemoveChild(e)
					}
				}
			}
		}
	case "expected-votes":
		n.state.Quorum.Expected = c.Votes
	case "unblock":
		n.state.Quorum.WaitsForAll = false
	case "destroy":
		n.state.Running, n.state.Enabled, n.remote = false, false, api.Service{}
		return server.RemoveClusterFiles(n.Root)
	}
	return nil
}

func (n *Node) Refresh(context.Context, api.RefreshRequest) error { return n.takeRequest() }
func (n *Node) Fence(context.Context, api.FenceRequest) error     { return n.takeRequest() }

// Refused does nothing, because the fake cluster has no history.
func (*Node) Refused(string, string, int) {}

// Follow always fails with api.CodeNotRunning.
func (n *Node) Follow(string) (*store.Reader, error) {
	return nil, &api.Error{Code: api.CodeNotRunning, Message: "no cluster runs on " + n.Name}
}

func (n *Node) Idle(context.Context) error { return nil }

// Remote returns the state of the node's pacemaker_remote service.
func (n *Node) Remote() api.Service {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.remote
	s.Installed = true
	return s
}

// EnableRemote marks the node's pacemaker_remote service as enabled and running.
func (n *Node) EnableRemote() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.remote = api.Service{Enabled: true, Running: true}
}

type remoteService struct{ n *Node }

func (r remoteService) Service(context.Context) (api.Service, error) { return r.n.Remote(), nil }

func (r remoteService) Do(_ context.Context, command string) error {
	r.n.mu.Lock()
	defer r.n.mu.Unlock()
	switch command {
	case "enable", "disable":
		r.n.remote.Enabled = command == "enable"
	default:
		r.n.remote.Running = command == "start"
	}
	return nil
}

// Acknowledge implements core.Cluster.
func (*Node) Acknowledge(api.AcknowledgeRequest) ([]string, error) { return []string{}, nil }

// TestAlert implements core.Cluster.
func (*Node) TestAlert(context.Context, api.AlertTestRequest) ([]api.AlertTestResult, error) {
	return []api.AlertTestResult{}, nil
}

// ReportTimerRun implements core.Cluster.
func (*Node) ReportTimerRun(context.Context, api.TimerRun) (api.TimerRunResult, error) {
	return api.TimerRunResult{}, nil
}

// FlushHistory implements core.Cluster.
func (*Node) FlushHistory(context.Context) error { return nil }

// RecordCommand notes the command line for TakeRecordedCommands.
func (n *Node) RecordCommand(r api.CommandRecord) error {
	n.recordCommand(r.Command)
	return nil
}
