package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// lateAgent is a fence agent whose reboot returns only when the file in its parameter "release" exists. Its status is
// always "off".
const lateAgent = `#!/bin/sh
if [ "$1" = -o ]; then
cat <<END
<resource-agent name="fence_late" shortdesc="a slow API"><longdesc>A slow API</longdesc><parameters>
<parameter name="release"><content type="string"/><shortdesc lang="en">file</shortdesc></parameter></parameters>
<actions><action name="on"/><action name="off"/><action name="reboot"/><action name="status"/><action name="monitor"/></actions>
</resource-agent>
END
exit 0
fi
input=$(cat)
value() { echo "$input" | sed -n "s/^$1=//p"; }
case $(value action) in
status) exit 2;;
reboot) touch "$(value release).begun"; until [ -e "$(value release)" ]; do sleep 0.1; done;;
esac
`

// addLateDevice enables fencing with lateAgent, and returns the name of its release file on the host.
func addLateDevice(t *testing.T, c *failover.Cluster) string {
	t.Helper()
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_late", lateAgent)
	}
	name := c.Name() + ".release"
	must(t, c, "node1", "pcs", "stonith", "create", "late", "fence_late", "release=/usr/lib/gpcs/"+name, "pcmk_host_list=node1,node2")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")
	return filepath.Join(binDir, name)
}

func awaitShellOutput(t *testing.T, c *failover.Cluster, node, command, want string) (out string) {
	t.Helper()
	eventually(t, func() error {
		if out = runOn(t, c, node, "sh", "-c", command).Stdout; !strings.Contains(out, want) {
			return fmt.Errorf("%s on %s does not print %q:\n%s", command, node, want, out)
		}
		return nil
	})
	return out
}

// The node has not survived its fencing, so fencing-reaction does not apply.
func TestFencing_RebootedNodeWaitsForAgent(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	release := addLateDevice(t, c)
	victim := activeNode(t, c)
	survivor := peerOf(victim)
	must(t, c, survivor, "pcs", "property", "set", "fencing-reaction=stop")
	must(t, c, survivor, "pcs", "constraint", "location", "virtual_ip", "prefers", victim+"=100")
	if _, err := c.Kill(victim); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error { _, err := os.Stat(release + ".begun"); return err })
	if err := c.Boot(victim); err != nil {
		t.Fatal(err)
	}
	awaitShellOutput(t, c, survivor, "pcs status", "Node '"+victim+"' is back, but its fence agent has not returned")
	if owner, _ := c.Owner(); owner != "" {
		t.Errorf("the virtual IP is on %s before the agent has returned", owner)
	}
	if err := os.WriteFile(release, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	awaitShellOutput(t, c, survivor, "pcs status", "Online: [ node1 node2 ]")
	awaitShellOutput(t, c, survivor, "pcs status wait 20 && pcs status resources web_server", "Started "+victim)
	if out := must(t, c, survivor, "pcs", "stonith", "history"); !strings.HasSuffix(out, "\n1 event found\n") {
		t.Errorf("want one fencing:\n%s", out)
	}
}

func TestFencing_WarnsOfDeviceThatReportsRunningNodeAsOff(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	addLateDevice(t, c)
	for _, node := range c.Nodes() {
		awaitShellOutput(t, c, node, "pcs status", "Fence device 'late' reports that node 'node2' is off")
	}
	awaitShellOutput(t, c, "node1", "pcs doctor | grep ^ERROR", "fence-wrong-machine")
}

// The unfencing agent notes whether the web server is running at that moment.
func TestUnfencing_RestartedDaemonStopsOldResourcesFirst(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	agent := strings.Replace(fabricAgent, `$(value nodename) with $(value fabric)`, `$(pgrep -c -x nginx)`, 1)
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_fabric", agent)
	}
	must(t, c, "node1", "pcs", "stonith", "create", "fabric", "fence_fabric", "fabric=a", "pcmk_host_list=node1,node2")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	victim := activeNode(t, c)
	sh(t, c, victim, "rm /var/lib/fabric; pcs cluster kill")
	awaitShellOutput(t, c, peerOf(victim), "pcs status resources web_server", "Started "+peerOf(victim))
	must(t, c, victim, "pcs", "cluster", "start")
	if got := awaitShellOutput(t, c, victim, "cat /var/lib/fabric", "\n"); got != "0\n" {
		t.Errorf("nginx processes on %s at its unfencing = %q, want none", victim, got)
	}
}
