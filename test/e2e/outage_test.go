package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// While the other member is paused for less than the tolerance, the calls that agents make return and reads are served.
// Nothing can unblock them, because the pause ends only afterwards.
func TestOutage_DoesNotBlockAgentsOrReads(t *testing.T) {
	fastTier(t)
	c := newCluster(t, 2)
	sh(t, c, "node1", "pcs cluster config update totem token=60000 && pcs status wait 30 && attrd_updater -n old -U 1")
	if err := c.Pause("node2"); err != nil {
		t.Fatal(err)
	}
	for _, call := range [][2]string{
		{"crm_master -r db -l reboot -v 5 && crm_master -r db -l reboot -v 10 && crm_master -r db -l reboot -G -q", "10"},
		{"attrd_updater -n lsn -U 7 && attrd_updater -n lsn -Q", `value="7"`},
		{"crm_attribute -l reboot -P '^old' -D && crm_attribute -l reboot -n old -G -q -d gone", "gone"},
		{"pcs property config 2>&1", "Showing this node's copy"},
		{"pcs status", "This node does not hear from 'node2'"},
		{"timeout 2 attrd_updater -n lsn -U 8 --wait=cluster; echo status $?", "status 124"},
	} {
		if out := must(t, c, "node1", "timeout", "20", "sh", "-c", call[0]); !strings.Contains(out, call[1]) {
			t.Errorf("%s printed %q, want %q", call[0], out, call[1])
		}
	}
	if err := c.Resume("node2"); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		out := runOn(t, c, "node2", "sh", "-c", "crm_master -N node1 -r db -l reboot -G -q; pcs history --kind silence --node node2").Stdout
		if !strings.HasPrefix(out, "10\n") || strings.Count(out, "node1 did not hear from node2 for") != 1 {
			return fmt.Errorf("promotion score and history on node2 = %q, want 10 and one record of the pause", out)
		}
		return nil
	})
}

// An agent on a remote node can set its promotion score while the member that holds the connection is alone.
func TestOutage_DoesNotBlockAgentsOnRemoteNodes(t *testing.T) {
	slowTier(t)
	f := newRemoteCluster(t, 1)
	router := f.router(f.remote[0])
	sh(t, f.Cluster, router, "pcs cluster config update totem token=60000 && pcs status wait 30")
	for _, member := range f.members() {
		if member == router {
			continue
		}
		if err := f.Pause(member); err != nil {
			t.Fatal(err)
		}
	}
	const script = "crm_master -r db -l reboot -v 5 && crm_master -r db -l reboot -v 10 && crm_master -r db -l reboot -G -q"
	if got := must(t, f.Cluster, f.remote[0], "timeout", "20", "sh", "-c", script); strings.TrimSpace(got) != "10" {
		t.Errorf("%s printed %q, want 10", script, got)
	}
}
