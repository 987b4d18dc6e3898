package paths

import (
	"os"
	"testing"
)

func TestRoot_CorosyncLog(t *testing.T) {
	for _, test := range []struct {
		existing []string
		want     string
	}{
		{nil, "/var/log/corosync/corosync.log"},
		{[]string{"/etc/sysconfig"}, "/var/log/cluster/corosync.log"},
		{[]string{"/etc/sysconfig", "/etc/debian_version"}, "/var/log/corosync/corosync.log"},
	} {
		root := Root(t.TempDir())
		for _, name := range test.existing {
			if err := os.MkdirAll(root.Join(name), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		if got := root.CorosyncLog(); got != test.want {
			t.Errorf("with %v: CorosyncLog() = %s, want %s", test.existing, got, test.want)
		}
	}
}
