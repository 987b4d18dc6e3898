package e2e

import (
	"os"
	"strings"
	"testing"

	"gpcs/internal/base/version"
	"gpcs/test/internal/failover"
)

// A non-root member of haclient can run commands that need other nodes' tokens, because the daemon runs them. This
// works with gpcs and with the real pcs, within the permissions that pcsd gives haclient.
func TestPermissions_HaclientMember(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	const user = "grep -q ^joe: /etc/passwd || useradd -m -G haclient joe; echo joe:pw | chpasswd"
	sh(t, c, "node1", user)
	as := func(line string) failover.Result {
		t.Helper()
		return runOn(t, c, "node1", "su", "-", "joe", "-c", line+" </dev/null")
	}
	programs := map[string]string{"ours": "/usr/sbin/pcs"}
	if _, err := os.Stat("/usr/lib/python3/dist-packages/pcs"); err == nil {
		programs["the real one"] = `/usr/bin/python3 -c "import sys; sys.argv[0] = 'pcs'; from pcs.app import main; main(sys.argv[1:])"`
		if r := as(programs["the real one"] + " client local-auth -u joe -p pw"); r.Code != 0 {
			t.Errorf("client local-auth: %+v", r)
		}
	}
	for whose, program := range programs {
		for _, step := range []struct {
			line, want string
			code       int
		}{
			{"status pcsd", "node2: Online", 0},
			{"cluster stop --all", "node2: Stopping Cluster (corosync)...", 0},
			{"cluster start --all --wait=60", "node2: Started", 0},
			{"status", "2 nodes configured", 0},
			{"quorum status", "Quorate:          Yes", 0},
			{"cluster destroy --all", "Error: Access denied", 1},
			{"cluster node remove node2", "Error: Access denied", 1},
		} {
			if r := as(program + " " + step.line); r.Code != step.code || !strings.Contains(r.Stdout+r.Stderr, step.want) {
				t.Errorf("%s: pcs %s: status %d, want %d and %q\n%s%s", whose, step.line, r.Code, step.code, step.want, r.Stdout, r.Stderr)
			}
		}
	}
	for line, want := range map[string]string{"status --output-format=json": `"failures"`, "version": "  node2: " + version.Version} {
		if r := as("/usr/sbin/pcs " + line); r.Code != 0 || !strings.Contains(r.Stdout, want) {
			t.Errorf("pcs %s: %+v, want %q", line, r, want)
		}
	}
	if r := runOn(t, c, "node1", "su", "-", "nobody", "-s", "/bin/sh", "-c", "/usr/sbin/pcs cluster stop --all </dev/null"); r.Code == 0 {
		t.Errorf("a user outside haclient could stop the cluster: %+v", r)
	}
}
