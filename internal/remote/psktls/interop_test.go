package psktls

import (
	"bufio"
	"bytes"
	"encoding/asn1"
	"encoding/hex"
	"encoding/pem"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/filetest"
)

const interopTimeout = time.Minute

// peerProgram is a running TLS client or server of another implementation.
type peerProgram struct {
	stdin  io.Writer
	stdout *bufio.Scanner
}

func startPeer(t *testing.T, program string, args ...string) peerProgram {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed", program)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdin, _ := cmd.StdinPipe() // fails only if Stdin is set or descriptors run out; Start then fails too
	stdout, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	watchdog := time.AfterFunc(interopTimeout, func() { _ = cmd.Process.Kill() })
	t.Cleanup(func() {
		watchdog.Stop()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s %q:\n%s", program, args, &stderr)
		}
	})
	return peerProgram{stdin, bufio.NewScanner(stdout)}
}

// awaitLine returns the rest of the next output line that starts with prefix.
func (p peerProgram) awaitLine(t *testing.T, prefix string) string {
	t.Helper()
	for p.stdout.Scan() {
		if rest, ok := strings.CutPrefix(p.stdout.Text(), prefix); ok {
			return rest
		}
	}
	t.Fatalf("the peer did not print %q", prefix)
	return ""
}

// exchangeData checks the cipher suite, and sends a line in each direction. A key update precedes the second.
func (p peerProgram) exchangeData(t *testing.T, c *Conn, want *cipherSuite) {
	t.Helper()
	if c.out.suite != want {
		t.Errorf("suite = %#x, want %#x", c.out.suite.id, want.id)
	}
	_ = c.SetDeadline(time.Now().Add(interopTimeout))
	_, _ = io.WriteString(p.stdin, "from the peer\n")
	if line, err := bufio.NewReader(c).ReadString('\n'); line != "from the peer\n" {
		t.Fatalf("read %q, %v, want the peer's line", line, err)
	}
	_ = c.updateKeyLocked(updateNotRequested)
	_, _ = io.WriteString(c, "from gpcs\n")
	p.awaitLine(t, "from gpcs")
}

// opensslArgs restricts OpenSSL to a suite and groups. Its -psk option binds the key to SHA-256.
// A binding to SHA-384 needs a session file.
func opensslArgs(t *testing.T, suite *cipherSuite, groups string) []string {
	name := map[*cipherSuite]string{aes128GCM: "TLS_AES_128_GCM_SHA256", aes256GCM: "TLS_AES_256_GCM_SHA384",
		chaCha20: "TLS_CHACHA20_POLY1305_SHA256"}[suite]
	args := []string{"-tls1_3", "-ciphersuites", name, "-groups", groups, "-psk_identity", identity}
	if suite != aes256GCM {
		return append(args, "-psk", hex.EncodeToString(key))
	}
	der, err := asn1.Marshal(struct {
		Format, Version  int
		Suite, ID, Value []byte
	}{1, version13, []byte{0x13, 0x02}, []byte{}, key})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "session")
	filetest.Write(t, file, string(pem.EncodeToMemory(&pem.Block{Type: "SSL SESSION PARAMETERS", Bytes: der})), 0o600)
	return append(args, "-psk_session", file)
}

// acceptPeer runs the default server for a client that start launches.
func acceptPeer(t *testing.T, want *cipherSuite, start func(port string) peerProgram) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	peer := start(port)
	_ = l.SetDeadline(time.Now().Add(interopTimeout))
	raw, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	c, err := Server(raw, key)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	peer.exchangeData(t, c, want)
}

func TestInterop_OpenSSLClient(t *testing.T) {
	// OpenSSL sends a key share for its first group only, so X448 causes a HelloRetryRequest.
	for groups, suite := range map[string]*cipherSuite{"P-256": aes128GCM, "X25519": chaCha20, "P-384": aes256GCM,
		"P-521": aes128GCM, "X448:P-256": aes128GCM, "X448:X25519": chaCha20, "X448:P-384": aes128GCM} {
		t.Run(groups, func(t *testing.T) {
			acceptPeer(t, suite, func(port string) peerProgram {
				args := append([]string{"s_client", "-connect", "127.0.0.1:" + port}, opensslArgs(t, suite, groups)...)
				return startPeer(t, "openssl", args...)
			})
		})
	}
}

func TestInterop_GnuTLSClient(t *testing.T) {
	// GnuTLS binds the key to SHA-256. With --single-key-share, X448 causes a HelloRetryRequest.
	// +ECDHE-PSK keeps the key exchange ephemeral on hosts whose policy disables DHE-PSK.
	for policy, suite := range map[string]*cipherSuite{
		"":                             aes128GCM,
		":-AES-128-GCM":                chaCha20,
		":-GROUP-ALL:+GROUP-X25519":    aes128GCM,
		":-GROUP-ALL:+GROUP-SECP384R1": aes128GCM,
		":-GROUP-ALL:+GROUP-X448:+GROUP-SECP521R1": aes128GCM,
	} {
		t.Run(policy, func(t *testing.T) {
			acceptPeer(t, suite, func(port string) peerProgram {
				return startPeer(t, "gnutls-cli", "--port", port, "127.0.0.1", "--single-key-share", "--pskusername", identity,
					"--pskkey", hex.EncodeToString(key), "--priority", "NORMAL:+ECDHE-PSK"+policy+":+DHE-PSK:+PSK")
			})
		})
	}
}

func TestInterop_OpenSSLServer(t *testing.T) {
	for groups, suite := range map[string]*cipherSuite{"P-256": aes128GCM, "X25519": chaCha20, "P-384": aes256GCM, "P-521": aes128GCM} {
		t.Run(groups, func(t *testing.T) {
			args := append([]string{"s_server", "-accept", "127.0.0.1:0", "-nocert"}, opensslArgs(t, suite, groups)...)
			peer := startPeer(t, "openssl", args...)
			raw, err := net.Dial("tcp", peer.awaitLine(t, "ACCEPT "))
			if err != nil {
				t.Fatal(err)
			}
			cfg := newConfig(key, clientSuites)
			if suite == aes256GCM {
				cfg.suites = []*cipherSuite{suite} // OpenSSL verifies only the first binder
			}
			c, err := cfg.client(raw)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			peer.exchangeData(t, c, suite)
		})
	}
}
