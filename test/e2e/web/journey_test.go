package web

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// journey is a browser session on two dedicated nodes. The test uses the shell only to inspect the nodes and edit files.
type journey struct {
	session
	t *testing.T
	c *failover.Cluster
}

// Using only the web UI, an administrator can set up a highly available service on unconfigured nodes and operate it.
func TestJourney_WebUIIsEnough(t *testing.T) {
	tier.Slow(t)
	j := startJourney(t)
	j.createCluster()
	j.setUpFencing()
	j.createSite()
	j.enterAndLeaveMaintenance()
	j.repairSite()
	j.undoBatch()
	j.createPromotable()
	j.switchOver()
	j.startStoppedCluster()
	if problems := j.Problems(); len(problems) > 0 {
		t.Errorf("browser errors: %q", problems)
	}
}

func startJourney(t *testing.T) journey {
	skipUnlessSupported(t)
	programs := fixture.programs
	if programs == "" {
		var err error
		if programs, err = BuildBinaries(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.RemoveAll(programs) })
	}
	c, err := failover.Up(sandbox.Options{BinDir: programs, Name: fmt.Sprintf("web-%d-new", os.Getpid()), Nodes: 2, BMC: true, Journal: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Down(); err != nil {
			t.Error(err)
		}
	})
	browser, err := Launch(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(browser.Close)
	tab, err := browser.NewProfile()
	j := journey{wrapTab(t, tab, err), t, c}
	j.must(j.Emulate(Displays[0]))
	j.must(j.Login("node1", User, Password))
	return j
}

func (j journey) expect(line, pattern string) {
	j.Helper()
	awaitNodeOutput(j.t, j.c, "node1", line, pattern)
}

func (j journey) settle() { j.Helper(); j.must(j.c.AwaitSettled(2 * stepTimeout)) }

func (j journey) createCluster() {
	j.find("link", "^Create a cluster$")
	j.checkAudit("node without a cluster")
	j.followLink("^Create a cluster$")
	j.typeText("^Cluster name", "my_cluster")
	j.typeText("^Node 2", "node2")
	j.press("button", "^Add a node$")
	j.typeText("^Node 3", "node2")
	j.press("button", "^Next$")
	j.awaitText("node2 is listed more than once")
	j.checkAudit("setup: nodes")
	j.runSteps("^Remove node 3$|^Next$|^Back$|^Next$") // going back keeps the entries
	j.find("button", "^Authenticate$")
	j.checkAudit("setup: authentication")
	j.typeText("^Password of hacluster", Password)
	j.press("button", "^Authenticate$")
	j.awaitText(`No problems found|\d+ findings?`)
	j.checkAudit("setup: checks")
	j.press("button", "^Next$")
	j.find("button", "^Create the cluster$")
	j.awaitText("pcs cluster setup my_cluster node1 node2 --enable --start --wait")
	j.checkAudit("setup: review")
	j.press("button", "^Create the cluster$")
	j.expect("pcs status", `Online: \[ node1 node2 \]`)
	j.find("button", "^Set up fencing$")
	j.checkAudit("setup: done")
	j.press("button", "^Set up fencing$")
}

func (j journey) setUpFencing() {
	for i, node := range j.c.Nodes() {
		j.typeText("^Device address for "+node, sandbox.BMCAddress(i+1))
	}
	j.typeText(`^username\b`, sandbox.BMCUser)
	j.typeText(`^password$`, sandbox.BMCPassword)
	j.typeChoice(`^lanplus`, "true")
	j.press("button", "^See the plan$")
	j.apply()
	j.expect("pcs stonith status", `(?s)fence-node1.*Started.*fence-node2.*Started`)
	j.expect("pcs stonith config", `(?s)fence-node1.*pcmk_delay_base=5s.*Resource: fence-node2`)
}

