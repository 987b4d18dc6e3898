package certs

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/launch"
)

// Node is the directory that holds the client certificate that a cluster node presents to the qnetd server. All nodes
// of a cluster share the same certificate and key.
type Node string

// File names in a Node. Files that corosync-qdevice-net-certutil also creates have the same names.
const (
	nodeFile    = "qdevice-net-node.crt"
	nodeKey     = "qdevice-net-node.key"
	nodeBag     = "qdevice-net-node.p12" // certificate, key and CA in one file, for other nodes and for NSS
	nodeRequest = "qdevice-net-node.crq"
	requestKey  = "qdevice-net-node.crq.key" // key of the pending certificate request
)

func (n Node) file(name string) string { return filepath.Join(string(n), name) }

func (n Node) hasAny(names ...string) bool { return Store(n).hasAny(names...) }

// Ready reports whether the node has a client certificate.
func (n Node) Ready() bool { return n.hasAny(nodeFile) }

// Initialized reports whether the directory contains gpcs certificates or a corosync-qdevice database.
func (n Node) Initialized() bool { return n.hasAny(caFile, nodeFile) || Store(n).hasNSSDatabase() }

// Destroy removes all certificates.
func (n Node) Destroy() error {
	return Store(n).withLock(func() error { return os.RemoveAll(string(n)) })
}

// ErrCertificate means that a supplied certificate is malformed or does not match the key or the CA.
var ErrCertificate = errors.New("the certificate cannot be used")

// Init deletes all certificates and installs ca as the trusted CA. ca is in PEM format, and may be preceded by text.
func (n Node) Init(ca []byte) error {
	if _, err := parseCertificate(ca); err != nil {
		return err
	}
	if err := n.Destroy(); err != nil {
		return err
	}
	if err := os.MkdirAll(string(n), 0o770); err != nil {
		return err
	}
	return atomicfile.Write(n.file(caFile), ca, 0o644)
}

// CA returns the certificate that this node uses to verify the qnetd server.
func (n Node) CA() (*x509.Certificate, error) { return n.read(caFile) }

// Certificate returns the node's client certificate.
func (n Node) Certificate() (*x509.Certificate, error) { return n.read(nodeFile) }

// Files returns the files that other nodes need: the CA certificate, and the client certificate with its key as
// PKCS#12.
func (n Node) Files() (ca, own []byte, err error) {
	if !n.Ready() {
		return nil, nil, errNoNodeCertificate
	}
	ca, err = os.ReadFile(n.file(caFile))
	if err == nil {
		own, err = os.ReadFile(n.file(nodeBag))
	}
	return ca, own, err
}

// errNoNodeCertificate means that the node has no certificates. Its text includes the remedy.
var errNoNodeCertificate = errors.New("this node has no certificate for the qnetd server. To get one, run: " +
	"pcs quorum device setup_local_qnetd_certs QNETD_HOST CLUSTER")

// read returns the certificate in one of the files, or errNoNodeCertificate if that file is missing.
func (n Node) read(name string) (*x509.Certificate, error) {
	text, err := os.ReadFile(n.file(name))
	if errors.Is(err, os.ErrNotExist) {
		return nil, errNoNodeCertificate
	} else if err != nil {
		return nil, err
	}
	return parseCertificate(text)
}

// parseCertificate parses the first certificate in text, which may be PEM or DER.
func parseCertificate(text []byte) (*x509.Certificate, error) {
	if block, _ := pem.Decode(text); block != nil {
		text = block.Bytes
	}
	cert, err := x509.ParseCertificate(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	return cert, nil
}

// NewRequest generates a cluster key and a DER certificate request for the qnetd server to sign.
func NewRequest(cluster string) (request []byte, key crypto.Signer, err error) {
	private, err := rsa.GenerateKey(rand.Reader, keyBits)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: cluster}}
	request, err = x509.CreateCertificateRequest(rand.Reader, template, private)
	return request, private, err
}

// NewBag returns a PKCS#12 file for the nodes with a certificate (DER or PEM), its key and the CA.
func NewBag(cert []byte, key crypto.Signer, ca []byte) ([]byte, error) {
	own, err := parseCertificate(cert)
	if err != nil {
		return nil, err
	}
	issuer, err := parseCertificate(ca)
	if err != nil {
		return nil, err
	}
	if !matchesKey(own, key) {
		return nil, fmt.Errorf("%w: it does not match the private key", ErrCertificate)
	}
	return bag{own, key, []*x509.Certificate{issuer}}.encode()
}

