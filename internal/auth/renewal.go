package auth

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/charset"
	"gpcs/internal/base/paths"
)

// Peers pin the digest of a node's whole certificate, so renewing it changes the digest. A renewed certificate
// therefore keeps the same key, and the earlier certificates follow it in the certificate file and in the TLS
// handshake. A peer finds its pinned certificate among them and checks that the key is the same.

// renewBefore is how long before its expiry a generated certificate is renewed.
const renewBefore = 90 * 24 * time.Hour

// CurrentPin returns the pin of the first certificate in chain if that certificate is a renewal of the pinned
// certificate. Otherwise it returns pin unchanged.
func CurrentPin(chain [][]byte, pin string) string {
	i := slices.IndexFunc(chain, func(der []byte) bool { return Pin(der) == pin })
	if i <= 0 {
		return pin
	}
	leaf, leafErr := x509.ParseCertificate(chain[0])
	pinned, pinnedErr := x509.ParseCertificate(chain[i])
	if leafErr != nil || pinnedErr != nil || !bytes.Equal(leaf.RawSubjectPublicKeyInfo, pinned.RawSubjectPublicKeyInfo) {
		return pin
	}
	return Pin(chain[0])
}

// installedMarker returns the path of the file that holds the pin of a certificate installed with 'pcs pcsd certkey'.
func installedMarker(root paths.Root) string { return root.Certificate() + ".installed" }

// MarkInstalled records that the administrator is installing the certificate der, so that it is never renewed.
func MarkInstalled(root paths.Root, der []byte) error {
	return atomicfile.Write(installedMarker(root), []byte(Pin(der)+"\n"), 0o600)
}

// isGenerated reports whether gpcs or pcsd generated the certificate that is in the node's certificate file.
func isGenerated(root paths.Root, cert *x509.Certificate) (bool, error) {
	if !bytes.Equal(cert.RawIssuer, cert.RawSubject) || !slices.Equal(cert.Subject.Organization, []string{"pcsd"}) ||
		!slices.Equal(cert.Subject.OrganizationalUnit, []string{"pcsd"}) ||
		cert.CheckSignature(cert.SignatureAlgorithm, cert.RawTBSCertificate, cert.Signature) != nil {
		return false, nil
	}
	info, err := os.Lstat(root.Certificate())
	if err != nil || !info.Mode().IsRegular() {
		return false, err
	}
	marker, err := os.ReadFile(installedMarker(root))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	return strings.TrimSpace(string(marker)) != Pin(cert.Raw), nil
}

// RenewCertificate renews and saves the certificate that the node presents, if it expires soon and was generated
// by gpcs or pcsd. It returns nil if the certificate was not renewed.
func RenewCertificate(root paths.Root, current *tls.Certificate, now time.Time) (*tls.Certificate, error) {
	old := current.Leaf
	if old == nil || old.NotAfter.Sub(now) > renewBefore {
		return nil, nil
	}
	if generated, err := isGenerated(root, old); !generated {
		return nil, err
	}
	stored, err := os.ReadFile(root.Certificate())
	if err != nil {
		return nil, err
	}
	if block, _ := pem.Decode(charset.Text(stored)); block == nil || !bytes.Equal(block.Bytes, old.Raw) {
		return nil, nil // the administrator has replaced the file, and has not restarted gpcsd yet
	}
	// Keep NotBefore, so that the certificate remains valid if the clock is far ahead and is corrected later.
	template := &x509.Certificate{SerialNumber: big.NewInt(now.UnixMilli()), RawSubject: old.RawSubject, DNSNames: old.DNSNames,
		IPAddresses: old.IPAddresses, NotBefore: old.NotBefore, NotAfter: now.Add(certificateLifetime).UTC()}
	der, err := x509.CreateCertificate(rand.Reader, template, template, old.PublicKey, current.PrivateKey)
	if err != nil {
		return nil, fmt.Errorf("sign certificate: %w", err)
	}
	renewed := &tls.Certificate{Certificate: append([][]byte{der}, current.Certificate...), PrivateKey: current.PrivateKey}
	if renewed.Leaf, err = x509.ParseCertificate(der); err != nil {
		return nil, err
	}
	var file []byte
	for _, der := range renewed.Certificate {
		file = append(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	if err := atomicfile.Write(root.Certificate(), file, 0o600); err != nil {
		return nil, err
	}
	return renewed, nil
}
