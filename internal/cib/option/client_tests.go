package option

import (
	"net/url"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
)

// ClientTest is the meta attribute that says how another node tests a service. Its value is ClientTestAuto, ClientTestNone, a URL,
// or a host and a port.
const (
	ClientTest     = "client-test"
	ClientTestAuto = "auto"
	ClientTestNone = "none"
)

func clientTestAttribute() Property {
	return Property{Name: ClientTest, Type: "string", Own: clientTestValues{}, Summary: "How another node tests the service",
		Description: "An HTTP or HTTPS URL, a host and a port, 'none', or 'auto' to test a web server or a PostgreSQL database through its " +
			"virtual IP. The result never causes a recovery. The default is 'auto' in a cluster that gpcs 0.5 or later has created, and " +
			"'none' otherwise. Pacemaker ignores this attribute."}
}

// clientTestValues is the strict.Type of ClientTest.
type clientTestValues struct{}

func (clientTestValues) Valid(text string) bool {
	return text == ClientTestAuto || text == ClientTestNone || IsClientTestTarget(text)
}

func (clientTestValues) Expected() string {
	return "'auto', 'none', an HTTP or HTTPS URL without a user name, or a host and a port such as 192.168.1.100:443"
}

// IsClientTestTarget reports whether text is a URL, or a host and a port. A URL must not have a login, because messages quote it.
func IsClientTestTarget(text string) bool {
	if strings.HasPrefix(text, "http://") || strings.HasPrefix(text, "https://") {
		u, err := url.Parse(text)
		return err == nil && u.Hostname() != "" && u.User == nil && (u.Port() == "" || strict.Port.Valid(u.Port()))
	}
	u, err := url.Parse("//" + text)
	return err == nil && u.Host == text && u.Hostname() != "" && strict.Port.Valid(u.Port()) &&
		(text[0] == '[' || !strings.Contains(u.Hostname(), ":"))
}

// NewClusterPairID is the ID that the DC gives to the property dc-version in a CIB without resources. It marks the clusters that are
// neither migrated nor upgraded. A property of its own would appear in the output of pcs, and automation tools would remove it.
const NewClusterPairID = "cib-bootstrap-options-dc-version-gpcs"

// DefaultClientTest returns the value of ClientTest for the services that do not set it.
func DefaultClientTest(doc *cib.Document) string {
	for _, set := range cib.PropertySets(doc) {
		for _, pair := range cib.Pairs(set) {
			if cib.ID(pair) == NewClusterPairID {
				return ClientTestAuto
			}
		}
	}
	return ClientTestNone
}
