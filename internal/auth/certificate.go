package auth

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/charset"
	"gpcs/internal/base/paths"
)

// certificateLifetime is the validity period of a generated certificate. It is the same as in pcsd.
const certificateLifetime = 3650 * 24 * time.Hour

// LoadCertificate returns the node's TLS certificate. If both the certificate and its key are missing, it generates and
// saves a new pair for hostname. If only one is missing or the two do not match, it returns an error that explains how
// to fix this.
func LoadCertificate(root paths.Root, hostname string, now time.Time) (tls.Certificate, error) {
	crt, key := root.Certificate(), root.CertificateKey()
	certPEM, errC := os.ReadFile(crt)
	keyPEM, errK := os.ReadFile(key)
	noC, noK := errors.Is(errC, fs.ErrNotExist), errors.Is(errK, fs.ErrNotExist)
	switch {
	case noC && noK:
		var err error
		if certPEM, keyPEM, err = NewCertificate(hostname, now); err != nil {
			return tls.Certificate{}, err
		}
		// Write the key first. After a crash between the two writes, the next start reports the missing certificate,
		// and no certificate is left without its key.
		if err := errors.Join(atomicfile.Write(key, keyPEM, 0o600), atomicfile.Write(crt, certPEM, 0o600)); err != nil {
			return tls.Certificate{}, fmt.Errorf("save TLS certificate: %w", err)
		}
	case noC || noK:
		missing, present := crt, key
		if noK {
			missing, present = key, crt
		}
		return tls.Certificate{}, fmt.Errorf("%s is missing but %s exists. Restore the missing file, "+
			"or delete the remaining file to generate a new certificate and key "+
			"(then run 'pcs host auth' for this node again)", missing, present)
	case errC != nil || errK != nil:
		return tls.Certificate{}, fmt.Errorf("read TLS certificate: %w", errors.Join(errC, errK))
	}
	pair, err := tls.X509KeyPair(charset.Text(certPEM), charset.Text(keyPEM))
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("certificate %s and key %s cannot be used together (%w). Install a matching pair, "+
			"or remove both so that a new pair is generated (then run 'pcs host auth' for this node again)", crt, key, err)
	}
	return pair, nil
}

// NewCertificate generates a self-signed certificate and its key, both PEM-encoded. Like pcsd, it uses 3072-bit RSA,
// SHA-256 and a validity of ten years.
func NewCertificate(hostname string, now time.Time) (cert, key []byte, err error) {
	private, err := rsa.GenerateKey(rand.Reader, 3072)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(now.UnixMilli()),
		Subject: pkix.Name{Country: []string{"US"}, Province: []string{"MN"}, Locality: []string{"Minneapolis"},
			Organization: []string{"pcsd"}, OrganizationalUnit: []string{"pcsd"}, CommonName: hostname},
		DNSNames:           []string{hostname},
		NotBefore:          now.Add(-time.Hour).UTC(), // allow for clock skew between nodes
		NotAfter:           now.Add(certificateLifetime).UTC(),
		SignatureAlgorithm: x509.SHA256WithRSA,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	if err != nil {
		return nil, nil, err
	}
	cert = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	key = pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(private)})
	return cert, key, nil
}

// Pin returns the fingerprint used for certificate pinning: the hex-encoded SHA-256 of der.
func Pin(der []byte) string {
	sum := sha256.Sum256(der)
	return hex.EncodeToString(sum[:])
}

// StreamCertificate generates an ephemeral ECDSA certificate for connections whose peers authenticate by other means
// and do not verify it. Signing with its key is about 100 times cheaper than with the node's RSA key.
func StreamCertificate(now time.Time) (tls.Certificate, error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: now.Add(-time.Hour).UTC(), NotAfter: now.Add(certificateLifetime).UTC()}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, nil
}
