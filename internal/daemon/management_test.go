package daemon

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/server"
	"gpcs/test/testutil/testnode"
)

// dial opens a TLS connection to the node's TCP port.
func (n *testNode) dial(protocol string) (*tls.Conn, error) {
	c, err := tls.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(n.opts.Port)),
		&tls.Config{InsecureSkipVerify: true, NextProtos: []string{protocol}})
	if err == nil {
		n.t.Cleanup(func() { _ = c.Close() })
	}
	return c, err
}

func TestManagementAPI_StopAffectsOnlyHTTPS(t *testing.T) {
	n := newNode(t, true)
	must(t, testnode.WriteAccounts(n.root))
	must(t, n.Do(t.Context(), api.ClusterCommand{Do: "start"}))
	open, err := n.dial("http/1.1")
	must(t, err)

	must(t, systemd.StopAPI(t.Context(), n.root))
	must(t, open.SetReadDeadline(time.Now().Add(5*time.Second))) // expire before the server's own idle timeout
	if _, err := open.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("read from a connection that was open at the stop: %v, want it closed", err)
	}
	c := client.New(client.Options{Root: n.root})
	defer c.Close()
	_, err = c.Host("alone", auth.Host{Dests: []auth.Dest{{Addr: "127.0.0.1", Port: n.opts.Port}}}).Remote(t.Context(), "check_auth", nil)
	if err == nil || !strings.Contains(err.Error(), "run 'systemctl start pcsd'") {
		t.Errorf("check_auth = %v, want a refusal that names the remedy", err)
	}
	if _, err := n.dial(server.StreamProtocol); err != nil {
		t.Errorf("handshake of a cluster stream: %v, want success", err)
	}
	if state, err := c.Local().State(t.Context()); err != nil || !state.Running {
		t.Errorf("state on the local socket: running = %v, error %v, want a running cluster", state.Running, err)
	}
}

func TestManagementAPI_StartLoadsCertificate(t *testing.T) {
	n := newNode(t, false)
	must(t, testnode.WriteAccounts(n.root))
	must(t, systemd.StopAPI(t.Context(), n.root))
	must(t, os.Remove(n.root.CertificateKey()))
	if err := systemd.StartAPI(t.Context(), n.root); err == nil || systemd.APIStarted(n.root) {
		t.Errorf("StartAPI() without a key = %v, started = %v, want an error and a stopped API", err, systemd.APIStarted(n.root))
	}

	must(t, os.Remove(n.root.Certificate()))
	must(t, systemd.StartAPI(t.Context(), n.root))
	c, err := n.dial("http/1.1")
	must(t, err)
	stored, err := auth.LoadCertificate(n.root, "alone", time.Now())
	must(t, err)
	if !c.ConnectionState().PeerCertificates[0].Equal(stored.Leaf) {
		t.Error("the port does not present the regenerated certificate")
	}
	if warnings := n.State().Warnings; len(warnings) > 0 {
		t.Errorf("warnings = %q, want none", warnings)
	}
}

func TestManagementAPI_OrdinaryUserCannotSwitch(t *testing.T) {
	n := newNode(t, false)
	err := n.Do(t.Context(), api.ClusterCommand{Do: systemd.SyncAPI, As: &cibacl.Caller{}})
	if refusal, ok := errors.AsType[*api.Error](err); !ok || refusal.Code != api.CodeDenied {
		t.Errorf("Do(%s) = %v, want %s", systemd.SyncAPI, err, api.CodeDenied)
	}
}
