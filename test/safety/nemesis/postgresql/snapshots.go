package main

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"
)

// snapshotScenarios take one node back in time. Only the last one may lose a commit.
var snapshotScenarios = []scenario{
	{"snapshot-of-standby", func(r *run) {
		node := r.nodeWithSnapshot(r.standby())
		r.powerOff("power loss", node)
		r.restoreSnapshot(node)
		r.powerOn(node)
		r.await(recoveryTime, func() bool {
			time.Sleep(time.Second)
			r.check(r.boot(node)) // the fencing for the power loss can follow the boot
			return r.Online(r.Nodes()...)
		})
		r.testPromise(r.settledStatus())
	}},
	// The restored node returns first.
	{"snapshot-after-stop", func(r *run) {
		node := r.nodeWithSnapshot(r.pick(r.primary, r.standby()))
		r.note("restart of the cluster", "all nodes")
		r.check(r.configure("pcs cluster stop --all"))
		r.powerOff("power loss", node)
		r.restoreSnapshot(node)
		r.powerOn(node)
		late := r.pick(r.others(node)...)
		for _, other := range r.others(node, late) {
			r.try(other, "timeout 60 pcs cluster start")
		}
		r.awaitWriter(r.coldStartTime())
		r.try(late, "timeout 60 pcs cluster start") // it may have been fenced
	}},
	// Only the primary and the restored node have had the latest commits.
	{"snapshot-after-crash", func(r *run) {
		node := r.nodeWithSnapshot(r.pick(r.primary, r.standby()))
		if node != r.primary {
			for _, other := range r.others(node, r.primary) {
				r.blockReplication(other)
			}
		}
		r.pause(8 * time.Second)
		before, err := r.view(r.primary)
		r.check(err)
		r.powerOff("power loss", node)
		r.powerOff("power loss", r.primary)
		r.logf("record: %s", before.Record)
		r.permitted = permittedLoss{above: before.Record.Confirmed, crash: time.Now()}
		r.restoreSnapshot(node)
		for _, other := range r.others(node) {
			r.unblockReplication(other)
		}
		r.powerOn(node)
		r.awaitWriter(r.coldStartTime())
	}},
}

// nodeWithSnapshot makes sure that a node has a snapshot that lacks some commits, and returns the node.
func (r *run) nodeWithSnapshot(node string) string {
	if r.snapshots[node].IsZero() {
		r.powerOff("power loss", node)
		r.check(r.recover())
	}
	if r.awaitWriter(takeoverTime) == "" {
		r.check(errors.New("no commit has followed the snapshot"))
	}
	return node
}

// withSnapshot runs a script in the disk of a node that is off. The snapshot is next to the disk's image.
func (r *run) withSnapshot(node, script string) error {
	return r.WithStateDisk(node, func(dir string) error {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		cmd.Env = append(cmd.Environ(), "snapshot="+filepath.Join(filepath.Dir(r.StateImagePath(node)), "snapshot.tar"))
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("snapshot of %s: %w: %s", node, err, out)
		}
		return nil
	})
}

// takeSnapshots copies the disks of nodes that are off. It keeps some snapshots, so that their ages vary.
func (r *run) takeSnapshots() error {
	for _, node := range r.Nodes() {
		if keeps := r.random.IntN(2) == 0; r.isOn(node) || keeps && !r.snapshots[node].IsZero() {
			continue
		}
		if err := r.withSnapshot(node, `tar -cf "$snapshot" ./*`); err != nil {
			return err
		}
		r.snapshots[node] = time.Now()
	}
	return nil
}

// restoreSnapshot restores a node's whole disk, the home directory of postgres, or only the data directory.
func (r *run) restoreSnapshot(node string) {
	part := "./" + r.pick("*", "*", "pg", r.data)
	r.noteAction("restores a snapshot", node, part, r.snapshots[node].Format(clockFormat))
	r.check(r.withSnapshot(node, "rm -r "+part+`; tar -xpf "$snapshot" --wildcards '`+part+"'; sync -f ."))
}
