package certs

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
)

// Certificate parameters, which match those of corosync-qnetd. Clients verify serverName instead of the host name.
const (
	caName        = "QNet CA"
	serverName    = "Qnetd Server"
	validityYears = 100
	keyBits       = 2048
)

// File names in a Store.
const (
	caFile     = "qnetd-cacert.crt" // same name as in corosync-qnetd
	caKey      = "qnetd-cacert.key"
	serverFile = "qnetd-server.crt"
	serverKey  = "qnetd-server.key"
)

// Store is the directory that holds the certificates of a qnetd server.
type Store string

func (s Store) file(name string) string { return filepath.Join(string(s), name) }

// hasAny reports whether at least one of the named files exists.
func (s Store) hasAny(names ...string) bool {
	for _, name := range names {
		if _, err := os.Stat(s.file(name)); err == nil {
			return true
		}
	}
	return false
}

// Ready reports whether the store has a server certificate.
func (s Store) Ready() bool { return s.hasAny(serverFile) }

// Initialized reports whether the directory contains gpcs certificates or a corosync-qnetd database.
func (s Store) Initialized() bool { return s.Ready() || s.hasNSSDatabase() }

// Create generates a CA and a server certificate.
func (s Store) Create(now time.Time) error {
	if err := os.MkdirAll(string(s), 0o750); err != nil {
		return err
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: caName},
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
	}
	ca, err := issue(template, nil, now)
	if err != nil {
		return err
	}
	server, err := issue(&x509.Certificate{Subject: pkix.Name{CommonName: serverName}}, &ca, now)
	if err != nil {
		return err
	}
	return s.save(ca, server)
}

// save writes all keys and certificates. It writes the server certificate last, because that file makes Ready true.
func (s Store) save(ca, server bag) error {
	for _, write := range []func() error{
		func() error { return writeKey(s.file(caKey), ca.key) },
		func() error { return writeCertificate(s.file(caFile), ca.cert) },
		func() error { return writeKey(s.file(serverKey), server.key) },
		func() error { return writeCertificate(s.file(serverFile), server.cert) },
	} {
		if err := write(); err != nil {
			return err
		}
	}
	return nil
}

func writeKey(name string, key crypto.Signer) error {
	text, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	return atomicfile.Write(name, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: text}), 0o600)
}

func writeCertificate(name string, cert *x509.Certificate) error {
	return atomicfile.Write(name, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}), 0o644)
}

// issue generates a key and a certificate for it. The certificate is self-signed if ca is nil.
func issue(template *x509.Certificate, ca *bag, now time.Time) (bag, error) {
	key, err := rsa.GenerateKey(rand.Reader, keyBits)
	if err != nil {
		return bag{}, err
	}
	if ca == nil {
		ca = &bag{cert: template, key: key}
	}
	cert, err := certify(template, key.Public(), *ca, now)
	return bag{cert: cert, key: key}, err
}

// certify completes template with a random serial number and the validity period, and signs it for key.
func certify(template *x509.Certificate, key crypto.PublicKey, ca bag, now time.Time) (*x509.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 63))
	if err != nil {
		return nil, err
	}
	template.SerialNumber = serial.Add(serial, big.NewInt(1))
	template.NotBefore = now.AddDate(0, 0, -1) // node clocks may be behind
	template.NotAfter = now.AddDate(validityYears, 0, 0)
	template.SignatureAlgorithm = x509.SHA256WithRSA
	der, err := x509.CreateCertificate(rand.Reader, template, ca.cert, key, ca.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// errNoStore means that the store has no certificates. Its text includes the remedy.
var errNoStore = errors.New("this host has no qnetd server certificates. To create them, run: " +
	"pcs qdevice setup model net --enable --start")

// CA returns the CA certificate in PEM format. Nodes use it to verify the server.
func (s Store) CA() ([]byte, error) {
	text, err := os.ReadFile(s.file(caFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, errNoStore
	}
	return text, err
}

func readCertificate(name string) (*x509.Certificate, error) {
	text, err := os.ReadFile(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil, errNoStore
	} else if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s does not contain a PEM certificate", name)
	}
	return x509.ParseCertificate(block.Bytes)
}

func readKey(name string) (crypto.Signer, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s does not contain a PEM key", name)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("the key in %s cannot be used for signing", name)
	}
	return signer, nil
}

// ErrRequest means that a certificate request is malformed or is for a different cluster.
var ErrRequest = errors.New("the certificate request cannot be signed")

// Sign signs a cluster's PKCS#10 request, which may be DER or PEM, and returns the certificate as DER.
func (s Store) Sign(request []byte, cluster string, now time.Time) ([]byte, error) {
	if cluster == "" || strings.ContainsAny(cluster, "/\x00\n") {
		return nil, fmt.Errorf("%w: %q is not a valid cluster name", ErrRequest, cluster)
	}
	if block, _ := pem.Decode(request); block != nil {
		request = block.Bytes
	}
	r, err := x509.ParseCertificateRequest(request)
	if err == nil {
		err = r.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRequest, err)
	}
	if r.Subject.CommonName != cluster {
		return nil, fmt.Errorf("%w: it is for cluster %q, not %q", ErrRequest, r.Subject.CommonName, cluster)
	}
	ca, err := readCertificate(s.file(caFile))
	if err != nil {
		return nil, err
	}
	key, err := readKey(s.file(caKey))
	if err != nil {
		return nil, fmt.Errorf("read the qnetd CA key: %w", err)
	}
	cert, err := certify(&x509.Certificate{RawSubject: r.RawSubject}, r.PublicKey, bag{cert: ca, key: key}, now)
	if err != nil {
		return nil, err
	}
	return cert.Raw, nil
}

// ClusterFile returns the path at which a cluster's certificate is stored for the administrator to copy.
func (s Store) ClusterFile(cluster string) string { return s.file("cluster-" + cluster + ".crt") }
