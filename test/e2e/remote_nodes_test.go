package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/failover"
)

var remoteRounds = flag.Int("remote-rounds", 3, "number of faults in TestRemoteNode_SurvivesRandomFaults")

// remoteCluster is a cluster of three members whose web site prefers its remote nodes.
type remoteCluster struct {
	*failover.Cluster
	t      *testing.T
	power  *powerSwitch
	remote []string // names of the remote nodes, which equal their host names
}

// members returns the hosts that are not remote nodes.
func (f *remoteCluster) members() []string {
	return slices.DeleteFunc(slices.Clone(f.Nodes()), func(n string) bool { return slices.Contains(f.remote, n) })
}

// newRemoteCluster creates the cluster, with a fence device for every host.
func newRemoteCluster(t *testing.T, remote int) *remoteCluster {
	t.Helper()
	c := newNodes(t, 3+remote)
	f := &remoteCluster{c, t, newPowerSwitch(t, c), c.Nodes()[3:]}
	form(t, c, failover.Layout{Members: f.members()})
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_power", powerAgent)
	}
	for _, node := range c.Nodes() {
		must(t, c, "node1", "pcs", "stonith", "create", "fence-"+node, "fence_power", f.power.socket(), "pcmk_host_list="+node)
	}
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")
	for _, node := range f.remote {
		must(t, c, "node1", "pcs", "cluster", "node", "add-remote", node, "reconnect_interval=2s", "op", "monitor", "interval=10s")
	}
	sh(t, c, "node1", "pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip="+failover.VIP+" cidr_netmask=24 op monitor interval=10s --group site")
	sh(t, c, "node1", "pcs resource create web_server ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor interval=10s --group site")
	for _, node := range f.remote {
		must(t, c, "node1", "pcs", "constraint", "location", "site", "prefers", node+"=100")
	}
	if root := os.Getenv(stackEnv); root != "" && remote > 1 {
		f.useDebianRemoted(c.Nodes()[2+remote], stackRoot(t))
	}
	f.awaitSettled()
	return f
}

// useDebianRemoted makes a remote node run Debian's pacemaker-remoted from now on, also after a reboot.
func (f *remoteCluster) useDebianRemoted(node, root string) {
	sh(f.t, f.Cluster, node, "rm /var/lib/gpcs/remote-enabled; kill $(cat /run/gpcs/remote.pid); mkdir -p /var/log/pacemaker /var/lib/pacemaker/cores")
	installFromRoot(f.t, f.Cluster, node, root, "GNUTLS_SYSTEM_PRIORITY_FILE=/dev/null PCMK_logfile=/var/log/pacemaker/remote.log",
		"pacemaker-remoted")
	const start = "pidof pacemaker-remoted >/dev/null || setsid /usr/sbin/pacemaker-remoted >/dev/null 2>&1 </dev/null &"
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for {
			_, _ = f.Do(node, "sh", "-c", start) // the node may be off
			select {
			case <-done:
				return
			case <-time.After(200 * time.Millisecond):
			}
		}
	}()
	f.t.Cleanup(func() { close(done); <-ended })
}

// awaitSettled waits until all remote nodes are online and one of them serves the web site.
func (f *remoteCluster) awaitSettled() {
	f.t.Helper()
	if err := f.AwaitOnline(stepTimeout, f.members()...); err != nil {
		f.t.Fatal(err)
	}
	eventually(f.t, func() error {
		status := must(f.t, f.Cluster, f.members()[0], "pcs", "status")
		if !strings.Contains(status, "RemoteOnline: [ "+strings.Join(f.remote, " ")+" ]") || strings.Contains(status, " Starting ") {
			return fmt.Errorf("not all remote nodes are online:\n%s", status)
		}
		if r := failover.Get(f.Client, failover.VIP); r.Err != nil || !slices.Contains(f.remote, r.Body) {
			return fmt.Errorf("the site responds with %q, %v:\n%s", r.Body, r.Err, status)
		}
		return nil
	})
}

