package console

import (
	"net/netip"
	"slices"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
)

func TestQuorumDeviceAddresses(t *testing.T) {
	for host, want := range map[string]string{"127.0.0.2:5403": "127.0.0.2", "[::1]:5403": "::1", "localhost:5403": "127.0.0.1"} {
		got := quorumDeviceAddresses(t.Context(), machine.Local, &api.QuorumDevice{Config: api.QuorumDeviceConfig{Host: host}})
		if !slices.Contains(got, netip.MustParseAddr(want)) {
			t.Errorf("quorumDeviceAddresses(%q) = %v, want it to contain %s", host, got, want)
		}
	}
}
