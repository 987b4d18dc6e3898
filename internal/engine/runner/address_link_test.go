package runner

import (
	"testing"

	"gpcs/internal/base/machine"
)

func TestDisconnected(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	const first, second = "10.9.0.2", "2001:db8:7::2"
	ipBatch(t, "link add ring1 type veth peer name switch1; link set ring1 up; link set switch1 up; "+
		"addr add "+second+"/64 dev ring1 nodad")
	for _, step := range []struct {
		change    string
		addresses []string
		want      bool
	}{
		{"", []string{first, ""}, false},
		{"link set eth1 down", []string{first, ""}, true},
		{"", []string{first, second}, false},
		{"link set ring1 down", []string{first, second}, true}, // the kernel also removes the IPv6 address
		{"link set eth1 up", []string{first, second}, false},
		{"link set eth0 down", []string{first}, true},
		{"", []string{"127.0.0.2"}, false},
		{"", []string{"unresolved.example"}, false},
	} {
		ipBatch(t, step.change)
		if got := Disconnected(machine.Local, step.addresses); got != step.want {
			t.Errorf("after %q: Disconnected(%q) = %v, want %v", step.change, step.addresses, got, step.want)
		}
	}
}
