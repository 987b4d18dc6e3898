package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
)

// If a node cannot reach the BMC that it needs to fence its peer, the fencing matrix shows the problem, and pcs status
// warns before any node is lost.
func TestFencing_MatrixShowsUnreachableBMC(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, BMC: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	if err := c.FenceByBMC("node2", "2s"); err != nil {
		t.Fatal(err)
	}
	for _, node := range c.Nodes() {
		must(t, c, "node1", "pcs", "stonith", "update", "fence-"+node, "op", "monitor", "interval=4s")
	}
	board := func(i int) string { return sandbox.BMCAddress(i) + "/32" }
	awaitOutput := func(command string, texts ...string) {
		t.Helper()
		eventually(t, func() error {
			out := must(t, c, "node2", strings.Fields(command)...)
			if strings.Contains(out, sandbox.BMCPassword) {
				t.Fatalf("the BMC's password is shown:\n%s", out)
			}
			for _, text := range texts {
				if !strings.Contains(out, text) {
					return fmt.Errorf("%s does not print %q:\n%s", command, text, out)
				}
			}
			return nil
		})
	}
	const full = "pcs stonith status --full"
	awaitOutput(full, "Device: fence-node1 (fences: node1)\n    node1: not used here\n    node2: works, last success ")

	sh(t, c, "node2", "ip route add unreachable "+board(1))
	awaitOutput(full, "node2: FAILED at ")
	awaitOutput("pcs status", "Fence device 'fence-node1' does not work on any node")

	must(t, c, "node1", "pcs", "constraint", "delete", "location-fence-node1-node1--INFINITY")
	awaitOutput(full, "    node1: works, last success ")
	awaitOutput("pcs status", "Fence device 'fence-node1' works only on node 'node1'")

	sh(t, c, "node2", "ip route del unreachable "+board(1))
	awaitOutput(full, "Device: fence-node1 (fences: node1)\n    node1: works, last success ")
	eventually(t, func() error {
		if out := must(t, c, "node2", "pcs", "status"); strings.Contains(out, "Fence device 'fence-node1'") {
			return fmt.Errorf("the warning is still shown:\n%s", out)
		}
		return nil
	})
}
