package rollout

import (
	"crypto"
	"sync"

	"gpcs/internal/cluster/qnetd/certs"
)

// The fault injection tests add a quorum device over a hundred times. Generating an RSA key each time would take most
// of their CPU time, so they generate one for each cluster name.
func init() {
	type generated struct {
		request []byte
		key     crypto.Signer
	}
	var mu sync.Mutex
	byCluster := map[string]generated{}
	newCertificateRequest = func(cluster string) ([]byte, crypto.Signer, error) {
		mu.Lock()
		defer mu.Unlock()
		if g, found := byCluster[cluster]; found {
			return g.request, g.key, nil
		}
		request, key, err := certs.NewRequest(cluster)
		if err == nil {
			byCluster[cluster] = generated{request, key}
		}
		return request, key, err
	}
}
