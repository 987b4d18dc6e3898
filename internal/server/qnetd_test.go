package server

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"net/url"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cluster/qnetd/certs"
)

// The qnetd host provides the CA certificate and signs the requests that "pcs quorum device add" sends.
func TestQnetd_SignsClusterCertificates(t *testing.T) {
	n := start(t, nil)
	token := n.login("hacluster")
	if code, text := n.request("GET", "/remote/qdevice_net_get_ca_certificate", nil, token); code != 400 ||
		!strings.Contains(text, "pcs qdevice setup model net") {
		t.Errorf("CA request before qnetd is set up = %d %s, want 400 and the setup command", code, text)
	}
	if err := certs.Store(n.root.QnetdStore()).Create(time.Now()); err != nil {
		t.Fatal(err)
	}
	code, text := n.request("GET", "/remote/qdevice_net_get_ca_certificate", nil, token)
	ca, err := base64.StdEncoding.DecodeString(text)
	pool := x509.NewCertPool()
	if code != 200 || err != nil || !pool.AppendCertsFromPEM(ca) {
		t.Fatalf("CA request = %d, %v, %s, want 200 and a PEM certificate", code, err, text)
	}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: "hacl"}}, key)
	if err != nil {
		t.Fatal(err)
	}
	wrapped := base64.StdEncoding.EncodeToString(request)
	wrapped = wrapped[:76] + "\n" + wrapped[76:]
	const sign = "/remote/qdevice_net_sign_node_certificate"
	code, text = n.request("POST", sign, url.Values{"certificate_request": {wrapped}, "cluster_name": {"hacl"}}, token)
	der, err := base64.StdEncoding.DecodeString(text)
	if code != 200 || err != nil {
		t.Fatalf("signing = %d, %v, %s, want 200 and a base64 certificate", code, err, text)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := cert.Verify(x509.VerifyOptions{Roots: pool,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err != nil || cert.Subject.CommonName != "hacl" {
		t.Errorf("certificate for %v: Verify = %v, want a valid certificate for hacl", cert.Subject, err)
	}
	for want, form := range map[string]url.Values{
		"no certificate request": {"cluster_name": {"hacl"}},
		"no cluster name":        {"certificate_request": {wrapped}},
		"not valid base64":       {"certificate_request": {"%"}, "cluster_name": {"hacl"}},
		`for cluster "hacl"`:     {"certificate_request": {wrapped}, "cluster_name": {"other"}},
		"cannot be signed":       {"certificate_request": {"AAAA"}, "cluster_name": {"hacl"}},
	} {
		if code, text := n.request("POST", sign, form, token); code != 400 || !strings.Contains(text, want) {
			t.Errorf("signing %v = %d %s, want 400 and %q", form, code, text, want)
		}
	}
}
