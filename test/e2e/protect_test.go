package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/admin/protect"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

const protectCommand = "pcs cluster protect --witness node3 -u hacluster -p hacluster --watchdog-timeout 2s --yes"

// newPair returns the tutorial's cluster on nodes with watchdogs. node3 is not part of it.
func newPair(t *testing.T) *failover.Cluster {
	t.Helper()
	c := newNodesWith(t, sandbox.Options{Nodes: 3, Watchdog: true})
	c.QnetdNode = "node3"
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	sh(t, c, "node1", "pcs property set no-quorum-policy=ignore")
	return c
}

// checkProtected checks that another run changes nothing, and that the doctor agrees.
func checkProtected(t *testing.T, c *failover.Cluster) {
	t.Helper()
	const state = "cibadmin --query --scope configuration; cat /etc/corosync/corosync.conf /etc/default/sbd; pgrep -x gpcsd-watchdog"
	before := sh(t, c, "node2", state)
	if out := sh(t, c, "node2", protectCommand+" --output-format json"); !strings.Contains(out, `"changed": false`) || sh(t, c, "node2", state) != before {
		t.Errorf("another run has changed something:\n%s", out)
	}
	if strings.Contains(before, `value="ignore"`) || !strings.Contains(before, `name="stonith-enabled" value="true"`) {
		t.Errorf("want fencing and the default no-quorum-policy:\n%s", before)
	}
}

func checkNoRequestLost(t *testing.T, site *failover.Site) {
	t.Helper()
	if out := failover.FindOutage(site.Stop()); out.Lost > 0 {
		t.Errorf("%d requests were lost: %+v", out.Lost, out)
	}
}

func TestProtect_EnablesFencingWithTestedDevices(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, BMC: true})
	form(t, c, failover.Layout{})
	sh(t, c, "node1", `set -e; pcs property set stonith-enabled=false
for i in 1 2; do
	pcs stonith create fence$i fence_ipmilan ip=192.168.2.$((9+i)) lanplus=1 username=admin password=secret pcmk_host_list=node$i
done
timeout 30 sh -c 'until pcs cluster protect --yes; do sleep 0.2; done'
pcs property config stonith-enabled | grep true`)
}

// The command loses no request. Afterwards, a node that is cut off resets itself before the other one takes over.
func TestProtect_PairSurvivesPartition(t *testing.T) {
	slowTier(t)
	c := newPair(t)
	site := watchSite(c.Client)
	plan := sh(t, c, "node1", "pcs plan -- cluster protect --witness node3 && grep two_node /etc/corosync/corosync.conf")
	if !strings.Contains(plan, "8. node1, node2: check that fencing would work") {
		t.Errorf("the plan lacks its last step:\n%s", plan)
	}
	sh(t, c, "node1", protectCommand)
	checkProtected(t, c)
	checkNoRequestLost(t, site)

	victim, owners := activeNode(t, c), watchOwners(t, c)
	if _, err := c.Cut(victim); err != nil {
		t.Fatal(err)
	}
	awaitReset(t, c, victim)
	survivor := activeNode(t, c)
	events, err := owners.Stop()
	if _, twice := failover.HeldTwice(events); err != nil || twice || survivor == victim {
		t.Errorf("want the virtual IP only on the other node after it has left %s: %+v, %v", victim, events, err)
	}
	eventuallyPrints(t, c, survivor, "pcs stonith ledger", "of "+victim+": watchdog time over")
}

// interruptAt runs $3, and sends it the signal $1 as soon as it prints a line that starts with $2.
const interruptAt = `mkfifo /tmp/progress; $3 >/dev/null 2>/tmp/progress & pid=$!
grep -m 1 "^$2" /tmp/progress && kill -$1 $pid; wait $pid; rm /tmp/progress`

func TestProtect_CanBeRepeatedAfterEachStep(t *testing.T) {
	slowTier(t)
	const steps = 8
	interruptions := map[string]func(*testing.T, *failover.Cluster){
		"corosync.conf on one node": func(t *testing.T, c *failover.Cluster) {
			file, err := protect.WithWitness([]byte(sh(t, c, "node2", "cat /etc/corosync/corosync.conf")), "node3")
			if err != nil {
				t.Fatal(err)
			}
			install(t, c, "node1", "/etc/corosync/corosync.conf", string(file.Bytes()))
		},
	}
	for step := 2; step <= steps; step++ {
		interruptions[fmt.Sprint("after step ", step-1)] = func(t *testing.T, c *failover.Cluster) {
			line := fmt.Sprintf("Step %d of %d", step, steps)
			if out := must(t, c, "node1", "sh", "-c", interruptAt, "sh", "KILL", line, protectCommand); !strings.Contains(out, line) {
				t.Fatalf("the command did not reach %q", line)
			}
		}
	}
	for name, interrupt := range interruptions {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newPair(t)
			site := watchSite(c.Client)
			interrupt(t, c)
			sh(t, c, "node2", protectCommand)
			checkProtected(t, c)
			checkNoRequestLost(t, site)
		})
	}
}

// A qnetd server would mix up the nodes of two clusters with the same name.
func TestProtect_RefusesWitnessOfClusterWithTheSameName(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 5, Watchdog: true})
	for _, pair := range [][2]string{{"node1", "node2"}, {"node4", "node5"}} {
		sh(t, c, pair[0], fmt.Sprintf("pcs host auth %s %s -u hacluster -p hacluster && pcs cluster setup same %[1]s %[2]s --start --wait", pair[0], pair[1]))
	}
	sh(t, c, "node1", protectCommand)
	r := runOn(t, c, "node4", "sh", "-c", protectCommand)
	if r.Code == 0 || !strings.Contains(r.Stderr, "already the witness of another cluster") {
		t.Errorf("want a refusal: %+v", r)
	}
	sh(t, c, "node5", "grep two_node /etc/corosync/corosync.conf")
}
