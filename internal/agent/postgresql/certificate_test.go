package postgresql

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestCertificate_DiffersOnlyIfClientsWouldNotice(t *testing.T) {
	const virtualIP = "192.0.2.101"
	now := time.Unix(1_790_000_000, 0)
	// issued returns a certificate of an authority, or a self-signed one if that is "".
	issued := func(authority string, names ...string) Inspection {
		c := &x509.Certificate{Raw: []byte(strings.Join(names, " ")), RawIssuer: []byte(authority),
			Issuer: pkix.Name{CommonName: authority}, NotAfter: now}
		for _, name := range names {
			if ip := net.ParseIP(name); ip != nil {
				c.IPAddresses = append(c.IPAddresses, ip)
			} else {
				c.DNSNames = append(c.DNSNames, name)
			}
		}
		return Inspection{HasTLS: true, Certificate: c, VirtualIPs: []netip.Addr{netip.MustParseAddr(virtualIP)}}
	}
	expired := issued("ca", virtualIP)
	expired.Certificate.NotAfter = now.Add(-time.Second)
	for name, tc := range map[string]struct {
		primary, standby Inspection
		want             string
	}{
		"the package's":     {issued("", "debian"), issued("", "other"), ""},
		"one for each node": {issued("ca", "a.example.com", "192.0.2.10"), issued("ca", "b.example.com", "192.0.2.11"), ""},
		"wildcard":          {issued("ca", "db.example.com"), issued("ca", "*.example.com"), ""},
		"same self-signed":  {issued("", virtualIP), issued("", virtualIP), ""},
		"no TLS anywhere":   {Inspection{}, Inspection{}, ""},
		"unknown":           {issued("ca", virtualIP), Inspection{HasTLS: true}, ""},
		"no TLS":            {issued("", "a"), Inspection{}, "ssl is off"},
		"not replaced":      {issued("ca", virtualIP), issued("", "b"), "signed by itself, and the primary's by CN=ca"},
		"other self-signed": {issued("", virtualIP, "a"), issued("", virtualIP, "b"), "signed by itself ("},
		"without address":   {issued("ca", virtualIP), issued("ca", "b"), "does not name " + virtualIP},
		"without name":      {issued("ca", "a", "db.example.com"), issued("ca", "b"), "does not name db.example.com"},
		"expired":           {issued("ca", virtualIP), expired, "has expired"},
	} {
		got := tc.standby.DescribeCertificate([]string{"b"}, now).differenceFrom(tc.primary.DescribeCertificate([]string{"a"}, now))
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: differenceFrom() = %q, want %q", name, got, tc.want)
		}
	}
}