// router returns the member that hosts the connection to a remote node.
func (f *remoteCluster) router(remote string) string {
	f.t.Helper()
	router := ""
	eventually(f.t, func() error {
		for _, m := range f.members() {
			if r, err := f.Do(m, "crm_resource", "--locate", "-r", remote); err == nil && r.Code == 0 {
				if _, where, found := strings.Cut(strings.TrimSpace(r.Stdout), " is running on: "); found {
					router = strings.TrimSpace(where)
					return nil
				}
			}
		}
		return fmt.Errorf("no connection to %s", remote)
	})
	return router
}

// injectFault injects one random fault on one host. After a kill or a partition, it waits until the host has been
// fenced.
func (f *remoteCluster) injectFault(random *rand.Rand) string {
	f.t.Helper()
	f.power.clear()
	victim := f.Nodes()[random.IntN(len(f.Nodes()))]
	what := []string{"kill", "cut", "end the daemon of"}[random.IntN(3)]
	var err error
	switch what {
	case "kill":
		_, err = f.Kill(victim)
	case "cut":
		_, err = f.Cut(victim)
	default:
		// The sandbox's init restarts the daemon of a member.
		sh(f.t, f.Cluster, victim, "kill -9 $(pidof gpcsd pacemaker-remoted)")
		return what + " " + victim
	}
	if err != nil {
		f.t.Fatal(err)
	}
	eventually(f.t, func() error {
		if log := f.power.events(); !slices.Contains(log, "on "+victim) {
			return fmt.Errorf("%s %s: it was not fenced: %q", what, victim, log)
		}
		return nil
	})
	if what == "cut" {
		err = f.Heal(victim)
	}
	if err != nil {
		f.t.Fatal(err)
	}
	return what + " " + victim
}

// When the member that hosts a remote node's connection dies, another member connects and clients lose no request. When
// the remote node dies, it is fenced, the web site moves, and the node returns.
func TestRemoteNode_SurvivesRouterLoss(t *testing.T) {
	slowTier(t)
	f := newRemoteCluster(t, 1)
	remote := f.remote[0]
	site := watchSite(f.Client)
	victim := f.router(remote)
	if _, err := f.Kill(victim); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if now := f.router(remote); now == victim {
			return fmt.Errorf("the connection has not moved")
		}
		return nil
	})
	f.awaitSettled()
	if o := failover.FindOutage(site.Stop()); o.Lost > 0 {
		t.Errorf("%d requests to the remote node were lost with the member that had its connection", o.Lost)
	}

	f.power.clear()
	if _, err := f.Kill(remote); err != nil {
		t.Fatal(err)
	}
	r, err := f.AwaitSite(stepTimeout)
	if err != nil || r.Body == remote {
		t.Fatalf("after the remote node's death: %q, %v", r.Body, err)
	}
	f.awaitSettled()
	if log := f.power.events(); !slices.Contains(log, "on "+remote) {
		t.Errorf("the power events are %q, want the remote node powered on", log)
	}
	if history := must(t, f.Cluster, f.members()[0], "pcs", "stonith", "history"); !strings.Contains(history, "of "+remote+" successful") {
		t.Errorf("the history does not have the remote node:\n%s", history)
	}
}

// Under random faults of members, remote nodes and their links, the virtual IP is never on two hosts, and the cluster
// recovers.
func TestRemoteNode_SurvivesRandomFaults(t *testing.T) {
	fullTier(t)
	f := newRemoteCluster(t, 2)
	random := newRandom(t)
	for round := range *remoteRounds {
		owners := watchOwners(t, f.Cluster)
		fault := f.injectFault(random)
		t.Logf("round %d: %s", round, fault)
		f.awaitSettled()
		events, err := owners.Stop()
		if at, twice := failover.HeldTwice(events); twice || err != nil {
			t.Fatalf("round %d, %s: the virtual IP was on two hosts at %v: %v, %v", round, fault, at, events, err)
		}
	}
}