// Request creates a certificate request, stores its key, and returns the path of the request file.
func (n Node) Request(cluster string) (string, error) {
	request, key, err := NewRequest(cluster)
	if err == nil {
		err = errors.Join(writeKey(n.file(requestKey), key), atomicfile.Write(n.file(nodeRequest), request, 0o640))
	}
	return n.file(nodeRequest), err
}

// Complete installs the certificate that the qnetd server issued for the pending request. It returns the path of the
// PKCS#12 file for the other nodes.
func (n Node) Complete(cert []byte) (string, error) {
	key, err := readKey(n.file(requestKey))
	if errors.Is(err, os.ErrNotExist) {
		return "", errors.New("no request was made on this node. To create one, run: " +
			"corosync-qdevice-net-certutil -r -n CLUSTER")
	} else if err != nil {
		return "", err
	}
	ca, err := os.ReadFile(n.file(caFile))
	if err != nil {
		return "", errNoNodeCertificate
	}
	data, err := NewBag(cert, key, ca)
	if err != nil {
		return "", err
	}
	if err := n.Import(data); err != nil {
		return "", err
	}
	return n.file(nodeBag), errors.Join(os.Remove(n.file(requestKey)), os.Remove(n.file(nodeRequest)))
}

// Import installs a certificate and its key from a PKCS#12 file. If the node already trusts a CA, that CA must have
// signed the certificate. Otherwise Import installs the CA from the file. It replaces the NSS database, which holds the
// previous certificate.
func (n Node) Import(data []byte) error {
	if err := n.install(data); err != nil {
		return err
	}
	if err := Store(n).withLock(Store(n).removeDatabase); err != nil {
		return err
	}
	// The node works without the database. The daemon retries at startup and logs a failure.
	_ = n.EnsureNSSDatabase(context.Background())
	return nil
}

// install is like Import, but leaves the NSS database unchanged.
func (n Node) install(data []byte) error {
	b, err := openBag(data)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	ca, err := n.CA()
	if errors.Is(err, errNoNodeCertificate) && len(b.others) > 0 {
		ca, err = b.others[0], nil
	}
	if err != nil {
		return err
	}
	if err := verifyIssuer([]*x509.Certificate{b.cert}, ca); err != nil {
		return fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	b.others = []*x509.Certificate{ca}
	file, err := b.encode()
	if err != nil {
		return err
	}
	if !n.hasAny(caFile) {
		if err := writeCertificate(n.file(caFile), ca); err != nil {
			return err
		}
	}
	return errors.Join(
		atomicfile.Write(n.file(nodeBag), file, 0o600),
		writeKey(n.file(nodeKey), b.key),
		writeCertificate(n.file(nodeFile), b.cert), // last, because this file makes Ready true
	)
}

// Matches reports whether the node trusts ca, which is in PEM format, and has a certificate for the named cluster.
func (n Node) Matches(ca []byte, cluster string) (bool, error) {
	issuer, err := parseCertificate(ca)
	if err != nil {
		return false, err
	}
	own, err := n.Certificate()
	if errors.Is(err, errNoNodeCertificate) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	trusted, err := n.CA()
	if errors.Is(err, errNoNodeCertificate) {
		return false, nil
	}
	return err == nil && bytes.Equal(trusted.Raw, issuer.Raw) && own.Subject.CommonName == cluster, err
}

// AdoptionProblem returns the reason why Adopt could not import a certificate, or "" if it could.
func (n Node) AdoptionProblem() string {
	if n.Ready() || n.hasAny(nodeBag) {
		return ""
	}
	if !Store(n).hasNSSDatabase() {
		return "has no certificate for the qnetd server"
	}
	if _, err := launch.LookPath(exporter); err != nil {
		return "must be imported with " + exporter + ", which is not installed. Install the package " +
			exporterPackages
	}
	return ""
}

// Adopt imports the certificate of an existing corosync-qdevice installation, without modifying its database. It uses
// the node's PKCS#12 file if there is one, and requires pk12util otherwise.
func (n Node) Adopt(ctx context.Context) error {
	if n.Ready() {
		return nil
	}
	if !Store(n).hasNSSDatabase() && !n.hasAny(nodeBag) {
		return nil // there is nothing to import
	}
	if data, err := os.ReadFile(n.file(nodeBag)); err == nil && n.install(data) == nil {
		return nil
	}
	b, err := export(ctx, string(n), clusterNickname)
	if err != nil {
		return fmt.Errorf("import the corosync-qdevice certificate from %s: %w", n, err)
	}
	file, err := b.encode()
	if err != nil {
		return err
	}
	return n.install(file)
}
