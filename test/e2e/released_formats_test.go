package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/test/internal/failover"
)

// storedMembers are the members of the cluster from format 2 on. node4 is its qnetd server and node5 a remote node.
var storedMembers = []string{"node1", "node2", "node3"}

// Data stored by release cd97f134 still works without any manual step: the history, secrets, quorum device certificates
// and remote node configuration.
func TestStoredByARelease_Format2(t *testing.T) {
	fullTier(t)
	c := startStored(t, binDir, format2)
	checkStored(t, c, format2)
	checkUndo(t, c)
}

// Release 0.2.0 also stored named tokens, permissions, overrides and exported configurations.
func TestStoredByARelease_Format3(t *testing.T) {
	fullTier(t)
	checkStoredWithBackups(t, format3, "c22")
}

// Release 0.3.0 also stored a check with its follower, a health port, both brakes, an accepted finding and a drill.
func TestStoredByARelease_Format4(t *testing.T) {
	fullTier(t)
	checkStoredWithBackups(t, format4, "c36")
}

// Release 0.4.0 also stored an open incident and a built-in alert.
func TestStoredByARelease_Format5(t *testing.T) {
	fullTier(t)
	checkStoredWithBackups(t, format5, "c39")
}

// Release 0.5.0 also stored added and excluded paths, a kept version of a resource's files, a client test and a heartbeat.
func TestStoredByARelease_Format6(t *testing.T) {
	slowTier(t)
	checkStoredWithBackups(t, format6, "c44")
}

// checkStoredWithBackups starts the cluster of format 3 or later, undoes the given change, and uses both backups.
func checkStoredWithBackups(t *testing.T, format, lastChange string) {
	c := startStored(t, binDir, format)
	checkStored(t, c, format)
	// The exported file takes its passwords from the environment.
	diff := runOn(t, c, "node1", "env", "SECRET_FENCE_NODE1_PASSWORD=secret", "SECRET_FENCE_NODE2_PASSWORD=secret",
		"SECRET_FENCE_NODE3_PASSWORD=secret", "SECRET_CHAT_RECIPIENT_VALUE=http://127.0.0.1:9/hook",
		"SECRET_ALIVE_RECIPIENT_VALUE=http://127.0.0.1:9/ping", "pcs", "config", "diff", "/root/backup.yaml")
	if diff != (failover.Result{}) {
		t.Errorf("pcs config diff of the exported file = %+v, want no difference", diff)
	}
	checkUndo(t, c, lastChange)
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	must(t, c, "node1", "pcs", "config", "restore", "/root/backup.tar.bz2")
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	eventually(t, func() error { return storedResourcesRun(c, format) })
}

// checkUndo checks that "pcs undo" with the given arguments reverts the release's last change.
func checkUndo(t *testing.T, c *failover.Cluster, args ...string) {
	t.Helper()
	must(t, c, "node1", append([]string{"pcs", "undo", "--yes"}, args...)...)
	if config := must(t, c, "node1", "pcs", "resource", "config", "keeper"); strings.Contains(config, "last-change") {
		t.Errorf("pcs undo did not revert the release's last change:\n%s", config)
	}
}

// startStored starts the cluster of format 2 or later with the programs in the given directory.
func startStored(t *testing.T, programs, format string) *failover.Cluster {
	t.Helper()
	c := storedNodes(t, programs, format, 5)
	eventually(t, func() error { // all daemons have booted
		_, err := c.Sh("node1", "pcs pcsd status node1 node2 node3 node4 node5")
		return err
	})
	qnetdOn("node4").start(t, c, gpcsQnetd)
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	return c
}

// checkStored compares the cluster of format 2 or later with what the release reported before it stopped.
func checkStored(t *testing.T, c *failover.Cluster, format string) {
	t.Helper()
	if err := c.AwaitOnline(stepTimeout, storedMembers...); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error { return storedResourcesRun(c, format) })
	for name, command := range map[string]string{
		"configuration.xml": "pcs cluster cib scope=configuration",
		"quorum-config.txt": "pcs quorum config",
		"blame.txt":         "pcs blame web_server",
	} {
		got := maskDCVersion(must(t, c, "node1", strings.Fields(command)...))
		if want := maskDCVersion(releasedOutput(t, format, name)); got != want {
			t.Errorf("%q prints\n%s\nwant\n%s", command, got, want)
		}
	}
	ledger := must(t, c, "node1", "pcs", "stonith", "ledger", "--verify")
	if want := releasedOutput(t, format, "ledger.txt"); !strings.HasPrefix(ledger, want) {
		t.Errorf("the ledger is\n%s\nwant it to begin with\n%s", ledger, want)
	}
	checkpoints := must(t, c, "node1", "pcs", "config", "checkpoint")
	if want := releasedOutput(t, format, "checkpoints.txt"); strings.Count(checkpoints, "\n") < strings.Count(want, "\n") {
		t.Errorf("the checkpoints are\n%s\nwant at least\n%s", checkpoints, want)
	}
	must(t, c, "node1", "cibsecret", "check", "keeper", "passwd")
	history := eventIDs(t, must(t, c, "node1", "pcs", "history", "--since", "2026-12-25", "--output-format=json"))
	for _, id := range eventIDs(t, releasedOutput(t, format, "history.json")) {
		if !slices.Contains(history, id) {
			t.Errorf("the history lacks the release's event %s", id)
		}
	}
	switch format {
	case format3:
		checkFormat3Additions(t, c, format, time.Date(2027, 12, 29, 3, 37, 53, 0, time.UTC))
	case format4:
		checkFormat3Additions(t, c, format, time.Date(2027, 12, 31, 4, 49, 11, 0, time.UTC))
		checkFormat4Additions(t, c, format)
	case format5:
		checkFormat3Additions(t, c, format, time.Date(2028, 1, 2, 10, 26, 22, 0, time.UTC))
		checkFormat4Additions(t, c, format)
		checkFormat5Additions(t, c, format)
	case format6:
		checkFormat3Additions(t, c, format, time.Date(2028, 1, 5, 19, 58, 20, 0, time.UTC))
		checkFormat4Additions(t, c, format)
		checkFormat5Additions(t, c, format)
		checkFormat6Additions(t, c, format)
	}
}

