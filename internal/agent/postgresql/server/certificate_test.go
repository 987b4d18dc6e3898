package server

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func newKeyPair(t *testing.T) (certificate, key string) {
	t.Helper()
	public, private, keyErr := ed25519.GenerateKey(nil)
	certificateDER, signErr := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	keyDER, err := x509.MarshalPKCS8PrivateKey(private)
	if err = errors.Join(keyErr, signErr, err); err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificateDER})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
}

func TestTLSFiles_CheckRefusesWhatPostgreSQLRefuses(t *testing.T) {
	certificate, key := newKeyPair(t)
	_, otherKey := newKeyPair(t)
	encrypted := strings.ReplaceAll(otherKey, "PRIVATE", "ENCRYPTED PRIVATE")
	unknown := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("another algorithm")}))
	for name, tc := range map[string]struct {
		certificate, key string
		mode             os.FileMode
		files            tlsFiles
		want             string
	}{
		"good":                  {certificate, key, 0o600, tlsFiles{}, ""},
		"one file for both":     {key + certificate, certificate + key, 0o400, tlsFiles{}, ""},
		"saved on Windows":      {"\ufeff" + strings.ReplaceAll(certificate, "\n", "\r\n"), key, 0o600, tlsFiles{}, ""},
		"unknown algorithm":     {certificate, unknown, 0o600, tlsFiles{}, ""},
		"passphrase command":    {certificate, encrypted, 0o600, tlsFiles{hasPassphraseCommand: true}, ""},
		"passphrase":            {certificate, encrypted, 0o600, tlsFiles{}, "has a passphrase"},
		"readable key":          {certificate, key, 0o644, tlsFiles{}, "has the mode 644"},
		"other key":             {certificate, otherKey, 0o600, tlsFiles{}, "is not the key of"},
		"truncated key":         {certificate, key[:60], 0o600, tlsFiles{}, "no complete private key"},
		"truncated certificate": {certificate[:90], key, 0o600, tlsFiles{}, "ssl_cert_file"},
		"missing authorities":   {certificate, key, 0o600, tlsFiles{authorities: "/nonexistent/ca.crt"}, "ssl_ca_file"},
	} {
		dir, f := t.TempDir(), tc.files
		f.certificate, f.key, f.ownerID = filepath.Join(dir, "crt"), filepath.Join(dir, "key"), uint32(os.Geteuid())
		err := errors.Join(os.WriteFile(f.certificate, []byte(tc.certificate), 0o644), os.WriteFile(f.key, []byte(tc.key), 0o600),
			os.Chmod(f.key, tc.mode))
		if err != nil {
			t.Fatal(err)
		}
		if err := f.check(); (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: check() = %v, want %q", name, err, tc.want)
		}
	}
}
