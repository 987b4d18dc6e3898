package postgresql

import (
	"fmt"
	"slices"
)

// TLS holds the parameters sslmode and sslrootcert, which have libpq's meaning. The zero value uses TLS if the peer
// offers it.
type TLS struct{ Mode, RootCert string }

// IsRequired reports whether replication must be encrypted.
func (t TLS) IsRequired() bool { return t.Mode != "" }

func parseTLS(get func(name string) string) (TLS, error) {
	t := TLS{Mode: get("sslmode"), RootCert: get("sslrootcert")}
	if t.Mode == "prefer" {
		t.Mode = ""
	} else if t.Mode == "" && t.RootCert != "" {
		t.Mode = "verify-full"
	}
	switch {
	case !slices.Contains([]string{"", "require", "verify-ca", "verify-full"}, t.Mode):
		// A typo must not turn the verification off. The standbys keep their connections, and report it.
		return TLS{"verify-full", t.RootCert},
			fmt.Errorf("sslmode must be prefer, require, verify-ca or verify-full, not %q", t.Mode)
	case t.RootCert != "" && !isPlainPath(t.RootCert):
		return TLS{Mode: t.Mode}, fmt.Errorf("sslrootcert must be an absolute path, not %q", t.RootCert)
	}
	return t, nil
}
