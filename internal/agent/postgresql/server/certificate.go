package server

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gpcs/internal/base/bounded"
)

// tlsSettings holds the values of ssl_cert_file, ssl_key_file and ssl_ca_file.
type tlsSettings struct {
	Certificate, Key, Authorities string
	HasPassphraseCommand          bool
}

// configuredTLS returns the settings in the files. The configuration must be readable.
func (c *Config) configuredTLS(ctx context.Context) tlsSettings {
	value := func(setting string) string {
		text, _ := c.value(ctx, setting)
		return text
	}
	return tlsSettings{value("ssl_cert_file"), value("ssl_key_file"), value("ssl_ca_file"), value("ssl_passphrase_command") != ""}
}

func (in *installation) locateTLS(s tlsSettings) tlsFiles {
	locate := func(name string) string {
		if name != "" && !filepath.IsAbs(name) {
			return in.inData(name)
		}
		return name
	}
	return tlsFiles{certificate: locate(s.Certificate), key: locate(s.Key), authorities: locate(s.Authorities),
		hasPassphraseCommand: s.HasPassphraseCommand, ownerID: in.Owner.credential.Uid}
}

// tlsFiles holds a server's settings for TLS. Only authorities may be empty.
type tlsFiles struct {
	certificate, key, authorities string
	hasPassphraseCommand          bool
	ownerID                       uint32
}

// parseCertificate returns the server's own certificate, or nil.
func (f tlsFiles) parseCertificate() *x509.Certificate {
	block, err := readPEM(f.certificate, "CERTIFICATE")
	if err != nil {
		return nil // check reports it
	}
	certificate, _ := x509.ParseCertificate(block.Bytes)
	return certificate
}

// check returns an error if PostgreSQL would refuse one of the files. It reports only certain faults.
// OpenSSL knows more algorithms than Go, so content that Go cannot parse passes.
func (f tlsFiles) check() error {
	unusable := func(setting string, err error) error {
		return fmt.Errorf("the %s of this node is unusable: %w", setting, err)
	}
	certificate, err := readPEM(f.certificate, "CERTIFICATE")
	if err != nil {
		return unusable("ssl_cert_file", err)
	}
	if err := f.checkKey(certificate); err != nil {
		return unusable("ssl_key_file", err)
	}
	if f.authorities == "" {
		return nil
	}
	if _, err := readPEM(f.authorities, "CERTIFICATE"); err != nil {
		return unusable("ssl_ca_file", err)
	}
	return nil
}

func (f tlsFiles) checkKey(certificate *pem.Block) error {
	key, err := readPEM(f.key, "PRIVATE KEY")
	if err != nil {
		return err
	}
	info, err := os.Stat(f.key)
	if err != nil {
		return err
	}
	owner, mode := info.Sys().(*syscall.Stat_t).Uid, info.Mode().Perm()
	isEncrypted := strings.HasPrefix(key.Type, "ENCRYPTED") || key.Headers["DEK-Info"] != ""
	switch { // as in PostgreSQL's check_ssl_key_file_permissions
	case owner != f.ownerID && owner != 0:
		return fmt.Errorf("%s must belong to the database's user or to root", f.key)
	case owner == f.ownerID && mode&0o077 != 0:
		return fmt.Errorf("%s has the mode %o. Change it to 600", f.key, mode)
	case mode&0o037 != 0:
		return fmt.Errorf("%s has the mode %o. Change it to 640", f.key, mode)
	case isEncrypted && !f.hasPassphraseCommand:
		return fmt.Errorf("%s has a passphrase, and ssl_passphrase_command is not set", f.key)
	case !isEncrypted && isMismatch(certificate, key):
		return fmt.Errorf("%s is not the key of %s", f.key, f.certificate)
	}
	return nil
}

// readPEM returns the first block of a file whose type ends in kind.
func readPEM(name, kind string) (*pem.Block, error) {
	text, err := bounded.ReadFile(name, bounded.SmallFile)
	if err != nil {
		return nil, err
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff")) // as OpenSSL does
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if strings.HasSuffix(block.Type, kind) {
			return block, nil
		}
	}
	return nil, errors.New(name + " has no complete " + strings.ToLower(kind) + " in PEM format")
}

// isMismatch reports whether a key certainly belongs to another certificate.
func isMismatch(certificate, key *pem.Block) bool {
	var private any
	var err error
	switch key.Type {
	case "RSA PRIVATE KEY":
		private, err = x509.ParsePKCS1PrivateKey(key.Bytes)
	case "EC PRIVATE KEY":
		private, err = x509.ParseECPrivateKey(key.Bytes)
	default:
		private, err = x509.ParsePKCS8PrivateKey(key.Bytes)
	}
	signer, isSigner := private.(crypto.Signer)
	if err != nil || !isSigner {
		return false
	}
	parsed, err := x509.ParseCertificate(certificate.Bytes)
	if err != nil {
		return false
	}
	public, isKnown := parsed.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	return isKnown && !public.Equal(signer.Public())
}
