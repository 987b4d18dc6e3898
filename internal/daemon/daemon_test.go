package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/conf"
	"gpcs/internal/daemon/management"
	"gpcs/internal/history"
	"gpcs/internal/server"
)

// testTimeout limits every wait in these tests. It is not an expected duration.
const testTimeout = 30 * time.Second

// testCertificate returns one certificate and key for all tests, because generating the key is slow.
var testCertificate = sync.OnceValues(func() ([2][]byte, error) {
	cert, key, err := auth.NewCertificate("alone", time.Now())
	return [2][]byte{cert, key}, err
})

// testNode is a daemon with its own root directory. It listens on loopback ports that the kernel chose.
type testNode struct {
	*Daemon
	t    *testing.T
	root paths.Root
}

// newNode starts a daemon. If inCluster is true, it configures a one-node cluster. The functions in before can modify
// the files before the daemon starts.
func newNode(t *testing.T, inCluster bool, before ...func(paths.Root)) *testNode {
	t.Helper()
	dir, err := os.MkdirTemp("", "gpcsd") // keeps the socket path within its length limit
	must(t, err)
	n := &testNode{t: t, root: paths.Root(dir)}
	pair, err := testCertificate()
	must(t, err)
	n.write(n.root.Certificate(), string(pair[0]))
	n.write(n.root.CertificateKey(), string(pair[1]))
	must(t, os.MkdirAll(filepath.Dir(n.root.Socket()), 0o755))
	if inCluster {
		n.write(n.root.CorosyncConf(), fmt.Sprintf(corosyncConf, freePort(t, "udp")))
		n.write(n.root.CorosyncAuthkey(), strings.Repeat("k", 256))
	}
	for _, do := range before {
		do(n.root)
	}
	ready, ended := make(chan struct{}), make(chan error, 1)
	n.Daemon, err = New(Options{Root: n.root, Log: slog.New(slog.DiscardHandler), Host: "alone", Address: "127.0.0.1", History: history.DefaultLimit,
		Port: freePort(t, "tcp"), NoCgroups: true, Ready: func() { close(ready) }})
	must(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	go func() { ended <- n.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		select {
		case err := <-ended:
			if err != nil {
				t.Errorf("Run() = %v, want nil", err)
			}
		case <-time.After(testTimeout): // a panic in the test is printed only after this function has returned
			t.Errorf("Run() did not return within %v of its cancellation", testTimeout)
			return
		}
		if n.management != nil {
			n.management.Wait()
		}
		must(t, os.RemoveAll(dir))
	})
	select {
	case <-ready:
	case err := <-ended:
		ended <- nil
		t.Fatal(err)
	}
	return n
}

const corosyncConf = `totem {
    version: 2
    cluster_name: lab
    transport: knet
    interface {
        linknumber: 0
        mcastport: %d
    }
}
nodelist {
    node {
        ring0_addr: 127.0.0.1
        name: alone
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum
}
`

