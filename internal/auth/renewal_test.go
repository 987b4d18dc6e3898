package auth

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// storeCertificate writes a self-signed certificate that expires one year after today.
func storeCertificate(t *testing.T, root paths.Root, organization string) *tls.Certificate {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: today, NotAfter: today.AddDate(1, 0, 0), DNSNames: []string{"node1"},
		Subject: pkix.Name{Organization: []string{organization}, OrganizationalUnit: []string{organization}, CommonName: "node1"}}
	der := must(x509.CreateCertificate(rand.Reader, template, template, public, private))
	key := must(x509.MarshalPKCS8PrivateKey(private))
	filetest.Write(t, root.Certificate(), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), 0o600)
	filetest.Write(t, root.CertificateKey(), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})), 0o600)
	return new(must(LoadCertificate(root, "node1", today)))
}

func TestRenewCertificate_KeepsEarlierPinsValid(t *testing.T) {
	root := paths.Root(t.TempDir())
	first := storeCertificate(t, root, "pcsd")
	if renewed := must(RenewCertificate(root, first, today)); renewed != nil {
		t.Fatal("a certificate with one year left was renewed")
	}
	current := first
	for range 2 {
		now := current.Leaf.NotAfter.Add(-renewBefore)
		renewed := must(RenewCertificate(root, current, now))
		current = new(must(LoadCertificate(root, "node1", now)))
		if renewed == nil || !renewed.Leaf.Equal(current.Leaf) || !current.Leaf.NotAfter.Equal(now.Add(certificateLifetime)) {
			t.Fatalf("the stored certificate expires at %v, want %v", current.Leaf.NotAfter, now.Add(certificateLifetime))
		}
		if got, want := CurrentPin(current.Certificate, Pin(first.Leaf.Raw)), Pin(current.Leaf.Raw); got != want {
			t.Errorf("CurrentPin(first pin) = %s, want %s", got, want)
		}
	}
	other := storeCertificate(t, paths.Root(t.TempDir()), "pcsd")
	if pin := Pin(first.Leaf.Raw); CurrentPin([][]byte{other.Leaf.Raw, first.Leaf.Raw}, pin) != pin {
		t.Error("a certificate with another key was accepted as a renewal")
	}
}

func TestRenewCertificate_LeavesInstalledCertificates(t *testing.T) {
	for _, c := range []struct {
		name, organization string
		install            func(paths.Root, *tls.Certificate) error
	}{
		{"other subject", "Example", func(paths.Root, *tls.Certificate) error { return nil }},
		{"certkey", "pcsd", func(root paths.Root, c *tls.Certificate) error { return MarkInstalled(root, c.Leaf.Raw) }},
		{"replaced since start", "pcsd", func(root paths.Root, _ *tls.Certificate) error { storeCertificate(t, root, "pcsd"); return nil }},
		{"symbolic link", "pcsd", func(root paths.Root, _ *tls.Certificate) error {
			if err := os.Rename(root.Certificate(), root.Join("/own.crt")); err != nil {
				return err
			}
			return os.Symlink(root.Join("/own.crt"), root.Certificate())
		}},
	} {
		root := paths.Root(t.TempDir())
		current := storeCertificate(t, root, c.organization)
		if err := c.install(root, current); err != nil {
			t.Fatal(err)
		}
		before := must(os.ReadFile(root.Certificate()))
		renewed, err := RenewCertificate(root, current, current.Leaf.NotAfter.Add(time.Hour))
		if renewed != nil || err != nil || !bytes.Equal(before, must(os.ReadFile(root.Certificate()))) {
			t.Errorf("%s: RenewCertificate = %t, %v, want the certificate unchanged", c.name, renewed != nil, err)
		}
	}
}
