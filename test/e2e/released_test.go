package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// These directories hold the files that the nodes of each release stored; see test/releases/releases.txt.
const (
	format1 = "../fixtures/format-1/" // three members
	format2 = "../fixtures/format-2/" // three members, a qnetd server and a remote node
	format3 = "../fixtures/format-3/" // the same nodes as in format 2
	format4 = "../fixtures/format-4/" // the same nodes as in format 2
	format5 = "../fixtures/format-5/" // the same nodes as in format 2
	format6 = "../fixtures/format-6/" // the same nodes as in format 2
)

// Nodes can start with the files of an earlier release, without manual steps or data loss.
func TestStoredByARelease_Format1(t *testing.T) {
	fullTier(t)
	c := storedNodes(t, binDir, format1, 3)
	checkFormat1(t, c)
	for i := range strings.Count(releasedOutput(t, format1, "checkpoints.txt"), "\n") {
		must(t, c, "node1", "pcs", "config", "checkpoint", "view", fmt.Sprint(i+1))
	}
	checkCountersAdvance(t, c)
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	must(t, c, "node1", "pcs", "config", "restore", "/root/backup.tar.bz2")
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	if output := must(t, c, "node2", "pcs", "property", "config", "cluster-delay"); !strings.Contains(output, "cluster-delay=45s") {
		t.Errorf("the backup was made when cluster-delay was 45s:\n%s", output)
	}
	eventually(t, func() error { return format1Runs(c) })
}

// useStoredUID gives hacluster the user ID that it had when the files were stored, because a named token is tied to that
// ID. An account that has this ID on the test host gets hacluster's.
const useStoredUID = `sed -i -E -e "s/^([^:]+:[^:]*):102:/\1:$(id -u hacluster):/" -e 's/^(hacluster:[^:]*):[0-9]+:/\1:102:/' /etc/passwd`

// storedNodes returns nodes that have booted with the files that a release stored.
func storedNodes(t *testing.T, programs, format string, count int) *failover.Cluster {
	t.Helper()
	c := newNodesWith(t, sandbox.Options{Nodes: count, BMC: true, BinDir: programs})
	for _, n := range c.Nodes() {
		sh(t, c, n, useStoredUID)
		archive, err := os.Open(format + "nodes.tar.gz")
		if err != nil {
			t.Fatal(err)
		}
		unpack := c.Command(n, "tar", "-C", "/", "-xz", "--strip-components=1", n)
		unpack.Stdin = archive
		if r, err := c.DoCommand(n, unpack); err != nil || r.Code != 0 {
			t.Fatalf("%+v, %v", r, err)
		}
		_ = archive.Close()
		sh(t, c, n, "echo GPCS_HISTORY_DAYS=36500 >>/etc/default/gpcsd") // the stored history must not expire
		if _, err := c.Kill(n); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range c.Nodes() {
		if err := c.Boot(n); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// checkFormat1 compares the cluster with what the release reported before it stopped.
func checkFormat1(t *testing.T, c *failover.Cluster) {
	t.Helper()
	if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
		t.Fatal(err)
	}
	for name, command := range map[string]string{
		"config.txt":        "pcs config",
		"configuration.xml": "pcs cluster cib scope=configuration",
		"acl.txt":           "pcs acl",
		"uidgid.txt":        "pcs cluster uidgid",
		"quorum-config.txt": "pcs quorum config",
		"corosync.conf":     "cat /etc/corosync/corosync.conf",
	} {
		got := maskDCVersion(must(t, c, "node1", strings.Fields(command)...))
		if want := maskDCVersion(releasedOutput(t, format1, name)); got != want {
			t.Errorf("%s: %q prints\n%s\nbut the release printed\n%s", name, command, got, want)
		}
	}
	ledger := must(t, c, "node1", "pcs", "stonith", "ledger", "--verify")
	if !strings.HasPrefix(ledger, releasedOutput(t, format1, "ledger.txt")) || !strings.Contains(ledger, "the chain is whole") {
		t.Errorf("the ledger does not continue the release's ledger:\n%s", ledger)
	}
	if output := must(t, c, "node1", "pcs", "status"); !strings.Contains(output, "corosync: active/enabled") {
		t.Errorf("the cluster does not start at boot any more:\n%s", output)
	}
	checkAuthentication(t, c)
	eventually(t, func() error { return format1Runs(c) })
}

var dcVersion = regexp.MustCompile(`\d+\.\d+\.\d+-gpcs`)

// maskDCVersion hides the value of dc-version. Each DC writes its own version, so an upgrade can change this property.
func maskDCVersion(text string) string { return dcVersion.ReplaceAllString(text, "VERSION") }

// checkCountersAdvance checks that no ballot number or quorum round of the release is used again.
func checkCountersAdvance(t *testing.T, c *failover.Cluster) {
	t.Helper()
	var had, has struct{ Ballots, Round uint64 }
	for _, name := range []string{"cluster.json", "votequorum.json"} {
		name = "/var/lib/gpcs/" + name
		stored, err := exec.Command("tar", "-xzOf", format1+"nodes.tar.gz", "node1"+name).Output()
		current := must(t, c, "node1", "cat", name)
		if err := errors.Join(err, json.Unmarshal(stored, &had), json.Unmarshal([]byte(current), &has)); err != nil {
			t.Fatal(err)
		}
	}
	state, err := c.State("node1")
	if err != nil || state.View.Counter < had.Ballots || has.Round <= had.Round {
		t.Errorf("view %d and round %d must follow ballot %d and round %d; %v", state.View.Counter, has.Round, had.Ballots, had.Round, err)
	}
}

// checkAuthentication checks that the nodes' tokens and the hacluster password are still valid.
func checkAuthentication(t *testing.T, c *failover.Cluster) {
	t.Helper()
	for _, n := range c.Nodes() {
		if output := must(t, c, n, "pcs", "pcsd", "status"); strings.Count(output, ": Online") != 3 {
			t.Errorf("%s is not authenticated to all nodes:\n%s", n, output)
		}
	}
	must(t, c, "node1", "pcs", "host", "auth", "node2", "-u", "hacluster", "-p", sandbox.Password)
}

// format1Runs returns an error unless all enabled resources of the stored configuration are running.
func format1Runs(c *failover.Cluster) error {
	r, err := c.Do("node2", "pcs", "status", "resources")
	if err != nil || r.Code != 0 {
		return fmt.Errorf("%+v, %v", r, err)
	}
	for _, name := range []string{"virtual_ip", "web_server", "a", "b"} {
		if !strings.Contains(r.Stdout, "* "+name+"\t") || strings.Contains(r.Stdout, "FAILED") {
			return fmt.Errorf("%s does not run:\n%s", name, r.Stdout)
		}
	}
	if started := strings.Count(r.Stdout, "Started node"); started != 4 {
		return fmt.Errorf("%d of 4 resources are started:\n%s", started, r.Stdout)
	}
	return nil
}

// releasedOutput returns the named file of a release's recorded output.
func releasedOutput(t *testing.T, format, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(format, "expected", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
