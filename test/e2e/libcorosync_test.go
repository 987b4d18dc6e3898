package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Debian's programs that use the Corosync libraries print the same output as the gpcs programs of the same names. They
// are notified when a node leaves.
func TestLibcorosync_DebianToolsMatch(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	c := newCluster(t, 2)
	must(t, c, "node1", "mount", "--rbind", "/dev", filepath.Join(root, "dev"))
	date := regexp.MustCompile(`(?m)^Date: .*\n`)
	same := func(calls ...string) {
		t.Helper()
		for _, call := range calls {
			ours, theirs := runOn(t, c, "node1", "sh", "-c", call), runOn(t, c, "node1", "chroot", root, "sh", "-c", call)
			if want := date.ReplaceAllString(ours.Stdout, ""); ours.Code != theirs.Code ||
				strings.TrimSpace(want) != strings.TrimSpace(date.ReplaceAllString(theirs.Stdout, "")) {
				t.Errorf("%s: status %d, and Debian's program %d\n%s\nand\n%s%s", call, ours.Code, theirs.Code, want, theirs.Stdout, theirs.Stderr)
			}
		}
	}
	same("corosync-quorumtool -s", "corosync-quorumtool -l", "corosync-cfgtool -s", "corosync-cfgtool -n",
		"corosync-cmapctl", "corosync-cmapctl nodelist.", "corosync-cmapctl -g totem.cluster_name")
	if left := sh(t, c, "node1", "ls /dev/shm"); strings.Contains(left, "qb-") {
		t.Errorf("programs that exited left shared memory files: %s", left)
	}
	if _, err := os.Stat(filepath.Join(root, "/usr/sbin/corosync-notifyd")); err != nil {
		t.Skipf("NOT RUN: %s has no corosync-notifyd: %v", stackEnv, err)
	}
	sh(t, c, "node1", "chroot "+root+" corosync-notifyd -f -o >/tmp/notifyd 2>&1 </dev/null & until grep -q quorate /tmp/notifyd; do sleep 0.1; done")
	sh(t, c, "node2", "pcs cluster stop --force")
	eventually(t, func() error {
		if output := sh(t, c, "node1", "cat /tmp/notifyd"); !regexp.MustCompile(`\[2\].* left`).MatchString(output) {
			return errors.New("corosync-notifyd did not report that node2 left: " + output)
		}
		return nil
	})
	same("corosync-quorumtool -s", "corosync-cfgtool -s", "corosync-cfgtool -n")
}

// Debian's corosync-cfgtool can kill a node and stop cluster services, with the same output as the gpcs version.
func TestLibcorosync_KillAndShutdown(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	c := newCluster(t, 3)
	must(t, c, "node1", "mount", "--rbind", "/dev", filepath.Join(root, "dev"))
	for _, tool := range []string{"corosync-cfgtool", "chroot " + root + " corosync-cfgtool"} {
		if r := runOn(t, c, "node1", "sh", "-c", tool+" -k 9"); r.Code != 1 || r.Stdout != "Killing node 9\n" ||
			r.Stderr != "Could not kill node (error = CS_ERR_NOT_EXIST)\n" {
			t.Errorf("%s with an unknown node ID: %+v", tool, r)
		}
		if got := sh(t, c, "node1", tool+" -k 2"); got != "Killing node 2" {
			t.Errorf("%s -k printed %q, want \"Killing node 2\"", tool, got)
		}
		eventually(t, func() error {
			if state := runOn(t, c, "node2", "pcs", "status"); state.Code == 0 || !strings.Contains(state.Stderr, "because a client on node1 killed the node") {
				return errors.New("node2 is still running, or does not report why it stopped: " + state.Stderr)
			}
			return nil
		})
		must(t, c, "node2", "pcs", "cluster", "start", "--wait=30")
		if got := sh(t, c, "node1", tool+" -H"); got != "Shutting down corosync" {
			t.Errorf("%s -H printed %q, want \"Shutting down corosync\"", tool, got)
		}
		eventually(t, func() error {
			if s, err := c.State("node1"); err != nil || s.Running {
				return errors.New("cluster services are still running")
			}
			return nil
		})
		must(t, c, "node1", "pcs", "cluster", "start", "--wait=30")
	}
}
