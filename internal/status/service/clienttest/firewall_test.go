package clienttest

import (
	"context"
	"fmt"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cluster"
	"gpcs/internal/status/service"
)

// failingNetwork ends each connection attempt with the error for its address.
type failingNetwork struct {
	machine.Network
	errs map[string]error
}

func (n failingNetwork) Dial(_ context.Context, _ *net.Dialer, _, address string) (net.Conn, error) {
	return nil, &net.OpError{Op: "dial", Err: n.errs[address]}
}

func TestProber_ReportsFilteredPortAfterSecondAttempt(t *testing.T) {
	network := failingNetwork{errs: map[string]error{"b:1": syscall.ECONNREFUSED, "b:2": os.ErrDeadlineExceeded,
		"b:3": syscall.EHOSTUNREACH, "b:4": &net.DNSError{IsTimeout: true}}}
	var p prober
	for _, want := range []string{"[{b 1 false} {b 4 false}]", "[{b 1 false} {b 2 true} {b 3 true} {b 4 false}]"} {
		if got := fmt.Sprint(p.probe(t.Context(), network, cluster.Member{ID: 2, Name: "b", Address: "b"}, []int{1, 2, 3, 4})); got != want {
			t.Errorf("probe() = %s, want %s", got, want)
		}
		p.dueAt = time.Time{}
	}
}

func TestFirewallObstacles_NeedAnOpenPortWhereTheServiceRuns(t *testing.T) {
	tests := []service.Test{{Port: 80, AddressResource: "ip", Hosts: []string{"a"}}}
	own := []portResult{{"b", 80, true}}
	for name, tc := range map[string]struct {
		others []portResult
		want   int
	}{"open": {[]portResult{{"a", 80, false}}, 1}, "filtered too": {[]portResult{{"a", 80, true}}, 0}, "unknown": {nil, 0}} {
		if got := firewallObstacles(tests, own, tc.others); len(got) != tc.want {
			t.Errorf("%s: firewallObstacles() = %+v, want %d", name, got, tc.want)
		}
	}
}
