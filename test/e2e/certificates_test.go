package e2e

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
)

// certificates holds a certificate and key for each node name. All tests share them, because generating an RSA key
// takes more CPU time than a node uses in most tests.
var certificates = struct {
	sync.Mutex
	byNode map[string]map[string]string
}{byNode: map[string]map[string]string{}}

// certificateFiles returns the certificate and key files of the first n nodes, in the form of sandbox.Options.Files.
func certificateFiles(t *testing.T, n int) map[string]map[string]string {
	t.Helper()
	certificates.Lock()
	defer certificates.Unlock()
	files := map[string]map[string]string{}
	for i := 1; i <= n; i++ {
		node := fmt.Sprintf("node%d", i)
		if certificates.byNode[node] == nil {
			cert, key, err := auth.NewCertificate(node, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			root := paths.Root("")
			certificates.byNode[node] = map[string]string{root.Certificate(): string(cert), root.CertificateKey(): string(key)}
		}
		files[node] = certificates.byNode[node]
	}
	return files
}
