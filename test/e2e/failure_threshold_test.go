package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/failover"
)

// flakyAgent logs each start. Its recurring monitor fails as often as the number in /run/flaky-failures says.
const flakyAgent = `#!/bin/sh
case $1 in
meta-data) cat <<XML
<resource-agent name="flaky" version="1.0"><version>1.0</version><longdesc lang="en">Fails on request.</longdesc>
<shortdesc lang="en">Flaky</shortdesc><parameters/><actions><action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/><action name="monitor" timeout="20s" interval="10s"/></actions></resource-agent>
XML
;;
start) echo start >>/run/flaky-starts; touch /run/flaky;;
stop) rm -f /run/flaky;;
monitor)
	[ -e /run/flaky ] || exit 7
	[ -s /run/flaky-failures ] || exit 0
	left=$(cat /run/flaky-failures)
	if [ $left = 0 ]; then rm /run/flaky-failures; exit 0; fi
	echo $((left - 1)) >/run/flaky-failures
	echo "ocf-exit-reason:too busy" >&2
	exit 1;;
*) exit 3;;
esac
`

// awaitOutput waits until the output of a command line contains want.
func awaitOutput(t *testing.T, c *failover.Cluster, node, line, want string) {
	t.Helper()
	eventually(t, func() error {
		if r := runOn(t, c, node, "sh", "-c", line); !strings.Contains(r.Stdout, want) {
			return fmt.Errorf("%s on %s printed %q and %q, want %q", line, node, r.Stdout, r.Stderr, want)
		}
		return nil
	})
}

func TestFailureThreshold_ToleratesFailures(t *testing.T) {
	slowTier(t)
	f := newRemoteCluster(t, 1)
	c, member := f.Cluster, f.members()[0]
	const agent = "/usr/lib/ocf/resource.d/heartbeat/flaky"
	for _, node := range c.Nodes() {
		sh(t, c, node, "cat >"+agent+" <<'EOF'\n"+flakyAgent+"EOF\nchmod +x "+agent)
	}
	// The threshold is raised to 3 while the monitor runs.
	for _, run := range []struct{ node, first string }{{f.members()[1], "1"}, {f.remote[0], "2"}} {
		node, id := run.node, "db-"+run.node
		sh(t, c, member, fmt.Sprintf(`set -e
pcs resource create %[1]s ocf:heartbeat:flaky op monitor interval=1s failure-threshold=%[3]s --disabled
pcs constraint location %[1]s prefers %[2]s
pcs resource enable %[1]s --wait
pcs resource update %[1]s op monitor interval=1s failure-threshold=3 --wait`, id, node, run.first))
		failMonitor := func(times, wantStarts string) {
			t.Helper()
			sh(t, c, node, "echo "+times+" >/run/flaky-failures")
			awaitOutput(t, c, node, "test -e /run/flaky-failures || echo recovered", "recovered")
			f.awaitSettled()
			if got := sh(t, c, node, "wc -l </run/flaky-starts"); got != wantStarts {
				t.Fatalf("%s was started %s times after %s failures, want %s", id, got, times, wantStarts)
			}
		}

		failMonitor("2", "1")
		awaitOutput(t, c, member, "pcs history --kind tolerated --resource "+id,
			"(too busy); failure 2 was tolerated (failure-threshold=3)")
		metrics := ""
		for _, m := range f.members() {
			metrics += sh(t, c, m, scrapeGpcsd+" | grep ^gpcs_monitor_failures || true") + "\n"
		}
		want := fmt.Sprintf("gpcs_monitor_failures_tolerated_total{node=%q,resource=%q} 2\n", node, id)
		if !strings.Contains(metrics, want) {
			t.Errorf("metrics of all members:\n%swant %s", metrics, want)
		}

		failMonitor("3", "2")
		if got := sh(t, c, member, "crm_failcount -G -q -r "+id+" -N "+node); got != "1" {
			t.Errorf("fail count of %s = %s, want 1", id, got)
		}
		sh(t, c, member, "pcs resource delete "+id)
	}
}
