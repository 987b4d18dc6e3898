package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

func TestSavePassword_KeepsRootCertificateOutsideDataDirectory(t *testing.T) {
	home := t.TempDir()
	tls := postgresql.TLS{Mode: "verify-full", RootCert: filepath.Join(home, "data", "ca.crt")}
	s := New(Options{Layout: Layout{DataDir: filepath.Join(home, "data")}, Owner: Owner{Home: home}, Resource: "db", TLS: tls})
	check(t, os.Mkdir(s.DataDir, 0o700), os.WriteFile(tls.RootCert, []byte("authority"), 0o600),
		os.Chtimes(tls.RootCert, time.Time{}, time.Now().Add(-time.Minute)), s.Credentials.SavePassword("secret"), os.RemoveAll(s.DataDir))
	for user, credentials := range map[string]*Credentials{
		"the server":        s.Credentials,
		"a restored backup": s.Copier.backupIn(s.inData(partialCopy)).archive.credentials,
	} {
		_, file, _ := strings.Cut(credentials.conninfo(Peer{"b", 5432}), " sslmode=verify-full sslrootcert=")
		if text, err := os.ReadFile(strings.Trim(file, "'")); string(text) != "authority" {
			t.Errorf("without the data directory, a connection for %s finds %q, %v", user, text, err)
		}
	}
}
