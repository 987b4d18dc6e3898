package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// migratingAgent imitates a virtual machine, which is active on a node if the shared directory has the file
// active/NODE. Like a hypervisor with a separate migration network, migrate_to makes it active on the target even if
// the cluster network is down. The agent logs each start, stop and migration.
const migratingAgent = `#!/bin/sh
cd ` + sandbox.SharedMount + ` || exit 1
node=$(uname -n)
case $1 in start|stop|migrate_*) echo "$1 $node" >>actions;; esac
case $1 in
meta-data) cat <<XML
<resource-agent name="migrating" version="1.0"><version>1.0</version><longdesc lang="en">Migrates live.</longdesc>
<shortdesc lang="en">Migrating</shortdesc><parameters/><actions><action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/><action name="monitor" timeout="20s" interval="60s"/>
<action name="migrate_to" timeout="60s"/><action name="migrate_from" timeout="60s"/>
<action name="meta-data" timeout="5s"/></actions></resource-agent>
XML
;;
start) mkdir -p active && touch active/$node;;
stop) rm -f active/$node;;
monitor) [ -e active/$node ] || exit 7;;
migrate_to) mv active/$node active/$OCF_RESKEY_CRM_meta_migrate_target;;
migrate_from) [ -e active/$node ];;
*) exit 3;;
esac
`

// A resource migrates to the DC. The DC is then partitioned, and is told to move the resource before it notices the
// partition. The other nodes cannot learn of that migration, so it must not begin. Otherwise they would fence the DC
// and start a second instance.
func TestLiveMigration_PartitionedDCLeavesOneInstance(t *testing.T) {
	slowTier(t)
	shared := t.TempDir()
	c := newNodesWith(t, sandbox.Options{Nodes: 3, BMC: true, SharedDir: shared})
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/lib/ocf/resource.d/heartbeat/migrating", migratingAgent)
	}
	form(t, c, failover.Layout{})
	if err := c.FenceByBMC("", "", "pcmk_reboot_action=off"); err != nil {
		t.Fatal(err)
	}
	dc := sh(t, c, "node1", `crm_mon -1 | sed -n 's/.*Current DC: \([^ ]*\) .*/\1/p'`)
	others := slices.DeleteFunc(c.Nodes(), func(node string) bool { return node == dc })
	preferred, target := others[0], others[1]
	readShared := func(command string) string { return sh(t, c, preferred, "cd "+sandbox.SharedMount+" && "+command) }

	sh(t, c, dc, "pcs resource create vm ocf:heartbeat:migrating meta allow-migrate=true --disabled && "+
		"pcs constraint location vm prefers "+preferred+"=50 && pcs resource enable vm --wait=30")
	sh(t, c, dc, "pcs constraint location vm prefers "+dc+"=100 && pcs status wait 30")
	want := fmt.Sprintf("start %[1]s\nmigrate_to %[1]s\nmigrate_from %[2]s\nstop %[1]s", preferred, dc)
	if got := readShared("cat actions"); got != want {
		t.Fatalf("actions of an ordinary migration:\n%s\nwant:\n%s", got, want)
	}
	if out := sh(t, c, preferred, "pcs status resources"); !strings.Contains(out, "Started "+dc) {
		t.Fatalf("status after the migration = %q, want vm started on %s", out, dc)
	}

	// With a long token timeout, the DC receives the command well before it can notice the partition.
	sh(t, c, dc, "pcs cluster config update totem token=5000 && pcs status wait 30")
	if _, err := c.Cut(dc); err != nil {
		t.Fatal(err)
	}
	// The command may fail, because the DC can lose quorum or be fenced before it responds.
	r, err := c.Do(dc, "crm_resource", "--move", "--resource", "vm", "--node", target)
	t.Logf("move on the partitioned DC = %+v, %v", r, err)
	ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
	defer cancel()
	if _, _, err := c.AwaitLost(ctx, dc); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		out := sh(t, c, preferred, "pcs status resources")
		if !strings.Contains(out, "Started "+preferred) && !strings.Contains(out, "Started "+target) {
			return fmt.Errorf("status after the partition = %q, want vm started on %s or %s", out, preferred, target)
		}
		return nil
	})
	if err := c.AwaitIdle(preferred, stepTimeout); err != nil {
		t.Fatal(err)
	}
	// The former DC has been powered off, which does not remove its file.
	active := slices.DeleteFunc(strings.Fields(readShared("ls active")), func(node string) bool { return node == dc })
	if len(active) != 1 {
		t.Errorf("after the partition, vm is active on %v, want one node; actions:\n%s", active, readShared("cat actions"))
	}
}
