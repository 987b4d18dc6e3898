package conn

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qnetd/certs"
)

// serverName is the common name in every qnetd server certificate, regardless of the host name.
const serverName = "Qnetd Server"

// errUnknownCA means that the server's certificate was not issued by the CA that this node trusts.
var errUnknownCA = errors.New("the server's certificate is not signed by the CA that this node trusts")

// loadTLSConfig builds the client's TLS configuration from the current certificate files. It first imports the
// certificates of an existing corosync-qdevice installation, if necessary.
func loadTLSConfig(ctx context.Context, root paths.Root) (*tls.Config, error) {
	store := certs.Node(root.QdeviceStore())
	if err := store.Adopt(ctx); err != nil {
		return nil, err
	}
	ca, err := store.CA()
	if err != nil {
		return nil, err
	}
	own, err := tls.LoadX509KeyPair(root.QdeviceCertificate(), root.QdeviceKey())
	if err != nil {
		return nil, fmt.Errorf("load this node's client certificate: %w", err)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12,
		// Standard verification would fail, because the certificate does not name the host and may have expired.
		InsecureSkipVerify: true,
		VerifyConnection:   func(state tls.ConnectionState) error { return verify(state.PeerCertificates, ca) },
		// Always present the cluster's certificate, regardless of which CAs the server requests.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil },
	}, nil
}

// verify returns an error unless ca has signed the first certificate in chain for a qnetd server. The name matters
// because the same CA signs the certificates of all clusters.
func verify(chain []*x509.Certificate, ca *x509.Certificate) error {
	if len(chain) == 0 || chain[0].CheckSignatureFrom(ca) != nil {
		return errUnknownCA
	}
	if name := chain[0].Subject.CommonName; name != serverName {
		return fmt.Errorf("the server's certificate is for %q, which is not a qnetd server", name)
	}
	return nil
}
