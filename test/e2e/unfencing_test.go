package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// fabricAgent is a fabric fence agent that must unfence on the target node. Each unfencing appends the node name and
// the fabric parameter to a file on the node that runs it.
const fabricAgent = `#!/bin/sh
if [ "$1" = -o ]; then
cat <<END
<resource-agent name="fence_fabric" shortdesc="a fabric"><longdesc>A fabric</longdesc><parameters>
<parameter name="fabric" unique="0" required="1"><content type="string"/><shortdesc lang="en">which</shortdesc></parameter></parameters>
<actions><action name="on" on_target="1" automatic="1"/><action name="off"/><action name="status"/><action name="monitor"/><action name="metadata"/></actions>
</resource-agent>
END
exit 0
fi
input=$(cat)
value() { echo "$input" | sed -n "s/^$1=//p"; }
case $(value action) in
on) echo "$(value nodename) with $(value fabric)" >>/var/lib/fabric;;
esac
exit 0
`

// Each node unfences itself before it runs any resource, and again when the device's parameters change.
func TestUnfencing_RunsOnTarget(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_fabric", fabricAgent)
	}
	must(t, c, "node1", "pcs", "stonith", "create", "fabric", "fence_fabric", "fabric=a", "pcmk_host_list=node1,node2")
	if out := must(t, c, "node1", "pcs", "stonith", "config", "fabric"); !strings.Contains(out, "provides=unfencing") {
		t.Fatalf("the device lacks provides=unfencing:\n%s", out)
	}
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")
	opened := func(want string) {
		t.Helper()
		eventually(t, func() error {
			if err := c.AwaitSettled(stepTimeout); err != nil {
				return err
			}
			for _, node := range c.Nodes() {
				if got := runOn(t, c, node, "cat", "/var/lib/fabric").Stdout; got != strings.ReplaceAll(want, "NODE", node) {
					return fmt.Errorf("the unfencing log of %s is %q, want %q", node, got, want)
				}
			}
			return nil
		})
	}
	opened("NODE with a\n")
	must(t, c, "node1", "pcs", "stonith", "update", "fabric", "fabric=b")
	opened("NODE with a\nNODE with b\n")
	if out := must(t, c, "node2", "pcs", "stonith", "history"); strings.Count(out, "unfencing of node") == 0 {
		t.Errorf("the history has no unfencing:\n%s", out)
	}
}

// No ledger has this fencing, as if the only node that knew of it were down. Only the device can reveal it.
func TestUnfencing_AsksDeviceAfterRestart(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	agent := strings.Replace(fabricAgent, `on) echo "$(value nodename) with $(value fabric)"`,
		`status) echo asked > /run/status; [ ! -e /run/cut-off ] || exit 2;;
on) rm -f /run/cut-off; echo "nginx=$(pgrep -x nginx | wc -l | sed 's/^[1-9].*/running/')"`, 1)
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_fabric", agent)
	}
	must(t, c, "node1", "pcs", "stonith", "create", "fabric", "fence_fabric", "fabric=a", "pcmk_host_list=node1,node2")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")
	awaitShellOutput(t, c, "node1", "pcs stonith history | grep -c ^unfencing", "2")
	settle := func() {
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
	}
	settle()
	active := activeNode(t, c)
	sh(t, c, active, "rm -f /var/lib/fabric /run/status; kill $(pgrep -xo gpcsd)")
	awaitShellOutput(t, c, active, "cat /run/status", "asked")
	settle()
	if got := sh(t, c, active, "cat /var/lib/fabric 2>/dev/null || true"); got != "" {
		t.Fatalf("%s was unfenced again although it had access: %q", active, got)
	}
	sh(t, c, active, "touch /run/cut-off; kill $(pgrep -xo gpcsd)")
	if got := awaitShellOutput(t, c, active, "cat /var/lib/fabric", "\n"); got != "nginx=0\n" {
		t.Fatalf("unfencing of %s after it was cut off: %q, want nginx=0", active, got)
	}
	settle()
	t.Log(sh(t, c, activeNode(t, c), "pcs status --full; pcs history"))
}
