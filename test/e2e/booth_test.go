package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// boothRoot is like stackRoot, but requires Debian's booth and booth-pacemaker packages.
func boothRoot(t *testing.T) string {
	t.Helper()
	root := os.Getenv(stackEnv)
	if root == "" {
		t.Skipf("NOT RUN: needs Debian's booth; set %s or run 'make test-full'", stackEnv)
	}
	for _, file := range []string{"/usr/sbin/boothd", "/usr/lib/ocf/resource.d/pacemaker/booth-site"} {
		if _, err := os.Stat(filepath.Join(root, file)); err != nil {
			t.Skipf("NOT RUN: %s names a root directory without Debian's booth and booth-pacemaker: %v", stackEnv, err)
		}
	}
	return root
}

// installBooth prepares a node for booth and installs the booth-site agent from the root directory $1. It disables IPv6,
// because Debian's booth hangs on recent kernels if a host has IPv6 addresses.
const installBooth = `set -e
for f in /proc/sys/net/ipv6/conf/*/disable_ipv6; do echo 1 >$f; done
mkdir -p /etc/booth /run/booth
chown hacluster:haclient /run/booth
rm -f /usr/lib/ocf/resource.d/pacemaker/booth-site
cp $1/usr/lib/ocf/resource.d/pacemaker/booth-site /usr/lib/ocf/resource.d/pacemaker/`

func installBoothOnNodes(t *testing.T, c *failover.Cluster, root string) {
	t.Helper()
	for _, node := range c.Nodes() {
		installFromRoot(t, c, node, root, "", "booth", "boothd")
		must(t, c, node, "sh", "-c", installBooth, "sh", root)
	}
}

// sites consists of two one-node clusters, node1 and node2, and a booth arbitrator on node3.
type sites struct {
	*failover.Cluster
	t *testing.T
}

func newSites(t *testing.T, tickets ...string) *sites {
	root := boothRoot(t)
	s := &sites{newNodes(t, 3), t}
	installBoothOnNodes(t, s.Cluster, root)
	sh(t, s.Cluster, "node1", "pcs booth setup sites 192.168.1.201 192.168.1.202 arbitrators 192.168.1.12")
	for _, ticket := range tickets {
		sh(t, s.Cluster, "node1", "pcs booth ticket add "+ticket)
	}
	for _, node := range []string{"node1", "node2"} {
		sh(t, s.Cluster, node, "pcs host auth node1 node2 -u hacluster -p hacluster && pcs cluster setup of-"+node+" "+node+
			" --start --enable --wait=60 && pcs property set stonith-enabled=false")
		if node != "node1" {
			sh(t, s.Cluster, node, "pcs booth pull node1")
		}
		sh(t, s.Cluster, node, "pcs booth create ip 192.168.1.20"+strings.TrimPrefix(node, "node"))
	}
	sh(t, s.Cluster, "node3", "pcs host auth node1 -u hacluster -p hacluster && pcs booth pull node1 && boothd daemon -c booth")
	for _, node := range []string{"node1", "node2"} {
		s.await(node, "pcs status resources", "booth-booth-service\t(ocf:pacemaker:booth-site):\t Started "+node)
	}
	return s
}

// await waits until the output of a shell command on a node contains the text.
func (s *sites) await(node, line, want string) {
	s.t.Helper()
	var output string
	if !wait.Holds(2*stepTimeout, 100*time.Millisecond, func() bool {
		r := runOn(s.t, s.Cluster, node, "sh", "-c", line)
		output = r.Stdout + r.Stderr
		return strings.Contains(output, want)
	}) {
		s.t.Fatalf("%s: %s: no %q in\n%s", node, line, want, output)
	}
}

// checkSingleOwner runs f and fails the test if both sites had the virtual IP at the same time.
func (s *sites) checkSingleOwner(what string, f func()) {
	s.t.Helper()
	var networks []*sandbox.Network
	for _, node := range []string{"node1", "node2"} {
		n, err := s.Network(node)
		if err != nil {
			s.t.Fatal(err)
		}
		defer n.Close()
		networks = append(networks, n)
	}
	owners, err := failover.WatchOwners(networks, failover.VIP, failover.SlowPoll)
	if err != nil {
		s.t.Fatal(err)
	}
	f()
	events, err := owners.Stop()
	if at, twice := failover.HeldTwice(events); twice || err != nil {
		s.t.Errorf("%s: both sites had the virtual IP at %v: %v, %v", what, at, events, err)
	}
}

const hasAddress = "ip -o addr show to " + failover.VIP

