package certs

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"gpcs/test/testutil/tier"
)

// needNSSTools marks a test that runs the NSS tools. They are optional, and take seconds to export a key.
func needNSSTools(t *testing.T) {
	t.Helper()
	tier.Slow(t)
	for _, program := range []string{databaseTool, exporter} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("NOT RUN: %v", err)
		}
	}
}

// wantInDatabase checks that the database has the certificate in the PEM file, its key, and the CA that issued it.
func wantInDatabase(t *testing.T, s Store, nickname, certFile string) {
	t.Helper()
	if modules, err := os.ReadFile(s.file(modulesFile)); !bytes.Contains(modules, []byte(string(s)+"'")) {
		t.Errorf("%s = %q, %v, want it to name %s", modulesFile, modules, err, s)
	}
	certutil := func(args ...string) []byte {
		t.Helper()
		out, err := exec.Command(databaseTool, append(args, "-d", string(s), "-f", s.file(passwordFile))...).CombinedOutput()
		if err != nil {
			t.Fatalf("certutil %q: %v\n%s", args, err, out)
		}
		return out
	}
	for name, file := range map[string]string{nickname: certFile, caNickname: caFile} {
		if want, err := Node(s).read(file); err != nil || !bytes.Equal(certutil("-L", "-r", "-n", name), want.Raw) {
			t.Errorf("%q is not the certificate in %s (%v)", name, file, err)
		}
	}
	if keys := certutil("-K"); !bytes.Contains(keys, []byte(nickname)) {
		t.Errorf("certutil -K = %s, want the key of %q", keys, nickname)
	}
	list := certutil("-L")
	if bytes.Count(list, []byte(nickname)) != 1 || bytes.Count(list, []byte(caNickname)) != 1 || !bytes.Contains(list, []byte(" CT")) {
		t.Errorf("certutil -L = %s, want %q and a trusted CA, once each", list, nickname)
	}
}

func TestNode_ImportReplacesNSSDatabase(t *testing.T) {
	needNSSTools(t)
	s, ca := newStore(t)
	n := Node(t.TempDir())
	for _, cluster := range []string{"site", "renamed"} {
		if err := n.Import(newBag(t, s, ca, cluster)); err != nil {
			t.Fatal(err)
		}
		wantInDatabase(t, Store(n), clusterNickname, nodeFile)
	}
	got, err := export(t.Context(), string(n), clusterNickname)
	if err != nil {
		t.Fatal(err)
	}
	want, _ := n.read(nodeFile)
	issuer, _ := n.CA()
	if !got.cert.Equal(want) || len(got.others) != 1 || !got.others[0].Equal(issuer) {
		t.Errorf("export() = %s and %d other certificates, want the one in %s and the CA", got.cert.Subject, len(got.others), nodeFile)
	}
}

// A node has only PEM files if an earlier release stored them, or if the NSS tools were missing or broken.
func TestNode_EnsureNSSDatabaseAddsMissingDatabase(t *testing.T) {
	needNSSTools(t)
	s, ca := newStore(t)
	for name, tool := range map[string]string{"missing": "unrelated", "broken": databaseTool} {
		t.Run(name, func(t *testing.T) {
			n, path, tools := Node(t.TempDir()), os.Getenv("PATH"), t.TempDir()
			if err := os.WriteFile(filepath.Join(tools, tool), []byte("#!/bin/sh\nexit 1\n"), 0o755); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", tools)
			if err := n.Import(newBag(t, s, ca, "site")); err != nil || !n.Ready() || Store(n).hasAny(buildDir, "cert9.db") {
				t.Fatalf("Import() = %v, want only PEM files", err)
			}
			if err := n.EnsureNSSDatabase(t.Context()); (err != nil) != (name == "broken") {
				t.Errorf("EnsureNSSDatabase() = %v, want an error only from a broken tool", err)
			}
			t.Setenv("PATH", path)
			if err := n.EnsureNSSDatabase(t.Context()); err != nil {
				t.Fatal(err)
			}
			wantInDatabase(t, Store(n), clusterNickname, nodeFile)
		})
	}
}

// The database of a migrated node stays as it is, for the way back to corosync-qdevice.
func TestNode_AdoptKeepsNSSDatabase(t *testing.T) {
	s, ca := newStore(t)
	n := Node(t.TempDir())
	for name, data := range map[string][]byte{"cert9.db": []byte("original"), nodeBag: newBag(t, s, ca, "site")} {
		if err := os.WriteFile(n.file(name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := n.Adopt(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := n.EnsureNSSDatabase(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(n.file("cert9.db")); string(got) != "original" {
		t.Errorf("cert9.db = %.20q, %v, want it unchanged", got, err)
	}
}

func TestStore_EnsureCreatesNSSDatabase(t *testing.T) {
	needNSSTools(t)
	s := Store(t.TempDir())
	if err := s.EnsureNSSDatabase(t.Context()); err != nil || s.Initialized() {
		t.Fatalf("EnsureNSSDatabase() of an empty store = %v, want no error and no files", err)
	}
	if err := s.Ensure(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	wantInDatabase(t, s, caNickname, caFile)
	wantInDatabase(t, s, serverNickname, serverFile)
}