func (n *testNode) runningFile() string { return systemd.RunningMarker(n.root) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (n *testNode) write(name, content string) {
	n.t.Helper()
	must(n.t, os.MkdirAll(filepath.Dir(name), 0o755))
	must(n.t, os.WriteFile(name, []byte(content), 0o600))
}

// freePort returns an unused port that the kernel chose.
func freePort(t *testing.T, network string) int {
	t.Helper()
	if network == "udp" {
		c, err := net.ListenPacket("udp", "127.0.0.1:0")
		must(t, err)
		defer c.Close()
		return c.LocalAddr().(*net.UDPAddr).Port
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

func (n *testNode) context() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	n.t.Cleanup(cancel)
	return ctx
}

func (n *testNode) do(what string) error {
	args := strings.Fields(what + " ")
	c := api.ClusterCommand{Do: args[0]}
	if len(args) > 1 {
		c.Component = args[1]
	}
	return n.Do(n.context(), c)
}

func (n *testNode) mustDo(what string) {
	n.t.Helper()
	if err := n.do(what); err != nil {
		n.t.Fatalf("%s: %v", what, err)
	}
}

// If a start fails, the error names the file and the remedy. The failed start leaves no marker file that would make the
// next daemon start cluster services.
func TestStart_ErrorNamesFileAndRemedy(t *testing.T) {
	n := newNode(t, true)
	conf, key, dir := n.root.CorosyncConf(), n.root.CorosyncAuthkey(), n.root.CIBDir()
	good, err := os.ReadFile(conf)
	must(t, err)
	anotherNode := strings.NewReplacer("alone", "other", "127.0.0.1", "198.51.100.222")
	for name, c := range map[string]struct {
		harm func()
		want []string
	}{
		"no corosync.conf":      {func() { must(t, os.Remove(conf)) }, []string{conf, "pcs cluster setup"}},
		"damaged corosync.conf": {func() { n.write(conf, "totem {\n") }, []string{conf, "copy it from another node"}},
		"another node's file": {func() { n.write(conf, anotherNode.Replace(string(good))) },
			[]string{conf, "'alone'", "nodelist"}},
		"no authkey":    {func() { must(t, os.Remove(key)) }, []string{key, "copy it from another node"}},
		"empty authkey": {func() { n.write(key, "") }, []string{key, "copy it from another node"}},
		"no CIB directory": {func() { n.write(dir, "a file") },
			[]string{dir, "cib.journal: not a directory"}},
		"CIB that cannot be read": {func() { must(t, os.MkdirAll(filepath.Join(dir, "cib.xml"), 0o755)) },
			[]string{filepath.Join(dir, "cib.xml"), "cannot read"}},
		"damaged lineage": {func() { n.write(filepath.Join(dir, "cib.lineage"), "{") },
			[]string{filepath.Join(dir, "cib.lineage"), "remove"}},
	} {
		t.Run(name, func(t *testing.T) {
			c.harm()
			err := n.do("start")
			if err == nil {
				t.Fatal("start succeeded, want an error")
			}
			for _, want := range c.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("error %q does not contain %q", err, want)
				}
			}
			if n.State().Running || exists(n.runningFile()) {
				t.Error("cluster services are marked as running after a failed start")
			}
			if warnings := strings.Join(n.State().Warnings, "\n"); !strings.Contains(warnings, err.Error()) {
				t.Errorf("warnings = %q, want the start error", warnings)
			}
			n.write(conf, string(good))
			n.write(key, strings.Repeat("k", 256))
			must(t, os.RemoveAll(dir))
		})
	}
	n.mustDo("start") // all files are valid again
	if !n.State().Running || !exists(n.runningFile()) {
		t.Error("cluster services are not running")
	}
	if warnings := n.State().Warnings; len(warnings) > 0 {
		t.Errorf("warnings after a successful start = %q, want none", warnings)
	}
}

// At boot, no client receives the error of a failed start. The node's state reports the error until cluster services
// start or are stopped.
func TestBoot_FailedStartAppearsInState(t *testing.T) {
	n := newNode(t, false, func(root paths.Root) {
		must(t, os.MkdirAll(filepath.Dir(root.CorosyncConf()), 0o755))
		must(t, os.WriteFile(root.CorosyncConf(), []byte("totem {\n"), 0o600))
		must(t, os.MkdirAll(root.StateDir(), 0o755))
		must(t, setMarker(filepath.Join(root.StateDir(), "enabled"), true))
	})
	warnings := strings.Join(n.State().Warnings, "\n")
	for _, want := range []string{"on alone could not be started", n.root.CorosyncConf(), "pcs cluster start"} {
		if !strings.Contains(warnings, want) {
			t.Errorf("warnings %q do not contain %q", warnings, want)
		}
	}
	if _, err := n.running(); err == nil || !strings.Contains(err.Error(), "on alone could not be started") {
		t.Errorf("running() = %v, want the reason of the failed start", err)
	}
	n.write(n.root.CorosyncConf(), fmt.Sprintf(corosyncConf, freePort(t, "udp")))
	n.mustDo("stop")
	if warnings := n.State().Warnings; len(warnings) > 0 {
		t.Errorf("warnings after a stop = %q, want none", warnings)
	}
}

