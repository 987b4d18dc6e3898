package certs

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// newStore returns a store with new certificates, and its CA certificate.
func newStore(t *testing.T) (Store, []byte) {
	t.Helper()
	s := Store(filepath.Join(t.TempDir(), "arbiter"))
	if err := s.Create(time.Now()); err != nil {
		t.Fatal(err)
	}
	ca, err := s.CA()
	if err != nil {
		t.Fatal(err)
	}
	return s, ca
}

func newBag(t *testing.T, s Store, ca []byte, cluster string) []byte {
	t.Helper()
	request, key, err := NewRequest(cluster)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := s.Sign(request, cluster, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	data, err := NewBag(cert, key, ca)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func wantMatch(t *testing.T, n Node, ca []byte, cluster string, want bool) {
	t.Helper()
	if got, err := n.Matches(ca, cluster); err != nil || got != want {
		t.Errorf("a certificate for %q: %v, %v; want %v", cluster, got, err, want)
	}
}

// A node can import the cluster certificate from a PKCS#12 file or obtain it through a request.
func TestNode_ImportAndRequest(t *testing.T) {
	s, ca := newStore(t)
	other, otherCA := newStore(t)
	n := Node(filepath.Join(t.TempDir(), "a", "b"))
	wantMatch(t, n, ca, "hacl", false)
	if err := n.Init(append([]byte("Certificate:\n    Data:\n"), ca...)); err != nil || !n.Initialized() || n.Ready() {
		t.Fatal(err)
	}
	for what, data := range map[string][]byte{"from another CA": newBag(t, other, otherCA, "hacl"), "none": []byte("0000"), "nothing": nil, "PEM": ca} {
		if err := n.Import(data); !errors.Is(err, ErrCertificate) || n.Ready() {
			t.Errorf("Import(%s) = %v, want ErrCertificate", what, err)
		}
	}
	if err := n.Import(newBag(t, s, ca, "hacl")); err != nil || !n.Ready() {
		t.Fatal(err)
	}
	wantMatch(t, n, ca, "hacl", true)
	wantMatch(t, n, ca, "other", false)
	wantMatch(t, n, otherCA, "hacl", false)

	request, err := n.Request("renamed")
	if err != nil {
		t.Fatal(err)
	}
	wantMatch(t, n, ca, "hacl", true) // the old certificate stays until the request is completed
	der, err := os.ReadFile(request)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := s.Sign(der, "renamed", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	file, err := n.Complete(cert)
	if err != nil {
		t.Fatal(err)
	}
	wantMatch(t, n, ca, "renamed", true)
	if _, err := n.Complete(cert); err == nil || !strings.Contains(err.Error(), "-r -n CLUSTER") {
		t.Errorf("without a request: %v", err)
	}
	second := Node(t.TempDir())
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := second.Import(data); err != nil { // the file includes the CA
		t.Fatal(err)
	}
	wantMatch(t, second, ca, "renamed", true)
	for name, want := range map[string]os.FileMode{nodeKey: 0o600, nodeBag: 0o600, nodeFile: 0o644} {
		if info, err := os.Stat(second.file(name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("Stat(%s) = %v, %v, want mode %v", name, info, err, want)
		}
	}
	if err := errors.Join(second.Destroy(), second.Destroy()); err != nil || second.Initialized() {
		t.Error(err)
	}
}

// The NSS tools can read the files that gpcs writes, and gpcs can import a corosync-qdevice database.
func TestNode_AdoptsCorosyncQdeviceDatabase(t *testing.T) {
	needNSSTools(t)
	s, ca := newStore(t)
	n := Node(t.TempDir())
	script := `set -e; cd "$1"; : >pwdfile.txt; certutil -N -d . -f pwdfile.txt
certutil -A -d . -t CT,c,c -n "QNet CA" -f pwdfile.txt -i "$2"
pk12util -i "$3" -d . -W ""; certutil -L -d . -n "Cluster Cert"`
	bag := filepath.Join(t.TempDir(), "bag")
	if err := os.WriteFile(bag, newBag(t, s, ca, "hacl"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("sh", "-c", script, "make", string(n), Store(s).file(caFile), bag).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := n.Adopt(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantMatch(t, n, ca, "hacl", true)

	for _, name := range []string{caFile, nodeFile, nodeKey} { // keep only the PKCS#12 file, as on the node that made the request
		if err := os.Remove(n.file(name)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", t.TempDir())
	if err := n.Adopt(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantMatch(t, n, ca, "hacl", true)
	if err := errors.Join(os.Remove(n.file(nodeFile)), os.Remove(n.file(nodeBag))); err != nil {
		t.Fatal(err)
	}
	if err := n.Adopt(t.Context()); err == nil || !strings.Contains(err.Error(), "libnss3-tools") {
		t.Errorf("without pk12util: %v", err)
	}
}

func TestOpenBag_RejectsDamagedFiles(t *testing.T) {
	s, ca := newStore(t)
	data := newBag(t, s, ca, "hacl")
	for i := range data { // every truncated file must produce an error and no panic
		damaged := append([]byte{}, data[:i]...)
		if _, err := openBag(damaged); err == nil {
			t.Fatalf("openBag() accepted a file truncated to %d of %d bytes", i, len(data))
		}
	}
	for i := 0; i < 200; i++ {
		damaged := append([]byte{}, data...)
		damaged[i] ^= 0xff
		_, _ = openBag(damaged)
	}
}