// checkFormat6Additions checks the paths and kept versions of the web server's files, and that the heartbeat is sent. The
// client test is in the configuration.
func checkFormat6Additions(t *testing.T, c *failover.Cluster, format string) {
	t.Helper()
	got := must(t, c, "node1", "pcs", "resource", "files", "show", "web_server")
	for line := range strings.Lines(releasedOutput(t, format, "files.txt")) {
		isStored := strings.Contains(line, "/var/www/shop") || strings.Contains(line, "/kept/") // /etc/nginx is the host's
		if isStored && !strings.Contains(got, line) {
			t.Errorf("the files of web_server lack the release's line %q:\n%s", line, got)
		}
	}
	awaitOutput(t, c, "node1", "pcs status", "Alert 'alive' cannot reach its recipient 'alive-recipient'")
}

// checkFormat5Additions checks what the release knew about the incident, which may have ended since. The alert is in
// the configuration.
func checkFormat5Additions(t *testing.T, c *failover.Cluster, format string) {
	t.Helper()
	got := must(t, c, "node1", "env", "TZ=UTC", "pcs", "incident")
	facts, _, _ := strings.Cut(releasedOutput(t, format, "incidents.txt"), "  Next:")
	current := []string{"Ended:"}
	if format == format6 { // its open incident follows the services, which were stopped after the release had printed it
		current = append(current, "Service:", "Outage:")
	}
	for line := range strings.Lines(facts) {
		isCurrent := slices.ContainsFunc(current, func(label string) bool { return strings.Contains(line, label) })
		if !isCurrent && !strings.Contains(got, line) {
			t.Errorf("the incident lacks the release's line %q:\n%s", line, got)
		}
	}
}

// checkFormat4Additions checks the drill's result and the health port. The other additions are in the configuration.
func checkFormat4Additions(t *testing.T, c *failover.Cluster, format string) {
	t.Helper()
	got := must(t, c, "node1", "env", "TZ=UTC", "pcs", "cluster", "drill", "--status")
	if want := releasedOutput(t, format, "drill.txt"); got != want {
		t.Errorf("the drill's result is\n%s\nwant\n%s", got, want)
	}
	eventually(t, func() error {
		_, err := c.Sh("node1", "curl -fsS http://"+activeNode(t, c)+":8080/web_server")
		return err
	})
}

// checkFormat3Additions checks the permissions, the named token and the override. The override ends at expiry, and the
// token on the same day.
func checkFormat3Additions(t *testing.T, c *failover.Cluster, format string, expiry time.Time) {
	t.Helper()
	for _, node := range storedMembers {
		got := must(t, c, node, "pcs", "pcsd", "permissions", "list")
		if want := releasedOutput(t, format, "permissions.txt"); got != want {
			t.Errorf("the permissions on %s are\n%s\nwant\n%s", node, got, want)
		}
	}
	if time.Now().After(expiry.Truncate(24 * time.Hour)) {
		t.Log("NOT RUN: the checks of the stored token and override, which have expired")
		return
	}
	header := "Authorization: Bearer " + strings.TrimSpace(releasedOutput(t, format, "token.txt"))
	for path, want := range map[string]string{"/metrics": "200", api.PathState: "403"} { // the token's scope is metrics
		got := must(t, c, "node1", "curl", "-sk", "-o", "/dev/null", "-w", "%{http_code}", "-H", header, "https://node1:2224"+path)
		if got != want {
			t.Errorf("GET %s with the stored token = status %s, want %s", path, got, want)
		}
	}
	override := "at " + expiry.Format(time.DateTime) + " (set by root: an override that has not expired)"
	if status := must(t, c, "node1", "env", "TZ=UTC", "pcs", "status"); !strings.Contains(status, override) {
		t.Errorf("the status lacks %q:\n%s", override, status)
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

// storedResourcesRun returns an error unless all resources run, the quorum device votes, and no change was lost.
func storedResourcesRun(c *failover.Cluster, format string) error {
	status, err := c.Sh("node1", "pcs status && pcs quorum status")
	if err != nil {
		return err
	}
	for _, want := range []string{"RemoteOnline: [ node5 ]", "* Promoted: [ node", "Total votes:      4"} {
		if !strings.Contains(status, want) {
			return fmt.Errorf("the status lacks %q:\n%s", want, status)
		}
	}
	started := 7
	if format != format2 && format != format3 {
		started++ // second_ip, which follows the check
	}
	if strings.Count(status, "Started node") != started || strings.Contains(status, "Failed") || strings.Contains(status, "lost-changes") {
		return fmt.Errorf("want %d started resources, no failure and no lost changes:\n%s", started, status)
	}
	return nil
}
