package server

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
)

// This file applies the parameters sslmode and sslrootcert.

// tlsOptions returns the part of a connection string that selects TLS.
func (c *Credentials) tlsOptions() (options string) {
	if c.tls.Mode != "" {
		options += " sslmode=" + c.tls.Mode
	}
	if c.tls.RootCert != "" {
		options += " sslrootcert=" + quote(c.rootCertFile())
	}
	return options
}

// rootCertFile returns the file that connections use. One in the data directory would be missing during a copy or
// rewind.
func (c *Credentials) rootCertFile() string {
	if c.topEntry(c.tls.RootCert) != "" {
		return filepath.Join(c.Dir, "root.crt")
	}
	return c.tls.RootCert
}

// keepRootCert updates rootCertFile. A connection reports a missing file.
func (c *Credentials) keepRootCert() {
	text, err := os.ReadFile(c.tls.RootCert)
	if err == nil && c.rootCertFile() != c.tls.RootCert && !mayBeOpen(c.tls.RootCert) {
		_, _ = editFile(c.rootCertFile(), func(string) string { return string(text) })
	}
}

// rootCertProblem says why this node cannot verify any other, or returns "".
func (c *Credentials) rootCertProblem() string {
	if !strings.HasPrefix(c.tls.Mode, "verify-") {
		return ""
	}
	if _, err := os.ReadFile(cmp.Or(c.tls.RootCert, filepath.Join(c.Owner.Home, ".postgresql/root.crt"))); err != nil {
		return "this node cannot verify the others, because its sslrootcert is unreadable: " + err.Error()
	}
	return ""
}
