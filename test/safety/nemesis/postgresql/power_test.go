package main

import (
	"os/exec"
	"path/filepath"
	"testing"

	"gpcs/test/testutil/tier"
)

// This is the control for the power loss. It reads the disks without the agent, which may refuse to promote them.
func TestPowerLoss_LosesCommitsOnlyWithoutFsync(t *testing.T) {
	tier.Full(t)
	for fsync, wantLoss := range map[string]bool{"on": false, "off": true} {
		t.Run("fsync="+fsync, func(t *testing.T) {
			err := withRun(t.Context(), prepare(t, options{dropsWrites: true}), func(r *run) error {
				for _, node := range r.Nodes() {
					r.alterSystem(node, "set fsync = "+fsync)
					r.sh(node, "sync -f .")
				}
				for range 20 {
					r.awaitWriter(takeoverTime)
				}
				log := r.clients.log()
				lost := missing(log, r.numbersAfterBlackout())
				t.Logf("%d of %d commits are on no disk", len(lost), len(log))
				if (len(lost) > 0) != wantLoss {
					t.Errorf("%d commits are lost, want a loss = %t", len(lost), wantLoss)
				}
				return r.err
			})
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}

// numbersAfterBlackout cuts the power of all nodes, and returns the numbers that are on any disk.
func (r *run) numbersAfterBlackout() (all []string) {
	for _, node := range append(r.others(r.primary), r.primary) {
		r.powerOff("power loss", node)
	}
	for _, node := range r.Nodes() {
		r.check(exec.Command("cp", "-a", r.hostPath(node, r.data), filepath.Join(r.shared, node)).Run())
	}
	r.powerOn(r.primary)
	for _, node := range r.Nodes() {
		stored, err := r.readCopy(r.primary, node)
		r.check(err)
		all = append(all, stored...)
	}
	return all
}