// A virtual IP follows its ticket. It starts on the site that is granted the ticket, and moves when that site dies. It
// also moves when the site's booth dies permanently, because the cluster then revokes the ticket itself. A gpcsd crash
// does not lose the ticket.
func TestBooth_VirtualIPFollowsTicket(t *testing.T) {
	slowTier(t)
	s := newSites(t, "web expire=12 acquire-after=3 timeout=1 retries=3")
	for _, node := range []string{"node1", "node2"} {
		sh(t, s.Cluster, node, "pcs resource create vip ocf:heartbeat:IPaddr2 ip="+failover.VIP+" cidr_netmask=24 --disabled && "+
			"pcs constraint ticket add web vip loss-policy=stop && pcs resource enable vip")
	}
	s.checkSingleOwner("granted", func() {
		sh(t, s.Cluster, "node1", "pcs booth ticket grant web")
		s.await("node1", hasAddress, failover.VIP)
		s.await("node2", "booth list", "leader: 192.168.1.201")
	})
	s.checkSingleOwner("the site dies", func() {
		if _, err := s.Kill("node1"); err != nil {
			t.Fatal(err)
		}
		s.await("node2", hasAddress, failover.VIP)
	})
	if err := s.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	s.checkSingleOwner("the site is back", func() {
		s.await("node1", "for f in /proc/sys/net/ipv6/conf/*/disable_ipv6; do echo 1 >$f; done; booth list", "leader: 192.168.1.202")
		s.await("node1", "crm_ticket -l", "web\trevoked")
	})
	site := sh(t, s.Cluster, "node2", "ip monitor address >/run/addresses & kill -9 $(pidof gpcsd); sleep 1; until "+
		"crm_ticket -t web -G granted 2>/dev/null; do sleep 0.1; done")
	if site != "true" {
		t.Errorf("after the daemon was killed, granted = %s, want true", site)
	}
	s.await("node2", "crm_resource -W -r vip", "vip is running on: node2")
	if moved := sh(t, s.Cluster, "node2", "cat /run/addresses"); strings.Contains(moved, failover.VIP) {
		t.Errorf("killing the daemon removed the virtual IP:\n%s", moved)
	}
	s.checkSingleOwner("booth dies", func() {
		sh(t, s.Cluster, "node2", "mv /usr/sbin/boothd /usr/sbin/boothd.off; kill -9 $(sed 's/.*booth_pid=\\([0-9]*\\).*/\\1/' /run/booth/booth.pid)")
		s.await("node1", hasAddress, failover.VIP)
		s.await("node2", "crm_ticket -l", "web\trevoked")
	})
}

// When a ticket is revoked, each loss-policy takes effect immediately.
func TestBooth_LossPolicies(t *testing.T) {
	slowTier(t)
	s := newSites(t, "all")
	sh(t, s.Cluster, "node1", `pcs resource create stops ocf:pacemaker:Dummy
pcs resource create stays ocf:pacemaker:Dummy
pcs resource create db ocf:pacemaker:Stateful promotable
pcs constraint ticket add all stops loss-policy=stop
pcs constraint ticket add all stays loss-policy=freeze
pcs constraint ticket add all promoted db-clone loss-policy=demote`)
	sh(t, s.Cluster, "node1", "pcs booth ticket grant all")
	const status = "pcs status wait 30 >/dev/null 2>&1; pcs status resources"
	for _, want := range []string{"stops\t(ocf:pacemaker:Dummy):\t Started", "stays\t(ocf:pacemaker:Dummy):\t Started", "Promoted: [ node1 ]"} {
		s.await("node1", status, want)
	}
	sh(t, s.Cluster, "node1", "pcs booth ticket revoke all")
	for _, want := range []string{"stops\t(ocf:pacemaker:Dummy):\t Stopped", "stays\t(ocf:pacemaker:Dummy):\t Started node1", "Unpromoted: [ node1 ]"} {
		s.await("node1", status, want)
	}
}

// With loss-policy=fence, a one-node site that loses its ticket is fenced by its own device. The device must also power
// the node on again, because no other node can.
func TestTicket_LossFencesOnlyNode(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 1, BMC: true})
	form(t, c, failover.Layout{})
	sh(t, c, "node1", `crm_ticket -t deadman -g --force
pcs stonith create bmc fence_ipmilan ip=`+sandbox.BMCAddress(1)+` lanplus=1 username=`+sandbox.BMCUser+` password=`+sandbox.BMCPassword+` pcmk_host_list=node1
pcs resource create app ocf:pacemaker:Dummy
pcs constraint ticket add deadman app loss-policy=fence
pcs property set stonith-enabled=true
pcs status wait 30`)
	if status := sh(t, c, "node1", "crm_resource -W -r app"); !strings.Contains(status, "running on: node1") {
		t.Fatalf("app is not running on node1: %s", status)
	}
	_, _ = c.Do("node1", "crm_ticket", "-t", "deadman", "-r", "--force") // the node may be fenced before the command returns
	eventually(t, func() error {
		events, err := c.PowerEvents()
		if err != nil || len(events) != 2 || events[0].On || !events[1].On {
			return fmt.Errorf("the node was not switched off and on: %v, %v", events, err)
		}
		return nil
	})
}