func (j journey) createSite() {
	j.followLink("^Create$")
	j.followLink("^Virtual IP with a service")
	j.typeText(`^ip\b`, failover.VIP)
	j.typeText(`^cidr_netmask`, "24")
	j.typeChoice("^Service agent", "ocf:heartbeat:nginx")
	j.typeText("^Service resource name", "web_server")
	j.typeText("^configfile", "/etc/nginx/nginx.conf")
	j.typeText("^Group name", "site")
	j.press("button", "^See the plan$")
	j.apply()
	_, err := j.c.AwaitSite(2 * stepTimeout)
	j.must(err)
	j.settle() // every monitor has run once
	if status, err := j.c.Sh("node1", "pcs status"); err != nil || strings.Contains(status, "Failed") {
		j.Fatalf("pcs status = %v, want no failure:\n%s", err, status)
	}
}

func (j journey) enterAndLeaveMaintenance() {
	j.followLink("^Overview$")
	j.press("button", "^Enter maintenance mode$")
	j.apply()
	j.expect("pcs property config", "maintenance-mode=true")
	j.press("button", "^Leave maintenance mode$")
	j.apply()
	j.expect("pcs property config | grep -c maintenance-mode=true || true", "^0")
	j.settle()
}

func (j journey) onAllNodes(line string) {
	for _, node := range j.c.Nodes() {
		_, err := j.c.Sh(node, line)
		j.must(err)
	}
}

func (j journey) repairSite() {
	j.navigate("#/resource/web_server")
	j.press("button", "^Disable$")
	j.apply()
	j.settle()
	j.onAllNodes("cp /etc/nginx/nginx.conf /root; echo 'lisen 80;' >> /etc/nginx/nginx.conf")
	j.press("button", "^Enable$")
	j.apply()
	output := `unknown directive "lisen"` // the agent logs this message of "nginx -t" only to the journal
	if _, err := exec.LookPath("journalctl"); err != nil {
		output = "No output was recorded"
	}
	j.awaitText(`Failed operations\s+start of web_server on node\d: missing software or invalid configuration(?s).*` + output)
	j.settle()
	j.onAllNodes("cp /root/nginx.conf /etc/nginx")
	j.press("button", "^Clean up$")
	j.apply()
	_, err := j.c.AwaitSite(2 * stepTimeout)
	j.must(err)
	j.settle()
}

func (j journey) createPromotable() {
	j.followLink("^Create$")
	j.press("radio", "^Another resource$")
	j.typeChoice("^Agent", "ocf:heartbeat:Stateful\t")
	j.awaitText("(?i)stateful resource agent")
	j.typeText(`^Name \(required`, "db")
	j.press("radio", "promotable clone")
	j.press("button", "^See the plan$")
	j.apply()
	j.expect("pcs resource status", `Promoted: \[ node\d \]\s+\* Unpromoted`)
	j.settle()
}

func (j journey) switchOver() {
	j.navigate("#/resource/db-clone")
	const prefix = "Switch over to "
	target := strings.TrimPrefix(j.find("button", "^"+prefix).Name, prefix)
	j.press("button", "^"+prefix)
	j.apply()
	j.expect("pcs resource status", `Promoted: \[ `+target+` \]`)
}

func (j journey) startStoppedCluster() {
	j.settle()
	j.navigate("#/")
	for _, c := range [][2]string{{"--all", "Start on all nodes"}, {"node1", "Start on node1"}} {
		_, err := j.c.Sh("node1", "pcs cluster stop "+c[0])
		j.must(err)
		j.awaitText("The cluster is stopped on node1")
		j.checkAudit("stopped node")
		j.press("button", "^"+c[1]+"$")
		j.apply()
		j.expect("pcs status", `Online: \[ node1 node2 \]`)
		j.settle()
	}
}

func (j journey) undoBatch() {
	before, err := j.c.Sh("node1", queryConfiguration)
	j.must(err)
	j.planDummyWithAddress()
	j.addWizardToBatch()
	j.press("DisclosureTriangle", "^Batch of 2 edits")
	j.press("button", "^Review and apply$")
	j.apply()
	j.expect("pcs resource status", `worker.*Started`)
	j.followLink("^Changes$")
	j.awaitText("worker")
	j.press("button", "^Undo") // the newest change is first
	j.apply()
	j.expect(queryConfiguration, "^"+regexp.QuoteMeta(before)+"$")
}
