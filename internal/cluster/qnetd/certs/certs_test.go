package certs

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func request(t *testing.T, cluster string) []byte {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: cluster}}, key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// The certificates have the properties that NSS checks: the expected names, a CA that may sign, no alternative names,
// and distinct serial numbers.
func TestStore_CertificatesMatchCorosyncQnetd(t *testing.T) {
	s := Store(filepath.Join(t.TempDir(), "nssdb"))
	if s.Initialized() {
		t.Error("an empty directory counts as initialized")
	}
	if _, err := s.CA(); err == nil || !strings.Contains(err.Error(), "pcs qdevice setup") {
		t.Errorf("CA() of an empty store = %v, want an error with the setup command", err)
	}
	if err := s.Ensure(t.Context(), time.Now()); err != nil || !s.Ready() {
		t.Fatal(err)
	}
	ca, err := readCertificate(s.file(caFile))
	if err != nil || ca.Subject.String() != "CN=QNet CA" || !ca.IsCA || ca.NotAfter.Before(time.Now().AddDate(99, 0, 0)) {
		t.Errorf("unexpected CA certificate: subject %v, error %v", ca.Subject, err)
	}
	server, err := readCertificate(s.file(serverFile))
	if err != nil || server.Subject.String() != "CN=Qnetd Server" || len(server.DNSNames) > 0 || verifyIssuer([]*x509.Certificate{server}, ca) != nil {
		t.Errorf("unexpected server certificate: subject %v, error %v", server.Subject, err)
	}
	der, err := s.Sign(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: request(t, "hacl")}), "hacl", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := x509.ParseCertificate(der)
	if err != nil || cluster.Subject.String() != "CN=hacl" || verifyIssuer([]*x509.Certificate{cluster}, ca) != nil ||
		cluster.SerialNumber.Cmp(server.SerialNumber) == 0 {
		t.Errorf("unexpected cluster certificate: subject %v, error %v", cluster.Subject, err)
	}
	for _, name := range []string{caKey, serverKey} {
		if info, err := os.Stat(s.file(name)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("mode of %s = %v, %v, want 0600", name, info.Mode(), err)
		}
	}
	for _, cluster := range []string{"", "other", "../x", "a\nb"} {
		if _, err := s.Sign(request(t, "hacl"), cluster, time.Now()); !errors.Is(err, ErrRequest) {
			t.Errorf("Sign() for cluster %q = %v, want ErrRequest", cluster, err)
		}
	}
}

// Importing a corosync-qnetd database without pk12util fails with an error that names the missing package.
func TestStore_AdoptRequiresPk12util(t *testing.T) {
	s := Store(t.TempDir())
	if err := os.WriteFile(s.file("cert9.db"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if !s.Initialized() || s.Ready() {
		t.Error("a store with only an NSS database must be initialized but not ready")
	}
	t.Setenv("PATH", t.TempDir())
	if err := s.Ensure(t.Context(), time.Now()); err == nil || !strings.Contains(err.Error(), "pk12util is not installed (package libnss3-tools") {
		t.Errorf("without pk12util: %v", err)
	}
	if left, _ := filepath.Glob(s.file(".adopt-*")); len(left) > 0 || s.Ready() {
		t.Errorf("the failed import left files behind: %v", left)
	}
}

// The test creates a database with the NSS tools in the same way as corosync-qnetd-certutil.
func TestStore_AdoptsNSSDatabase(t *testing.T) {
	needNSSTools(t)
	s := Store(t.TempDir())
	script := `set -e; cd "$1"; : >pwdfile.txt; echo abcdefghijklmnopqrstuvwxyz >noise
certutil -N -d . -f pwdfile.txt
printf 'y\n0\ny\n' | certutil -S -n "QNet CA" -s "CN=QNet CA" -x -t CT,, -m 100 -v 1200 -d . -z noise -f pwdfile.txt -2
certutil -S -n "QNetd Cert" -s "CN=Qnetd Server" -c "QNet CA" -t u,u,u -m 101 -v 1200 -d . -z noise -f pwdfile.txt`
	if out, err := exec.Command("sh", "-c", script, "make", string(s)).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := s.Ensure(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Server(true); err != nil {
		t.Error(err)
	}
	if server, err := readCertificate(s.file(serverFile)); err != nil || server.SerialNumber.Int64() != 101 {
		t.Errorf("imported server certificate = %v, %v, want serial number 101", server, err)
	}
}
