package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
)

// Server returns the TLS configuration of the qnetd server. If requireClientCert is true, each client must present a
// certificate signed by the store's CA. Use Name to find out which cluster it identifies.
func (s Store) Server(requireClientCert bool) (*tls.Config, error) {
	ca, err := readCertificate(s.file(caFile))
	if err != nil {
		return nil, err
	}
	own, err := tls.LoadX509KeyPair(s.file(serverFile), s.file(serverKey))
	if err != nil {
		return nil, fmt.Errorf("load the qnetd server certificate: %w", err)
	}
	config := &tls.Config{
		Certificates:           []tls.Certificate{own},
		MinVersion:             tls.VersionTLS12,
		SessionTicketsDisabled: true,
	}
	if requireClientCert {
		config.ClientAuth = tls.RequireAnyClientCert
		config.VerifyConnection = func(state tls.ConnectionState) error {
			return verifyIssuer(state.PeerCertificates, ca)
		}
	}
	return config, nil
}

// verifyIssuer returns an error unless ca has signed the first certificate in chain. Like corosync-qdevice, it ignores
// the current time, because the certificates are valid for a century and clocks differ.
func verifyIssuer(chain []*x509.Certificate, ca *x509.Certificate) error {
	if len(chain) == 0 {
		return errors.New("no certificate was presented")
	}
	at := chain[0].NotBefore // verify at the first moment at which both certificates are valid
	if ca.NotBefore.After(at) {
		at = ca.NotBefore
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots:       roots,
		CurrentTime: at,
		KeyUsages:   []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err
}

// Name returns the cluster name in the client's certificate, or "" if the client presented none.
func Name(state tls.ConnectionState) string {
	if len(state.PeerCertificates) == 0 {
		return ""
	}
	return state.PeerCertificates[0].Subject.CommonName
}
