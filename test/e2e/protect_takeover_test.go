package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

const protectWithWitness = "pcs cluster protect --witness node3 -u hacluster -p hacluster --yes"

// protectedPair is a pair with takeover=lease, and a short watchdog timeout that saves the tests time.
// The node active has the site and the resource "data", which requires fencing.
type protectedPair struct {
	*failover.Cluster
	t             *testing.T
	active, other string
}

func newProtectedPair(t *testing.T) protectedPair {
	t.Helper()
	slowTier(t)
	p := protectedPair{Cluster: newPair(t), t: t}
	p.active = activeNode(t, p.Cluster)
	p.other = map[string]string{"node1": "node2", "node2": "node1"}[p.active]
	sh(t, p.Cluster, "node1", fmt.Sprintf(`set -e; pcs resource defaults update resource-stickiness=100
pcs resource create data ocf:pacemaker:Dummy meta requires=fencing; pcs constraint location data prefers %s
%s --watchdog-timeout 8s; pcs status wait 60`, p.active, protectWithWitness))
	eventually(t, func() error { // each node announces its services without data after the change
		_, err := p.Sh(p.other, `cibadmin --query --xpath "//node_state[@uname='`+p.active+`'][contains(@releases, 'virtual_ip')]"`)
		return err
	})
	return p
}

func (p protectedPair) awaitVotes() {
	for _, node := range p.Nodes() {
		eventually(p.t, func() error {
			if s, err := p.State(node); err != nil || s.Device == nil || !s.Device.Votes {
				return fmt.Errorf("%s has no vote: %v", node, err)
			}
			return nil
		})
	}
}

func (p protectedPair) isFenced() bool {
	return strings.Contains(sh(p.t, p.Cluster, p.other, "pcs stonith ledger"), "watchdog time over")
}

// takeOver applies a fault to the active node, and checks whether the site moves before the end of the fencing. It then waits
// for the resource with data, and checks that the site has stayed up.
func (p protectedPair) takeOver(wantEarly bool, fault func(node string) (time.Time, error)) {
	p.t.Helper()
	begin, err := fault(p.active)
	if err != nil {
		p.t.Fatal(err)
	}
	await := func(what string, hasMoved func() bool) {
		if err := wait.Poll(2*time.Minute, 100*time.Millisecond, func() error {
			if !hasMoved() {
				return fmt.Errorf("%s has not moved to %s", what, p.other)
			}
			return nil
		}); err != nil {
			p.t.Fatal(err)
		}
		p.t.Logf("%s moved after %v", what, time.Since(begin).Round(100*time.Millisecond))
	}
	await("the site", func() bool { return failover.Get(p.Client, failover.VIP).Body == p.other })
	if isEarly := !p.isFenced(); isEarly != wantEarly {
		p.t.Errorf("the site has moved before the fencing: %v, want %v", isEarly, wantEarly)
	}
	awaitReset(p.t, p.Cluster, p.active)
	site := watchSite(p.Client)
	sh(p.t, p.Cluster, p.other, "pcs node attribute "+p.other+" reschedule=1")
	await("the data", func() bool {
		return strings.Contains(sh(p.t, p.Cluster, p.other, "crm_resource --locate -r data"), p.other)
	})
	if !p.isFenced() {
		p.t.Error("the data has moved before the fencing")
	}
	sh(p.t, p.Cluster, p.other, "pcs status wait 60")
	checkNoRequestLost(p.t, site)
}

// running returns a fault that runs a script on the node.
func (p protectedPair) running(script string) func(string) (time.Time, error) {
	return func(node string) (time.Time, error) {
		_, err := p.Sh(node, script)
		return time.Now(), err
	}
}