func TestDo_WithoutCluster(t *testing.T) {
	n := newNode(t, false)
	if !exists(n.root.RunDir()) {
		t.Error("the run directory is missing, so the CLI could take this host for one of Pacemaker")
	}
	for _, what := range []string{"stop", "kill", "enable", "disable", "destroy"} {
		if err := n.do(what); err != nil {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := n.do("dance"); err == nil {
		t.Error("an unknown command succeeded")
	}
	var e *api.Error
	for what, err := range map[string]error{
		"idle": n.Idle(n.context()), "refresh": n.Refresh(n.context(), api.RefreshRequest{}), "reload": n.do("reload"),
	} {
		if !errors.As(err, &e) || e.Code != api.CodeNotRunning || !strings.Contains(e.Message, "pcs cluster start") {
			t.Errorf("%s = %v, want CodeNotRunning with a remedy", what, err)
		}
	}
}

func TestReload_RestartsOnlyIfNeeded(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	before := n.current()
	good, err := os.ReadFile(n.root.CorosyncConf())
	must(t, err)
	n.write(n.root.CorosyncConf(), "totem {\n")
	if err := n.do("reload"); err == nil || !strings.Contains(err.Error(), n.root.CorosyncConf()) {
		t.Errorf("reload of a damaged corosync.conf = %v, want an error that names the file", err)
	}
	if n.current() != before || !n.State().Running {
		t.Error("cluster services were interrupted by the failed reload")
	}
	n.write(n.root.CorosyncConf(), strings.Replace(string(good), "quorum {", "nodelist {\n    node {\n        ring0_addr: 127.0.0.2\n"+
		"        name: other\n        nodeid: 2\n    }\n}\nquorum {", 1))
	n.write(n.root.CorosyncAuthkey(), strings.Repeat("q", 256))
	n.mustDo("reload")
	if n.current() != before || len(n.State().View.Members) != 2 {
		t.Errorf("a node was not added without a restart: %+v", n.State())
	}
	n.write(n.root.CorosyncConf(), string(good))
	n.mustDo("reload")
	if n.current() != before || len(n.State().View.Members) != 1 {
		t.Errorf("the node was not removed without a restart: %+v", n.State())
	}
	n.write(n.root.CorosyncConf(), strings.Replace(string(good), "cluster_name: lab", "cluster_name: new", 1))
	n.mustDo("reload")
	if n.current() == before || n.State().ClusterName != "new" || !exists(n.runningFile()) {
		t.Error("cluster services did not restart with the new cluster name")
	}
}

func TestReload_RefusesOnlyANewInvalidToken(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	good, err := os.ReadFile(n.root.CorosyncConf())
	must(t, err)
	file, err := conf.ParseCorosync(good)
	must(t, err)
	file.SetTotemOptions(map[string]string{"token": "10"})
	n.write(n.root.CorosyncConf(), string(file.Bytes()))
	if err := n.do("reload"); err == nil || !strings.Contains(err.Error(), "at least 126 ms") {
		t.Errorf("reload with a token of 10 ms = %v, want a refusal", err)
	}
	n.mustDo("stop")
	n.mustDo("start")
	if token := n.State().Timing.TokenMS; token < 1000 {
		t.Errorf("token after a start with that file = %d ms, want the default", token)
	}
	n.mustDo("reload")
}

func TestForgetNodes_RemovesNodesFromCIB(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	must(t, n.Idle(n.context()))
	add := func(id, name string) {
		_, err := n.Submit(n.context(), txn.Request{Ops: []cib.Op{
			{Kind: cib.Modify, XML: fmt.Sprintf(`<nodes><node id="%s" uname="%s"/></nodes>`, id, name)},
			{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="%s" uname="%s"/></status>`, id, name)}}})
		must(t, err)
	}
	forget := func(nodes ...string) error { return n.Do(n.context(), api.ClusterCommand{Do: "forget", Nodes: nodes}) }
	add("7", "gone")
	add("8", "later")
	must(t, forget("gone"))
	doc, err := n.Document(n.context(), false)
	must(t, err)
	if text := string(doc.Bytes()); strings.Contains(text, "gone") || !strings.Contains(text, "later") {
		t.Errorf("CIB after removing a node from the running cluster, want only that node gone:\n%s", text)
	}
	n.mustDo("stop")
	must(t, forget("later"))
	stored, err := os.ReadFile(n.root.CIB())
	must(t, err)
	if strings.Contains(string(stored), "later") {
		t.Errorf("the CIB file still has the node that was removed while the cluster was stopped:\n%s", stored)
	}
	n.mustDo("start") // the edited file must be valid
	if s := n.State(); len(s.Warnings) > 0 {
		t.Errorf("warnings = %q, want none", s.Warnings)
	}
	if err := forget("a' or 'b"); err == nil {
		t.Error("an invalid node name was accepted")
	}
}

func TestDestroy_RemovesClusterFiles(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("enable")
	n.mustDo("start")
	must(t, n.Idle(n.context()))
	n.mustDo("destroy")
	for _, name := range []string{n.root.CorosyncConf(), n.root.CorosyncAuthkey(), n.root.CIB(), n.enabledFile(), n.runningFile()} {
		if exists(name) {
			t.Errorf("%s is still there", name)
		}
	}
	if s := n.State(); s.Running || s.ClusterName != "" {
		t.Errorf("State() after destroy = %+v, want no cluster", s)
	}
}

// A second daemon on the same machine reports the port that is in use.
func TestRun_FailsIfPortIsInUse(t *testing.T) {
	n := newNode(t, false)
	second, err := New(n.opts)
	must(t, err)
	if err := second.Run(t.Context()); err == nil || !strings.Contains(err.Error(), fmt.Sprint(n.opts.Port)) {
		t.Errorf("Run() = %v, want an error that names the port", err)
	}
}

// Another process, such as the real Corosync, uses the port of a link.
func TestStart_FailsIfLinkPortIsInUse(t *testing.T) {
	n := newNode(t, true)
	port := freePort(t, "udp")
	n.write(n.root.CorosyncConf(), fmt.Sprintf(corosyncConf, port))
	other, err := net.ListenPacket("udp", fmt.Sprintf("127.0.0.1:%d", port))
	must(t, err)
	defer other.Close()
	want := fmt.Sprintf("is corosync running too? see 'ss -lunp sport = :%d'", port)
	if err := n.do("start"); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("start = %v, want an error containing %q", err, want)
	}
}

// A cluster stream from another node is closed while cluster services are stopped.
func TestHandleStream_ClosesWithoutCluster(t *testing.T) {
	n := newNode(t, false)
	conn, err := tls.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", n.opts.Port),
		&tls.Config{InsecureSkipVerify: true, NextProtos: []string{"gpcs-cluster/1"}})
	must(t, err)
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(testTimeout)))
	if _, err := conn.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the stream was not closed: %v", err)
	}
}

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m)
}

func TestRun_BadCertificateDoesNotStopClusterServices(t *testing.T) {
	n := newNode(t, true, func(root paths.Root) { must(t, os.Remove(root.CertificateKey())) })
	must(t, n.Do(t.Context(), api.ClusterCommand{Do: "start"}))
	if s := n.State(); !s.Running || !strings.Contains(strings.Join(s.Warnings, "\n"), "pcsd.key is missing") {
		t.Errorf("State() = running %v, warnings %q; want running, with a warning about the key", s.Running, s.Warnings)
	}
	address := fmt.Sprintf("127.0.0.1:%d", n.opts.Port)
	for protocol, want := range map[string]bool{"http/1.1": false, server.StreamProtocol: true} {
		conn, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protocol}})
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) != want {
			t.Errorf("handshake for %s = %v, want success %v", protocol, err, want)
		}
	}
}

func TestListen_ClusterNodeWaitsForTakenPort(t *testing.T) {
	n := newNode(t, true)
	second, err := New(n.opts)
	must(t, err)
	if _, _, err := second.listen(); !errors.Is(err, server.ErrSocketInUse) {
		t.Fatalf("listen() next to a running daemon = %v, want ErrSocketInUse", err)
	}

	must(t, os.Remove(n.root.Socket()))
	other, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	second.opts.Port = other.Addr().(*net.TCPAddr).Port
	tcp, local, err := second.listen()
	must(t, err)
	defer tcp.Close()
	defer local.Close()
	if got := second.hostWarnings.List(); len(got) != 1 || !strings.Contains(got[0], "cannot listen on port") {
		t.Errorf("warnings = %q, want one about the port", got)
	}
	must(t, other.Close())
	_, err = tcp.(*management.RetryListener).Open()
	if got := second.hostWarnings.List(); err != nil || len(got) != 0 {
		t.Errorf("after the port was released: Open() = %v, warnings = %q; want neither", err, got)
	}
}
