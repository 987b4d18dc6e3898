package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// sharedDisk attaches one disk to all nodes as /dev/shared. Each node has its own loop device; the result maps nodes to
// these devices.
func sharedDisk(t *testing.T, c *failover.Cluster) (loops map[string]string) {
	t.Helper()
	image := filepath.Join(t.TempDir(), "disk")
	if err := os.WriteFile(image, make([]byte, 1<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	loops = map[string]string{}
	for _, node := range c.Nodes() {
		out, err := exec.Command("losetup", "--find", "--show", image).Output()
		if err != nil {
			t.Skipf("NOT RUN: this machine has no loop devices: %v", err)
		}
		loopPath := strings.TrimSpace(string(out))
		t.Cleanup(func() { _ = exec.Command("losetup", "--detach", loopPath).Run() })
		loops[node] = loopPath
		// Use the built-in agent, even if the host has the fence-agents package.
		sh(t, c, node, "[ -L /usr/sbin/fence_sbd ] || rm -f /usr/sbin/fence_sbd")
		attachDisk(t, c, node, loopPath)
	}
	return loops
}

// attachDisk creates /dev/shared on a node. Call it again after each boot.
func attachDisk(t *testing.T, c *failover.Cluster, node, loopPath string) {
	t.Helper()
	sh(t, c, node, "rm -f /dev/shared; mknod /dev/shared b 7 "+strings.TrimPrefix(loopPath, "/dev/loop"))
}

// limitDisk makes only the first size bytes of a loop device readable. A size of 0 removes the limit.
func limitDisk(t *testing.T, loopPath string, size uint64) {
	t.Helper()
	loop, err := os.OpenFile(loopPath, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer loop.Close()
	info, err := unix.IoctlLoopGetStatus64(int(loop.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	info.Sizelimit = size
	if err := unix.IoctlLoopSetStatus64(int(loop.Fd()), info); err != nil {
		t.Fatal(err)
	}
}

// debianSBD runs a program from the Debian root $1 on a node. It mounts the node's own /proc, through which the host
// cannot be rebooted.
const debianSBD = `mountpoint -q $1/dev || mount --rbind /dev $1/dev
mountpoint -q $1/proc || mount --rbind /proc $1/proc
mountpoint -q $1/run || mount -t tmpfs tmpfs $1/run
root=$1; shift; exec chroot $root "$@"`

// On two nodes with a shared disk, Debian's sbd and the gpcs sbd read and obey each other's messages. Debian's
// fence_sbd works with the gpcs sbd.
func TestSBD_InteroperatesWithDebian(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	for _, program := range []string{"sbd", "fence_sbd"} {
		if _, err := os.Stat(filepath.Join(root, "/usr/sbin", program)); err != nil {
			t.Skipf("NOT RUN: %s has no %s: %v", stackEnv, program, err)
		}
	}
	c := newNodesWith(t, sandbox.Options{Nodes: 2, Watchdog: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	sharedDisk(t, c)
	theirs := func(node string, args ...string) string {
		t.Helper()
		return must(t, c, node, append([]string{"sh", "-c", debianSBD, "sh", root, "sbd", "-d", "/dev/shared"}, args...)...)
	}
	must(t, c, "node1", "pcs", "stonith", "sbd", "device", "setup", "device=/dev/shared", "watchdog-timeout=2", "allocate-timeout=1", "msgwait-timeout=4", "--yes")
	if ours := must(t, c, "node1", "sbd", "-d", "/dev/shared", "dump"); ours != theirs("node2", "dump") || !strings.Contains(ours, "Timeout (msgwait)  : 4\n") {
		t.Errorf("dump:\n%s\nDebian's:\n%s", ours, theirs("node2", "dump"))
	}

	// Debian's daemon obeys gpcs messages. It has no permission to reboot and only logs what it would do.
	theirs("node2", "allocate", "guest")
	must(t, c, "node2", "env", "SBD_PACEMAKER=no", "SBD_SYNC_RESOURCE_STARTUP=no", "SBD_WATCHDOG_DEV=/dev/null",
		"setpriv", "--bounding-set=-sys_boot", "--inh-caps=-sys_boot", "sh", "-c", debianSBD, "sh", root,
		"sbd", "-R", "-Z", "-Z", "-W", "-W", "-c", "-c", "-n", "guest", "-d", "/dev/shared", "-p", "/run/sbd.pid", "watch")
	must(t, c, "node1", "sbd", "-d", "/dev/shared", "ping", "guest")
	must(t, c, "node1", "sbd", "-d", "/dev/shared", "message", "guest", "exit")
	eventually(t, func() error {
		if r := runOn(t, c, "node2", "pgrep", "-x", "sbd"); r.Code == 0 {
			return fmt.Errorf("Debian's sbd is still running after the exit message: %s", r.Stdout) //nolint:staticcheck // a name
		}
		return nil
	})

	must(t, c, "node1", "pcs", "stonith", "sbd", "enable", "device=/dev/shared")
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	if out := must(t, c, "node1", "pcs", "stonith", "sbd", "config"); !strings.Contains(out, "Devices:\n  node1: \"/dev/shared\"\n  node2: \"/dev/shared\"\n") {
		t.Errorf("the SBD configuration lacks the devices:\n%s", out)
	}
	if out := must(t, c, "node1", "pcs", "stonith", "sbd", "status"); strings.Count(out, "YES | YES | YES") != 2 ||
		!strings.Contains(out, "Messages list on device '/dev/shared':\n") || !strings.Contains(out, "\tnode2\tclear\t") {
		t.Errorf("the SBD status lacks the nodes or their slots:\n%s", out)
	}
	theirs("node1", "message", "node2", "test")
	if out := theirs("node1", "list"); strings.Count(out, "\tclear\t") != 2 {
		t.Errorf("node2 has not read a message of Debian's sbd:\n%s", out)
	}

	// Debian's agent calls the gpcs sbd program.
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_sbd",
			"#!/bin/sh\nmountpoint -q "+root+"/usr/sbin/sbd || mount --bind $(readlink -f /usr/sbin/sbd) "+root+"/usr/sbin/sbd\n"+
				"set -- "+root+" fence_sbd \"$@\"\n"+debianSBD+"\n")
	}
	victim := activeNode(t, c)
	survivor := peerOf(victim)
	must(t, c, "node1", "pcs", "stonith", "create", "disk", "fence_sbd", "devices=/dev/shared", "pcmk_host_list=node1 node2", "power_timeout=20",
		"pcmk_delay_base="+victim+":0s;"+survivor+":10s")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Cut(victim); err != nil {
		t.Fatal(err)
	}
	awaitReset(t, c, victim)
	if now := activeNode(t, c); now != survivor {
		t.Errorf("%s has the virtual IP after %s was fenced", now, victim)
	}
	if out := theirs(survivor, "list"); !strings.Contains(out, "\t"+victim+"\treset\t") {
		t.Errorf("the disk lacks the reset message for the fenced node:\n%s", out)
	}

	// gpcs obeys a message from Debian's sbd. The node powers off, so the command may not return.
	_, _ = c.Do(survivor, "sh", "-c", debianSBD, "sh", root, "sbd", "-d", "/dev/shared", "message", survivor, "off")
	awaitReset(t, c, survivor)
}

// A node that loses both its disk and its peer is off before the peer recovers its resources. The order and timing of
// the two losses do not matter.
func TestSBD_NodeLosesDiskAndPeer(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, Watchdog: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	loops := sharedDisk(t, c)
	must(t, c, "node1", "pcs", "stonith", "sbd", "device", "setup", "device=/dev/shared", "watchdog-timeout=2", "allocate-timeout=1", "msgwait-timeout=4", "--yes")
	must(t, c, "node1", "pcs", "stonith", "sbd", "enable", "device=/dev/shared")
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	must(t, c, "node1", "pcs", "cluster", "start", "--all", "--wait=60")
	must(t, c, "node1", "pcs", "stonith", "create", "disk", "fence_sbd")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")

	victim := activeNode(t, c)
	limitDisk(t, loops[victim], 512)
	eventually(t, func() error { // the node keeps running, because it still has its peer
		if out := must(t, c, peerOf(victim), "pcs", "status"); !strings.Contains(out, "On "+victim+": SBD disk '/dev/shared' cannot be used") {
			return fmt.Errorf("the status does not report the lost disk:\n%s", out)
		}
		return nil
	})
	old := daemonPID(t, c, victim) // it also keeps running if the daemon restarts without the disk
	sh(t, c, victim, "kill -9 "+old)
	eventually(t, func() error {
		if r := runOn(t, c, victim, "pgrep", "-xo", "gpcsd"); r.Code != 0 || strings.TrimSpace(r.Stdout) == old {
			return errors.New("gpcsd of " + victim + " is not back")
		}
		return nil
	})
	if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
		t.Fatal(err)
	}
	// A cluster start that fails because the disk is missing must not block a later start.
	must(t, c, victim, "pcs", "cluster", "stop")
	sh(t, c, victim, `sed -i 's/^SBD_OPTS=.*/SBD_OPTS="-n '$(hostname)' -s 1"/' /etc/default/sbd`)
	if r := runOn(t, c, victim, "pcs", "cluster", "start"); r.Code == 0 || !strings.Contains(r.Stderr, "too few usable SBD disks (0 of 1 disks)") {
		t.Errorf("start without a disk = %+v, want a refusal", r)
	}
	limitDisk(t, loops[victim], 0)
	checkDiskLossDuringStartDelay(t, c, victim, loops[victim])
	must(t, c, victim, "pcs", "cluster", "start", "--wait=60")
	random := newRandom(t)
	for n := range diskLossRounds(t) {
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
		after := 500 + random.IntN(1000) // worst case: the disk is lost just as the fence message is written
		if n%2 == 0 {
			after = random.IntN(4500) - 3000
		}
		loseDisk(t, c, loops, n+1, time.Duration(after)*time.Millisecond)
	}
}

// checkDiskLossDuringStartDelay removes a node's disk during SBD_DELAY_START. The node cannot know whether it was
// fenced in the meantime, so it must not join.
func checkDiskLossDuringStartDelay(t *testing.T, c *failover.Cluster, node, loopPath string) {
	t.Helper()
	sh(t, c, node, `sed -i '/^SBD_DELAY_START=/d' /etc/default/sbd; echo SBD_DELAY_START=$(($(ps -o etimes= -p 1) + 10)) >> /etc/default/sbd`)
	begun := make(chan failover.Result, 1)
	go func() {
		r, _ := c.Do(node, "pcs", "cluster", "start") // the exit status is checked below
		begun <- r
	}()
	eventually(t, func() error {
		if r := runOn(t, c, node, "pcs", "status"); !strings.Contains(r.Stdout+r.Stderr, "(SBD_DELAY_START)") {
			return fmt.Errorf("%s does not wait: %+v", node, r)
		}
		return nil
	})
	limitDisk(t, loopPath, 512)
	if r := <-begun; r.Code == 0 || !strings.Contains(r.Stderr, "too few usable SBD disks (0 of 1 disks)") {
		t.Errorf("the node joined without checking its disk again: %+v", r)
	}
	limitDisk(t, loopPath, 0)
	sh(t, c, node, `sed -i '/^SBD_DELAY_START=/d' /etc/default/sbd`)
}

// loseDisk isolates the active node of two and removes its disk after the given delay, which may be negative. It checks
// the failover and then restores the node.
func loseDisk(t *testing.T, c *failover.Cluster, loops map[string]string, try int, after time.Duration) {
	t.Helper()
	victim := activeNode(t, c)
	survivor := peerOf(victim)
	must(t, c, survivor, "pcs", "stonith", "update", "disk", "pcmk_delay_base="+victim+":0s;"+survivor+":10s")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	owners := watchOwners(t, c)
	begun := time.Now()
	lose := func() { limitDisk(t, loops[victim], 512) }
	if after < 0 {
		lose()
		time.Sleep(-after) // this delay is the input under test
	}
	if _, err := c.Cut(victim); err != nil {
		t.Fatal(err)
	}
	if after >= 0 {
		time.Sleep(after)
		lose()
	}
	awaitReset(t, c, victim)
	off := time.Now()
	if now := activeNode(t, c); now != survivor {
		t.Errorf("%s has the virtual IP after %s was lost", now, victim)
	}
	events, err := owners.Stop()
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(events, func(e failover.OwnerEvent) bool { return e.Node == survivor && e.Has })
	if at < 0 || !off.Before(events[at].At) {
		t.Errorf("try %d, disk lost %v after the cut: %s was off after %v, too late: %+v", try, after, victim, off.Sub(begun), events)
	} else {
		t.Logf("try %d, disk lost %v after the cut: %s was off %v before %s had the virtual IP", try, after, victim,
			events[at].At.Sub(off).Round(time.Millisecond), survivor)
	}
	limitDisk(t, loops[victim], 0)
	if err := c.Boot(victim); err != nil {
		t.Fatal(err)
	}
	attachDisk(t, c, victim, loops[victim])
	must(t, c, victim, "pcs", "cluster", "start", "--wait=60")
}

// diskLossRounds returns how many times a node loses its disk and its peer: GPCS_TRIES, or 1 by default.
func diskLossRounds(t *testing.T) int {
	t.Helper()
	n, err := strconv.Atoi(cmp.Or(os.Getenv("GPCS_TRIES"), "1"))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// A fenced node reboots and rejoins within msgwait, and the network then splits. The first fencing must not delay the
// second one, or the preferred node would lose the race.
func TestSBD_PartitionDuringEarlierFencing(t *testing.T) {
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
	must(t, c, "node1", "pcs", "stonith", "create", "disk", "fence_sbd", "pcmk_delay_base=node1:5s;node2:0s")
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=true")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	survivor := daemonPID(t, c, "node1")
	for range 2 {
		if _, err := c.Cut("node2"); err != nil {
			t.Fatal(err)
		}
		awaitReset(t, c, "node2")
		if err := c.Boot("node2"); err != nil {
			t.Fatal(err)
		}
		attachDisk(t, c, "node2", loops["node2"])
		must(t, c, "node2", "pcs", "cluster", "start")
		if err := c.AwaitOnline(stepTimeout, c.Nodes()...); err != nil {
			t.Fatal(err)
		}
	}
	if now := daemonPID(t, c, "node1"); now != survivor {
		t.Errorf("gpcsd on node1 has process ID %s, want %s", now, survivor)
	}
	if out := must(t, c, "node1", "pcs", "stonith", "history"); !strings.Contains(out, "rejoined and was lost again") {
		t.Errorf("the history does not show the aborted fencing:\n%s", out)
	}
}
