package daemon

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/test/testutil/wait"
)

// An upgrade restarts the daemon, which makes the PEM files of an earlier release visible to certutil.
func TestDaemon_AddsNSSDatabaseToStoredCertificates(t *testing.T) {
	if _, err := exec.LookPath("certutil"); err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	server := certs.Store(t.TempDir())
	must(t, server.Create(time.Now()))
	ca, err := server.CA()
	must(t, err)
	request, key, err := certs.NewRequest("lab")
	must(t, err)
	cert, err := server.Sign(request, "lab", time.Now())
	must(t, err)
	bag, err := certs.NewBag(cert, key, ca)
	must(t, err)

	n := newNode(t, false, func(root paths.Root) {
		must(t, os.MkdirAll(root.QdeviceStore(), 0o700))
		must(t, certs.Node(root.QdeviceStore()).Import(bag))
		for _, name := range []string{"cert9.db", "key4.db", "pkcs11.txt", "pwdfile.txt"} {
			must(t, os.Remove(filepath.Join(root.QdeviceStore(), name)))
		}
	})
	wait.Until(t, "certutil to show the cluster's certificate", func() bool {
		out, _ := exec.Command("certutil", "-L", "-d", n.root.QdeviceStore(), "-n", "Cluster Cert").Output()
		return strings.Contains(string(out), `Subject: "CN=lab"`)
	})
}
