package lab

import (
	"strings"
	"testing"
)

// The test needs a real systemd, because only that shows when a unit's files are in effect.
func TestFiles_HAProxyUnit(t *testing.T) {
	beforeBoot(t, "apt-get install -y --no-install-recommends haproxy && systemctl disable haproxy postgresql")
	l := bootPairProfile(t, 2).install()
	for _, n := range l.names {
		l.on(n, "systemctl enable --now pcsd")
	}
	l.on("node1", `set -e; pcs host auth node1 node2 -u hacluster -p hacluster; pcs cluster setup lab node1 node2 --start --wait=100
pcs property set stonith-enabled=false; pcs resource create proxy systemd:haproxy --disabled
pcs constraint location proxy prefers node1; pcs resource enable proxy --wait=60`)
	// run checks the output of a command on node2. A text after "!" must be absent.
	run := func(line string, texts ...string) {
		t.Helper()
		out, err := l.try("node2", line+`; echo "status $?"`)
		t.Logf("%s\n%s", line, out)
		for _, text := range texts {
			if text, isForbidden := strings.CutPrefix(text, "!"); err != nil || strings.Contains(out, text) == isForbidden {
				t.Fatalf("the presence of %q is %v, want %v; error: %v", text, isForbidden, !isForbidden, err)
			}
		}
	}
	const sync, limit = "pcs resource files sync proxy", "grep -c 'locked memory *1048576 ' /proc/$(systemctl show -P MainPID haproxy)/limits"

	run(`printf 'frontend shop\n bind :8080\n http-request return status 200 content-type text/plain string first\n' >>/etc/haproxy/haproxy.cfg; `+sync,
		"node1: reloaded", "!restart", "status 0")
	run("curl -s --retry 20 --retry-connrefused node1:8080", "first")
	run("echo ' typo' >>/etc/haproxy/haproxy.cfg; "+sync, "unknown keyword 'typo'", "Nothing was copied", "status 1")
	run("sed -i '$d' /etc/haproxy/haproxy.cfg; systemctl is-active haproxy", "inactive")

	run(`mkdir /etc/systemd/system/haproxy.service.d && printf '[Service]\nLimitMEMLOCK=1M\n' >/etc/systemd/system/haproxy.service.d/limit.conf; `+sync,
		"node1: reloaded, but a restart is due", "pcs resource restart proxy", "status 0")
	l.wantOutput("node1", limit, "0")
	run(sync, "a restart is due", "status 0")
	run("pcs resource restart proxy && "+sync, "node1: reloaded", "!restart is due", "status 0")
	l.wantOutput("node1", limit, "1")
	run("rm -r /etc/systemd/system/haproxy.service.d; "+sync+" --force", "a restart is due", "status 0")
	run("pcs resource failcount show", "No failcounts")
}
