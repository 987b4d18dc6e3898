package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// Transient node attributes last until cluster services stop on the node. They survive a partition and a daemon crash.
// Private attributes reach all nodes once the partition heals, and never appear in the CIB.
func TestAttributes_SurvivePartitionAndCrash(t *testing.T) {
	fastTier(t)
	c := newCluster(t, 3)
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")
	must(t, c, "node3", "attrd_updater", "--name", "line", "--update", "good")
	must(t, c, "node3", "crm_attribute", "--promotion=db", "--update", "7")
	must(t, c, "node3", "attrd_updater", "--private", "--lifetime", "reboot", "--name", "place", "--update", "1#50331648")
	known := func(node, name, value string) func() error {
		return func() error {
			out := sh(t, c, node, "attrd_updater --query --node node3 --name "+name+" 2>&1 || true")
			if want := fmt.Sprintf(`name="%s" host="node3" value="%s"`, name, value); out != want {
				return fmt.Errorf("%s returned %s, want %s", node, out, want)
			}
			return nil
		}
	}
	online := func(want bool) func() error {
		return func() error {
			if out := must(t, c, "node1", "pcs", "status", "nodes"); strings.Contains(out, " Online: node1 node2 node3") != want {
				return fmt.Errorf("want node3 online = %t:\n%s", want, out)
			}
			return nil
		}
	}
	eventually(t, known("node1", "place", "1#50331648"))

	if _, err := c.Cut("node3"); err != nil {
		t.Fatal(err)
	}
	eventually(t, online(false))
	must(t, c, "node3", "attrd_updater", "--name", "alone", "--update", "yes")
	must(t, c, "node3", "attrd_updater", "--private", "--name", "place", "--update", "2")
	if err := c.Heal("node3"); err != nil {
		t.Fatal(err)
	}
	eventually(t, online(true))
	for name, value := range map[string]string{"line": "good", "alone": "yes", "master-db": "7", "place": "2"} {
		eventually(t, known("node1", name, value))
	}
	old := daemonPID(t, c, "node3")
	sh(t, c, "node3", "kill -9 "+old)
	eventually(t, func() error {
		pid := sh(t, c, "node3", "pgrep -xo gpcsd || true") // read first, because the old daemon may still answer
		if state, err := c.State("node3"); err != nil || !state.Running || pid == old {
			return fmt.Errorf("gpcsd of node3 is not back: %v", err)
		}
		return nil
	})
	for name, value := range map[string]string{"line": "good", "alone": "yes", "master-db": "7", "place": "2"} {
		eventually(t, known("node1", name, value))
	}
	if out := must(t, c, "node1", "cibadmin", "--query"); strings.Contains(out, "place") {
		t.Error("the CIB contains a private attribute")
	}

	must(t, c, "node1", "pcs", "cluster", "stop", "node3")
	must(t, c, "node1", "pcs", "cluster", "start", "node3", "--wait=30")
	for _, name := range []string{"line", "place"} {
		eventually(t, func() error {
			if known("node1", name, map[string]string{"line": "good", "place": "2"}[name])() == nil {
				return fmt.Errorf("attribute %s survived the stop of cluster services", name)
			}
			return nil
		})
	}
}