func TestTakeover_ToleratesOutagesAndSurvivesPowerLoss(t *testing.T) {
	p := newProtectedPair(t)
	site := watchSite(p.Client)
	if _, err := p.Kill("node3"); err != nil {
		t.Fatal(err)
	}
	time.Sleep(16 * time.Second) // longer than the vote's lease and the watchdog timeout together
	if err := p.Boot("node3"); err != nil {
		t.Fatal(err)
	}
	p.awaitVotes()
	checkNoRequestLost(t, site)

	// The stall must not come first. Fencing raises the tolerance, and the lease grows only with the next two heartbeats.
	if err := p.Pause(p.active); err != nil {
		t.Fatal(err)
	}
	time.Sleep(5 * time.Second)
	if err := p.Resume(p.active); err != nil {
		t.Fatal(err)
	}
	site = watchSite(p.Client)
	time.Sleep(8 * time.Second) // the watchdog timeout
	p.awaitVotes()
	checkNoRequestLost(t, site)
	p.takeOver(true, p.Kill)
}

func TestTakeover_PartitionNeverHasTwoOwners(t *testing.T) {
	p := newProtectedPair(t)
	owners := watchOwners(t, p.Cluster)
	p.takeOver(true, func(node string) (time.Time, error) {
		at, err := p.Cut(node)
		eventually(t, func() error { // the node itself removes the address, before its reset does
			_, err := p.Sh(node, "! ip -o address | grep -F "+failover.VIP)
			return err
		})
		return at, err
	})
	events, err := owners.Stop()
	if _, twice := failover.HeldTwice(events); err != nil || twice {
		t.Errorf("want one owner of the virtual IP at a time: %+v, %v", events, err)
	}
}

// With --fast, and with a group that depends on a clone. The lost node then boots into its start delay.
func TestTakeover_Fast(t *testing.T) {
	p := newProtectedPair(t)
	sh(t, p.Cluster, "node1", `set -e; pcs constraint delete colocation-web_server-virtual_ip-INFINITY order-virtual_ip-web_server-mandatory
pcs resource group add site virtual_ip web_server; pcs resource create base ocf:pacemaker:Dummy clone interleave=true --wait
pcs constraint order base-clone then site; pcs cluster protect --fast --yes; pcs status wait 60`)
	time.Sleep(7 * time.Second) // the leases that were granted under the old token must end
	p.takeOver(true, p.Kill)
	if err := p.Boot(p.active); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if out := runOn(t, p.Cluster, p.active, "pcs", "status").Stderr; !strings.Contains(out, "are starting") || strings.Contains(out, "is stopped") {
			return fmt.Errorf("status during the start delay: %s", out)
		}
		return nil
	})
}

func TestTakeover_HungDaemonIsReset(t *testing.T) {
	p := newProtectedPair(t)
	p.takeOver(true, p.running("kill -STOP $(pgrep -xo gpcsd)"))
}

func TestTakeover_KilledServicesWaitForFencing(t *testing.T) {
	p := newProtectedPair(t)
	p.takeOver(false, p.running("pcs cluster kill"))
}

// The first run is killed as soon as it begins its step.
func TestProtect_FastChangesOnlyTheToken(t *testing.T) {
	slowTier(t)
	c := newPair(t)
	site := watchSite(c.Client)
	t.Log(sh(t, c, "node1", protectWithWitness))
	const settings = `sort /etc/default/sbd; cat /etc/corosync/corosync.conf; pcs property config; cibadmin --query | grep -o 'watchdog="[0-9]*"'`
	before := sh(t, c, "node2", settings)
	change := func(option string) string {
		command := "pcs cluster protect --yes " + option
		t.Log(sh(t, c, "node1", "pcs plan -- cluster protect "+option+" 2>&1"))
		must(t, c, "node1", "sh", "-c", interruptAt, "sh", "KILL", "Step 1 of", command)
		sh(t, c, "node2", command)
		if out := sh(t, c, "node1", command+"; pcs cluster protect"); strings.Count(out, "Nothing was changed") != 2 {
			t.Errorf("further runs after %s have steps:\n%s", option, out)
		}
		return sh(t, c, "node2", settings)
	}
	fast := change("--fast")
	for _, want := range []string{"token: 1360", "SBD_WATCHDOG_TIMEOUT=15", "takeover=lease", "SBD_DELAY_START=45"} {
		if !strings.Contains(fast, want) {
			t.Errorf("the settings of --fast lack %s:\n%s", want, fast)
		}
	}
	if after := change("--no-fast"); after != before {
		t.Errorf("settings after --no-fast:\n%s\nwant:\n%s", after, before)
	}
	checkNoRequestLost(t, site)
}
