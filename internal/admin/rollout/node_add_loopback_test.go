package rollout

import (
	"testing"

	"gpcs/internal/base/machine"
	"gpcs/internal/conf"
)

func TestCheckCanGrow(t *testing.T) {
	const remote = "198.51.100.222"
	for _, test := range []struct {
		name, address, added string
		refused              bool
	}{
		{"localhost", "127.0.0.1", remote, true},
		{"this-host", "127.0.0.1", remote, false},
		{"localhost", "127.0.0.1", "127.0.0.2", false},
		{"other", "198.51.100.221", remote, false},
	} {
		cluster := conf.Setup{Name: "c", Nodes: []conf.NewNode{{Name: test.name, Addrs: []string{test.address}}}}.Create()
		if got := checkCanGrow(machine.Local, cluster, "this-host", []string{test.added}).Failed(); got != test.refused {
			t.Errorf("%+v: refused = %v", test, got)
		}
	}
}
