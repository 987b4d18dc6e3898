package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// expectOutput runs a command on node1 and checks that it succeeds and prints the text.
func expectOutput(t *testing.T, c *failover.Cluster, line, want string) {
	t.Helper()
	r := runOn(t, c, "node1", strings.Fields(line)...)
	if output := r.Stdout + r.Stderr; r.Code != 0 || !strings.Contains(output, want) {
		t.Errorf("%s: status %d, output\n%s\nwant\n%s", line, r.Code, output, want)
	}
}

// awaitOutput waits until the output of a command line contains want.
func awaitOutput(t *testing.T, c *failover.Cluster, node, line, want string) {
	t.Helper()
	eventually(t, func() error {
		if r := runOn(t, c, node, "sh", "-c", line); !strings.Contains(r.Stdout, want) {
			return fmt.Errorf("%s on %s printed %q and %q, want %q", line, node, r.Stdout, r.Stderr, want)
		}
		return nil
	})
}

// eventuallyPrints runs a shell command line until its output contains want.
func eventuallyPrints(t *testing.T, c *failover.Cluster, node, line, want string) {
	t.Helper()
	eventually(t, func() error {
		if out := sh(t, c, node, line+" 2>&1 || true"); !strings.Contains(out, want) {
			return fmt.Errorf("%s printed:\n%s\nwant %q", line, out, want)
		}
		return nil
	})
}
