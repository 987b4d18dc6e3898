package e2e

import (
	"strings"
	"testing"
)

// scsiAgent stands in for fence_scsi. Each unfencing appends the node's key to a file, with the state of the resource db.
const scsiAgent = `#!/bin/sh
if [ "$1" = -o ]; then
cat <<END
<resource-agent name="fence_scsi" shortdesc="disks"><longdesc>Disks</longdesc><parameters>
<parameter name="key_value"><content type="string"/><shortdesc lang="en">id or hash</shortdesc></parameter></parameters>
<actions><action name="on" on_target="1" automatic="1"/><action name="off"/><action name="status"/><action name="monitor"/><action name="metadata"/></actions>
</resource-agent>
END
exit 0
fi
input=$(cat)
value() { echo "$input" | sed -n "s/^$1=//p"; }
[ "$(value action)" = on ] || exit 0
key=$(value nodename)
[ "$(value key_value)" = hash ] || key=$(corosync-cmapctl nodelist | sed -n "s/^nodelist.node.\([0-9]*\).name (str) = $key$/\1/p")
[ -e /run/db.state ] && db=running || db=stopped
echo "key=$key db=$db" >>/var/lib/keys
`

// The removal of node2 changes the key of node3. The command and pcs doctor both name the fix, which registers new keys.
func TestNodeRemove_ReportsOutdatedReservationKeys(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 3)
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_scsi", scsiAgent)
	}
	sh(t, c, "node1", `set -e
pcs stonith create scsi fence_scsi pcmk_host_list=node1,node2,node3
pcs property set stonith-enabled=true
pcs resource create db ocf:pacemaker:Dummy state=/run/db.state --disabled
pcs constraint location db prefers node3
pcs resource enable db --wait`)
	awaitShellOutput(t, c, "node1", "pcs stonith history | grep -c ^unfencing", "3")
	const code, fix = "fence-key-outdated", "pcs stonith update scsi key_value=hash"
	checkNoFinding := func(when string) {
		t.Helper()
		if out := sh(t, c, "node1", "pcs doctor || true"); strings.Contains(out, code) {
			t.Fatalf("pcs doctor %s, want no %s:\n%s", when, code, out)
		}
	}
	checkNoFinding("before the removal")

	for _, line := range []string{"pcs plan -- cluster node remove node2", "pcs cluster node remove node2"} {
		if out := sh(t, c, "node1", line+" 2>&1"); !strings.Contains(out, "position of 'node3'") || strings.Count(out, fix) != 1 {
			t.Fatalf("%s, want one warning about node3:\n%s", line, out)
		}
	}
	awaitShellOutput(t, c, "node1", "pcs doctor | grep ^ERROR", code)
	sh(t, c, "node1", "stonith_admin --unfence node3")
	if out := sh(t, c, "node1", "pcs stonith fence node3 2>&1 || true"); !strings.Contains(out, "may have registered another key") {
		t.Fatalf("fencing of node3 after its unfencing at the new position, want a refusal:\n%s", out)
	}

	sh(t, c, "node1", fix)
	awaitShellOutput(t, c, "node1", "cat /var/lib/keys", "key=node1")
	const want = "key=2 db=stopped\nkey=1 db=running\nkey=node3 db=stopped\n"
	if got := awaitShellOutput(t, c, "node3", "cat /var/lib/keys", "key=node3"); got != want {
		t.Errorf("unfencings of node3 = %q, want %q", got, want)
	}
	eventuallyPrints(t, c, "node3", "ls /run", "db.state")
	awaitShellOutput(t, c, "node1", "pcs stonith history | grep -c '^unfencing of node3'", "3")
	checkNoFinding("after the fix")
}
