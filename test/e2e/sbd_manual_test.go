package e2e

import (
	"strings"
	"testing"

	"gpcs/internal/sandbox"
)

// An administrator fences the DC, which reboots and rejoins within msgwait.
func TestSBD_ManualFencingOfDCSucceedsAfterEarlyRejoin(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, Watchdog: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	loops := sharedDisk(t, c)
	must(t, c, "node1", "pcs", "stonith", "sbd", "device", "setup", "device=/dev/shared",
		"watchdog-timeout=5", "msgwait-timeout=25", "--yes")
	must(t, c, "node1", "pcs", "stonith", "sbd", "enable", "device=/dev/shared")
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	must(t, c, "node1", "pcs", "stonith", "create", "disk", "fence_sbd")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	dc := strings.TrimSpace(sh(t, c, "node1", "crmadmin --dc_lookup --quiet"))
	output := make(chan string, 1)
	go func() {
		r, _ := c.Do(peerOf(dc), "pcs", "stonith", "fence", dc)
		output <- r.Stdout + r.Stderr
	}()
	awaitReset(t, c, dc)
	if err := c.Boot(dc); err != nil {
		t.Fatal(err)
	}
	attachDisk(t, c, dc, loops[dc])
	must(t, c, dc, "pcs", "cluster", "start")
	if got, want := <-output, "Node: "+dc+" fenced"; !strings.Contains(got, want) {
		t.Errorf("pcs stonith fence printed %q, want %q", got, want)
	}
	if out := must(t, c, peerOf(dc), "pcs", "stonith", "history"); strings.Count(out, "reboot of "+dc+" successful") != 1 {
		t.Errorf("history = %q, want one successful reboot of %s", out, dc)
	}
	if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
		t.Error(err)
	}
}
