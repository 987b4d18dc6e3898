package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// checkCluster is a cluster whose virtual IP follows the check "web". The check requests a file from the node's nginx.
type checkCluster struct {
	*failover.Cluster
	t *testing.T
}

func (c checkCluster) setHealthy(healthy bool, nodes ...string) {
	c.t.Helper()
	for _, node := range nodes {
		sh(c.t, c.Cluster, node, map[bool]string{true: "touch", false: "rm"}[healthy]+" /run/healthy")
	}
}

// await waits until the nodes have the verdicts, in which "?" stands for none. It then checks where the address is.
func (c checkCluster) await(verdicts, owner string) {
	c.t.Helper()
	eventually(c.t, func() error {
		out := runOn(c.t, c.Cluster, "node1", "attrd_updater", "--query", "--all", "--name", "gpcs-check-web").Stdout
		for i, node := range c.Nodes() {
			got := "?"
			if _, rest, ok := strings.Cut(out, `host="`+node+`" value="`); ok && rest[0] != '"' {
				got = rest[:1]
			}
			if got != verdicts[i:i+1] {
				return fmt.Errorf("verdicts are:\n%swant %s", out, verdicts)
			}
		}
		if got, err := c.Owner(); got != owner {
			return fmt.Errorf("the address is on %q (%v), want %s", got, err, owner)
		}
		return c.AwaitIdle("node1", stepTimeout)
	})
}

func (c checkCluster) wantOutput(command, want string) {
	c.t.Helper()
	eventually(c.t, func() error {
		if out := sh(c.t, c.Cluster, "node1", command+" || true"); !strings.Contains(out, want) {
			return fmt.Errorf("%s printed:\n%s\nwant %q", command, out, want)
		}
		return nil
	})
}

func TestCheck_VirtualIPFollowsOnlyRealFailures(t *testing.T) {
	slowTier(t)
	c := checkCluster{newCluster(t, 3), t}
	pcs := func(args string) { t.Helper(); sh(t, c.Cluster, "node1", "pcs "+args) }
	for _, node := range c.Nodes() {
		sh(t, c.Cluster, node, `echo 'events {} http { server { listen 127.0.0.1:8080; root /run; } }' `+
			`>/run/check.conf && nginx -c /run/check.conf >/dev/null 2>&1`)
	}
	c.setHealthy(true, c.Nodes()...)
	allowSlowRestarts(t, c.Cluster)
	pcs("property set stonith-enabled=false")
	pcs("resource create vip ocf:heartbeat:IPaddr2 cidr_netmask=24 ip=" + failover.VIP)
	pcs("constraint location vip prefers node1")
	pcs("resource follow vip web url=http://u:hunter2@127.0.0.1:8080/healthy interval=100ms timeout=5s")
	c.await("111", "node1")
	owners := watchOwners(t, c.Cluster)
	defer owners.Stop()

	c.setHealthy(false, "node1")
	c.await("011", "node2")
	c.wantOutput("pcs why vip", "on node1: check 'web' fails")
	c.wantOutput("pcs history", "check web failed on node1")

	// None of the following may move the address, although it prefers node1.
	pcs("resource restart web-clone")
	c.await("011", "node2")
	pcs("resource update web fall=2")
	c.await("011", "node2")
	restartDaemon(t, c.Cluster, "node2")
	c.await("011", "node2")
	c.setHealthy(false, "node3")
	c.await("010", "node2")
	c.setHealthy(false, "node2")
	c.await("000", "node2")
	c.wantOutput("pcs why vip", "check 'web' fails, but the resource stays")
	restartDaemon(t, c.Cluster, "node3")
	c.await("000", "node2")
	c.setHealthy(true, "node2")
	c.await("010", "node2")

	c.setHealthy(true, "node1")
	c.await("110", "node1")
	var arrivals []string
	for _, e := range owners.Events() {
		if e.Has {
			arrivals = append(arrivals, e.Node)
		}
	}
	if want := []string{"node1", "node2", "node1"}; !slices.Equal(arrivals, want) {
		t.Errorf("the address was added to %v, want %v", arrivals, want)
	}
	out := sh(t, c.Cluster, "node1", "pcs status --full; pcs history; cat /var/log/gpcsd.log")
	if strings.Contains(out, "hunter2") || strings.Contains(out, "Failed Resource Actions") {
		t.Errorf("the status, history or log shows the password or a failed action:\n%s", out)
	}
	if out := runOn(t, c.Cluster, "node1", "pcs", "doctor").Stdout; strings.Count(out, "web") != 2 || !strings.Contains(out, "Check 'web' fails on node3") {
		t.Errorf("pcs doctor = %s, want only the finding that the check fails on node3", out)
	}

	pcs("resource delete web")
	c.await("???", "node1")
	if out := sh(t, c.Cluster, "node1", "cibadmin --query --scope configuration"); strings.Contains(out, "web") {
		t.Errorf("the configuration still refers to the check:\n%s", out)
	}
}
