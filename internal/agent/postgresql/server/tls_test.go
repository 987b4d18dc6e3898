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
	s := New(Layout{DataDir: filepath.Join(home, "data")}, Owner{Home: home}, "db")
	s.TLS = postgresql.TLS{Mode: "verify-full", RootCert: s.inData("ca.crt")}
	check(t, os.Mkdir(s.DataDir, 0o700), os.WriteFile(s.TLS.RootCert, []byte("authority"), 0o600),
		os.Chtimes(s.TLS.RootCert, time.Time{}, time.Now().Add(-time.Minute)), s.SavePassword("secret"), os.RemoveAll(s.DataDir))
	_, file, _ := strings.Cut(s.conninfo(Peer{"b", 5432}), " sslmode=verify-full sslrootcert=")
	if text, err := os.ReadFile(strings.Trim(file, "'")); string(text) != "authority" {
		t.Errorf("without the data directory, a connection finds %q, %v", text, err)
	}
}
