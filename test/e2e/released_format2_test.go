package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cluster"
	"gpcs/test/failover"
)

var format2Members = []string{"node1", "node2", "node3"}

// Data stored by release cd97f134 still works without any manual step: the history, secrets, quorum device certificates
// and remote node configuration.
func TestStoredByARelease_Format2(t *testing.T) {
	fastTier(t)
	c := startFormat2(t, binDir)
	checkFormat2(t, c)
	must(t, c, "node1", "pcs", "undo", "--yes")
	if config := must(t, c, "node1", "pcs", "resource", "config", "keeper"); strings.Contains(config, "last-change") {
		t.Errorf("pcs undo did not revert the release's last change:\n%s", config)
	}
}

// upgradeFormat2 restarts each member's daemon with the new version while the resources run.
func upgradeFormat2(t *testing.T, old string, upgrade func(c *failover.Cluster, node string)) {
	c := startFormat2(t, old)
	checkFormat2(t, c)
	nginx := func() string { return sh(t, c, "node1", "pgrep -xo nginx") }
	pid, ledger := nginx(), must(t, c, "node1", "pcs", "stonith", "ledger")
	for _, node := range format2Members {
		upgrade(c, node)
		checkFormat2(t, c)
		for _, from := range format2Members { // old and new nodes both replicate changes
			must(t, c, from, "pcs", "property", "set", "cluster-delay=61s")
			must(t, c, from, "pcs", "property", "set", "cluster-delay=")
		}
	}
	if got := nginx(); got != pid {
		t.Errorf("nginx is process %s after the upgrade, want %s", got, pid)
	}
	if got := must(t, c, "node1", "pcs", "stonith", "ledger"); got != ledger {
		t.Errorf("the ledger after the upgrade is\n%s\nwant\n%s", got, ledger)
	}
	if state, err := c.State("node1"); err != nil || state.View.Level != cluster.FeatureLevel {
		t.Errorf("feature level after the upgrade = %d, %v; want %d", state.View.Level, err, cluster.FeatureLevel)
	}
}

func startFormat2(t *testing.T, programs string) *failover.Cluster {
	t.Helper()
	c := storedNodes(t, programs, format2, 5)
	eventually(t, func() error { // all daemons have booted
		_, err := c.Sh("node1", "pcs pcsd status node1 node2 node3 node4 node5")
		return err
	})
	sh(t, c, "node4", "setsid gpcsd qnetd >>/var/log/qnetd.log 2>&1 </dev/null &")
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	return c
}

// checkFormat2 compares the cluster with what the release reported before it stopped.
func checkFormat2(t *testing.T, c *failover.Cluster) {
	t.Helper()
	if err := c.AwaitOnline(stepTimeout, format2Members...); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error { return format2Runs(c) })
	for name, command := range map[string]string{
		"configuration.xml": "pcs cluster cib scope=configuration",
		"quorum-config.txt": "pcs quorum config",
		"blame.txt":         "pcs blame web_server",
	} {
		got := withReleasedDCVersion(must(t, c, "node1", strings.Fields(command)...))
		if want := releasedOutput(t, format2, name); got != want {
			t.Errorf("%q prints\n%s\nwant\n%s", command, got, want)
		}
	}
	ledger := must(t, c, "node1", "pcs", "stonith", "ledger", "--verify")
	if want := releasedOutput(t, format2, "ledger.txt"); !strings.HasPrefix(ledger, want) {
		t.Errorf("the ledger is\n%s\nwant it to begin with\n%s", ledger, want)
	}
	checkpoints := must(t, c, "node1", "pcs", "config", "checkpoint")
	if want := releasedOutput(t, format2, "checkpoints.txt"); strings.Count(checkpoints, "\n") < strings.Count(want, "\n") {
		t.Errorf("the checkpoints are\n%s\nwant at least\n%s", checkpoints, want)
	}
	must(t, c, "node1", "cibsecret", "check", "keeper", "passwd")
	history := eventIDs(t, must(t, c, "node1", "pcs", "history", "--since", "2026-12-25", "--output-format=json"))
	for _, id := range eventIDs(t, releasedOutput(t, format2, "history.json")) {
		if !slices.Contains(history, id) {
			t.Errorf("the history lacks the release's event %s", id)
		}
	}
}

func eventIDs(t *testing.T, text string) (ids []string) {
	t.Helper()
	var history struct{ Events []struct{ ID string } }
	if err := json.Unmarshal([]byte(text), &history); err != nil || len(history.Events) == 0 {
		t.Fatalf("the history has no events: %v\n%s", err, text)
	}
	for _, e := range history.Events {
		ids = append(ids, e.ID)
	}
	return ids
}

// format2Runs returns an error unless all resources run, the quorum device votes, and no change was lost.
func format2Runs(c *failover.Cluster) error {
	status, err := c.Sh("node1", "pcs status && pcs quorum status")
	if err != nil {
		return err
	}
	for _, want := range []string{"RemoteOnline: [ node5 ]", "* Promoted: [ node", "Total votes:      4"} {
		if !strings.Contains(status, want) {
			return fmt.Errorf("the status lacks %q:\n%s", want, status)
		}
	}
	if strings.Count(status, "Started node") != 7 || strings.Contains(status, "Failed") || strings.Contains(status, "lost-changes") {
		return fmt.Errorf("want 7 started resources, no failure and no lost changes:\n%s", status)
	}
	return nil
}
