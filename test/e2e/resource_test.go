package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/failover"
)

// expectOutput runs a command on node1 and checks that it succeeds and prints the text.
func expectOutput(t *testing.T, c *failover.Cluster, line, want string) {
	t.Helper()
	r := runOn(t, c, "node1", strings.Fields(line)...)
	if output := r.Stdout + r.Stderr; r.Code != 0 || !strings.Contains(output, want) {
		t.Errorf("%s: status %d, output\n%s\nwant\n%s", line, r.Code, output, want)
	}
}

// Resources are moved, banned, disabled, enabled, restarted and deleted in a running cluster. Dependent resources
// follow.
func TestResource_MoveBanRestartDelete(t *testing.T) {
	fastTier(t)
	c := newTutorialCluster(t, 2)
	before := activeNode(t, c)
	other := map[string]string{"node1": "node2", "node2": "node1"}[before]

	expectOutput(t, c, "pcs resource move virtual_ip", fmt.Sprintf(`Location constraint to move resource 'virtual_ip' has been created
Waiting for the cluster to apply configuration changes...
Location constraint created to move resource 'virtual_ip' has been removed
Waiting for the cluster to apply configuration changes...
resource 'virtual_ip' is running on node '%s'
`, other))
	if now := activeNode(t, c); now != other {
		t.Errorf("the site is on %s after the move", now)
	}
	if text := must(t, c, "node1", "pcs", "constraint", "location"); strings.Contains(text, "virtual_ip") {
		t.Errorf("the move left a constraint behind:\n%s", text)
	}
	r := runOn(t, c, "node1", "pcs", "resource", "move", "virtual_ip", other)
	if r.Code != 1 || !strings.HasPrefix(r.Stderr, "Error: cannot move resource 'virtual_ip'\n") {
		t.Errorf("move to the current node: status %d, %s", r.Code, r.Stderr)
	}

	expectOutput(t, c, "pcs resource ban virtual_ip --wait=30", fmt.Sprintf("resource 'virtual_ip' is running on node '%s'", before))
	expectOutput(t, c, "pcs resource clear virtual_ip", "Removing constraint: cli-ban-virtual_ip-on-"+other)

	expectOutput(t, c, "pcs resource disable web_server --wait=30", "resource 'web_server' is not running on any node")
	if got := sh(t, c, sandbox.Client, "curl -s --max-time 2 http://"+failover.VIP+"/ || echo silence"); !strings.Contains(got, "silence") {
		t.Errorf("the disabled site responds with %q", got)
	}
	expectOutput(t, c, "pcs resource enable web_server --wait=30", fmt.Sprintf("resource 'web_server' is running on node '%s'", before))
	expectOutput(t, c, "pcs resource restart web_server", "web_server successfully restarted")
	activeNode(t, c)

	must(t, c, "node1", "pcs", "resource", "create", "all", "ocf:pacemaker:Dummy", "clone", "--wait=30")
	expectOutput(t, c, "pcs resource restart all node2", "using all-clone... (if a resource is a clone")
	if events := must(t, c, "node1", "pcs", "history", "--resource", "all"); !strings.HasSuffix(strings.TrimSpace(events), "all restarted on node2") {
		t.Errorf("want the clone restarted on node2 only:\n%s", events)
	}
	if text := must(t, c, "node1", "pcs", "constraint", "location"); strings.Contains(text, "all-clone") {
		t.Errorf("the restart left a constraint behind:\n%s", text)
	}
	if r := runOn(t, c, "node1", "pcs", "resource", "restart", "web_server", "node2"); r.Code != 1 ||
		!strings.Contains(r.Stderr, "can only restart on a specific node for a clone or bundle resource") {
		t.Errorf("restart of a primitive on one node: status %d, %s", r.Code, r.Stderr)
	}

	expectOutput(t, c, "pcs resource delete web_server", "Stopping resource 'web_server' before deletion\n")
	if text := must(t, c, "node1", "pcs", "status", "resources"); strings.Contains(text, "web_server") || strings.Contains(text, "ORPHANED") {
		t.Errorf("left behind:\n%s", text)
	}
	if text := must(t, c, "node1", "pcs", "constraint"); strings.Contains(text, "web_server") {
		t.Errorf("constraints left behind:\n%s", text)
	}
}

// 'relocate show' lists the move that only stickiness prevents, and 'relocate run' performs it.
func TestResource_RelocateShowsAndRunsMove(t *testing.T) {
	fastTier(t)
	c := newTutorialCluster(t, 2)
	before := activeNode(t, c)
	other := map[string]string{"node1": "node2", "node2": "node1"}[before]
	sh(t, c, "node1", "pcs resource meta virtual_ip resource-stickiness=1000 && pcs constraint location virtual_ip prefers "+other+"=500")

	expectOutput(t, c, "pcs resource relocate show", fmt.Sprintf("( %s -> %s )", before, other))
	must(t, c, "node1", "pcs", "resource", "relocate", "run")
	if now := activeNode(t, c); now != other {
		t.Errorf("the site is on %s after 'relocate run', want %s", now, other)
	}
}
