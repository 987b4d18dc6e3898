package psktls

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/filetest"
)

// runHandshake connects a client and a server through a pipe, and returns the handshake error of each.
func runHandshake(client, server func(net.Conn) (net.Conn, error)) (errClient, errServer error) {
	a, b := net.Pipe()
	done := make(chan error)
	go func() { _, err := server(b); done <- err }()
	conn, errClient := client(a)
	if errClient == nil {
		// The server may send an alert after the client's handshake has completed, so keep reading.
		_ = a.SetDeadline(time.Now().Add(10 * time.Second))
		go func() { _, _ = conn.Read(make([]byte, 1)) }()
	}
	errServer = <-done
	_, _ = a.Close(), b.Close()
	return errClient, errServer
}

func TestByKey_ReadsKeyForEachConnection(t *testing.T) {
	other, usual := filepath.Join(t.TempDir(), "other"), filepath.Join(t.TempDir(), "authkey")
	server := ByKey(other, usual).Server
	client := func(c net.Conn) (net.Conn, error) { return Client(c, []byte("secret\n")) }
	if err1, err2 := runHandshake(client, server); err1 == nil || err2 == nil || !strings.Contains(err2.Error(), usual) {
		t.Errorf("handshake without a key = %v, %v, want two errors, with the key file in the server's", err1, err2)
	}
	for _, c := range []struct {
		file, text string
		ok         bool
	}{{usual, "", false}, {usual, "secret\n", true}, {other, "secret", false}, {other, "secret\n", true}} {
		if err := os.WriteFile(c.file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := runHandshake(client, server); (err == nil) != c.ok {
			t.Errorf("%q in %s: server error = %v, want success = %t", c.text, c.file, err, c.ok)
		}
	}
}

// authority is a test CA.
type authority struct {
	t    *testing.T
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func (a *authority) write(name, kind string, der []byte) string {
	a.t.Helper()
	file := filepath.Join(a.dir, name)
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600); err != nil {
		a.t.Fatal(err)
	}
	return file
}

// sign creates a key and a certificate, and returns their paths. The first call creates the self-signed CA certificate.
func (a *authority) sign(serial int64) (cert, key string) {
	a.t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	// A certificate with only the serverAuth usage must also be accepted from a client.
	template := &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, SerialNumber: big.NewInt(serial),
		NotAfter: time.Now().Add(time.Hour), IsCA: a.cert == nil,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature}
	parent, signer := a.cert, a.key
	if parent == nil {
		parent, signer = template, private
	}
	der, err2 := x509.CreateCertificate(rand.Reader, template, parent, &private.PublicKey, signer)
	pkcs, err3 := x509.MarshalPKCS8PrivateKey(private)
	if err := errors.Join(err, err2, err3); err != nil {
		a.t.Fatal(err)
	}
	if a.cert == nil {
		a.key = private
		if a.cert, err = x509.ParseCertificate(der); err != nil {
			a.t.Fatal(err)
		}
	}
	name := big.NewInt(serial).String()
	return a.write(name+".crt", "CERTIFICATE", der), a.write(name+".key", "PRIVATE KEY", pkcs)
}

func TestByCertificates(t *testing.T) {
	a := &authority{t: t, dir: t.TempDir()}
	ca, _ := a.sign(1)
	cert, key := a.sign(2)
	list, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now(), NextUpdate: time.Now().Add(time.Hour),
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: big.NewInt(4), RevocationTime: time.Now()}}}, a.cert, a.key)
	if err != nil {
		t.Fatal(err)
	}
	files := Certificates{CA: ca, Certificate: cert, Key: key, Revoked: a.write("crl", "X509 CRL", list)}
	ours := ByCertificates(files)
	if ours.LoadErr != nil {
		t.Fatal(ours.LoadErr)
	}
	for _, file := range []string{ca, cert, key, files.Revoked} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		forms := filetest.EditorVariants(string(text))
		delete(forms, "with tabs before the lines") // editors do not indent PEM files
		for how, saved := range forms {
			filetest.Write(t, file, saved, 0o600)
			if err := ByCertificates(files).LoadErr; err != nil {
				t.Errorf("%s %s: %v", filepath.Base(file), how, err)
			}
		}
		filetest.Write(t, file, string(text), 0o600)
	}
	otherCA := &authority{t: t, dir: t.TempDir()}
	otherCA.sign(1)
	for _, c := range []struct {
		name   string
		by     *authority
		serial int64
		ok     bool
	}{{"valid certificate", a, 3, true}, {"revoked certificate", a, 4, false}, {"certificate from another CA", otherCA, 5, false},
		{"no certificate", nil, 0, false}} {
		config := &tls.Config{InsecureSkipVerify: true}
		if c.by != nil {
			own, err := tls.LoadX509KeyPair(c.by.sign(c.serial))
			if err != nil {
				t.Fatal(err)
			}
			config.Certificates = []tls.Certificate{own}
		}
		client := func(c net.Conn) (net.Conn, error) { conn := tls.Client(c, config); return conn, conn.Handshake() }
		if _, err := runHandshake(client, ours.Server); (err == nil) != c.ok || err != nil && c.by != nil && !errors.Is(err, ErrCertificate) {
			t.Errorf("client with %s: error = %v, want success = %t", c.name, err, c.ok)
		}
		if c.by == nil {
			continue
		}
		server := func(c net.Conn) (net.Conn, error) { conn := tls.Server(c, config); return conn, conn.Handshake() }
		if err, _ := runHandshake(ours.Client, server); (err == nil) != c.ok || err != nil && !errors.Is(err, ErrCertificate) {
			t.Errorf("server with %s: error = %v, want success = %t", c.name, err, c.ok)
		}
	}
	usual := filepath.Join(a.dir, "authkey")
	if err := os.WriteFile(usual, []byte("a key"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, sides := range map[string][2]Security{"the server": {ByKey(usual), ours}, "the client": {ours, ByKey(usual)}} {
		if err, _ := runHandshake(sides[0].Client, sides[1].Server); !errors.Is(err, ErrCertificate) {
			t.Errorf("only %s has a certificate: error = %v, want ErrCertificate", name, err)
		}
	}
	// The client's handshake completes before the server verifies its certificate, so the first Read reports the
	// rejection.
	files.Certificate, files.Key = otherCA.sign(6)
	theirs := ByCertificates(files)
	a1, b1 := net.Pipe()
	go func() { _, _ = ours.Server(b1) }()
	conn, err := theirs.Client(a1)
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	if !errors.Is(err, ErrCertificate) {
		t.Errorf("error for a rejected client certificate = %v, want ErrCertificate", err)
	}
	files.Revoked = ca
	if err := ByCertificates(files).LoadErr; !errors.Is(err, ErrCertificate) {
		t.Error("a certificate was accepted as a revocation list")
	}
}
