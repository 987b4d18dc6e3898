package postgresql

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"
)

// TLSState says whether a server offers TLS. It is empty if that is unknown.
type TLSState string

// The known values of TLSState.
const (
	TLSOff     TLSState = "off"
	TLSOn      TLSState = "on"
	TLSExpired TLSState = "expired"
)

// maxCertificateNames limits the size of a status.
const maxCertificateNames = 20

// Certificate has those properties of a server's certificate on which a client of the virtual IP can rely.
type Certificate struct {
	State TLSState
	// Issuer is empty for a self-signed certificate that names no virtual IP, such as the one of Debian's package.
	Issuer string
	// Names has the virtual IPs and the host names, separated by spaces. It omits the names of the node itself.
	Names string
}

// DescribeCertificate returns the Certificate of an inspected server. ownNames has the names of its node.
func (in Inspection) DescribeCertificate(ownNames []string, now time.Time) Certificate {
	cert := in.Certificate
	switch {
	case !in.HasTLS:
		return Certificate{State: TLSOff}
	case cert == nil:
		return Certificate{}
	}
	var names []string
	for _, ip := range in.VirtualIPs {
		if cert.Subject.CommonName == ip.String() || cert.VerifyHostname(ip.String()) == nil { // libpq accepts both
			names = append(names, ip.String())
		}
	}
	// An authority such as Let's Encrypt signs with several intermediate certificates.
	issuer := cmp.Or(strings.Join(cert.Issuer.Organization, ", "), cert.Issuer.String())
	if bytes.Equal(cert.RawIssuer, cert.RawSubject) {
		if names == nil {
			return Certificate{State: TLSOn}
		}
		issuer = fmt.Sprintf("itself (%.4x)", sha256.Sum256(cert.Raw))
	}
	names = append(names, sharedHostNames(cert, ownNames)...)
	c := Certificate{State: TLSOn, Issuer: issuer, Names: strings.Join(names[:min(len(names), maxCertificateNames)], " ")}
	if now.After(cert.NotAfter) {
		c.State = TLSExpired
	}
	return c
}

// sharedHostNames returns the sorted host names in a certificate except the node's own.
func sharedHostNames(cert *x509.Certificate, ownNames []string) (shared []string) {
	firstLabel := func(name string) string {
		label, _, _ := strings.Cut(strings.ToLower(name), ".")
		return label
	}
	for _, name := range cert.DNSNames {
		isOwn := slices.ContainsFunc(ownNames, func(own string) bool { return firstLabel(own) == firstLabel(name) })
		if !isOwn && name != "localhost" {
			shared = append(shared, strings.ToLower(name))
		}
	}
	slices.Sort(shared)
	return shared
}

// differenceFrom says why a client that accepts the primary's certificate could refuse this one, or returns "".
func (c Certificate) differenceFrom(primary Certificate) string {
	switch {
	case c.State == "", primary.State != TLSOn:
		return ""
	case c.State == TLSOff:
		return "ssl is off, unlike on the primary"
	case primary.Issuer == "":
		return ""
	case c.Issuer != primary.Issuer:
		return "the certificate is signed by " + cmp.Or(c.Issuer, "itself") + ", and the primary's by " + primary.Issuer
	case c.State == TLSExpired:
		return "the certificate has expired"
	}
	own := strings.Fields(c.Names)
	for name := range strings.FieldsSeq(primary.Names) {
		_, domain, _ := strings.Cut(name, ".")
		if !slices.Contains(own, name) && !slices.Contains(own, "*."+domain) {
			return "the certificate does not name " + name + ", unlike the primary's"
		}
	}
	return ""
}
