package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gpcs/internal/cluster/node"
)

// corosyncNodesFile returns the file in /run that carries node.FreezeChanged.Own across a restart of the daemon.
func (c *Cluster) corosyncNodesFile() string {
	return filepath.Join(c.opt.Root.RunDir(), "corosync-nodes.json")
}

// inheritFreeze passes the nodes on which the previous daemon heard Corosync to the core.
func (c *Cluster) inheritFreeze() {
	var ids []uint32
	if text, err := os.ReadFile(c.corosyncNodesFile()); err == nil && json.Unmarshal(text, &ids) == nil {
		for _, id := range ids {
			c.applyEffects(c.core.HearCorosync(id, time.Now()))
		}
	}
}

// onFreezeChanged saves, logs and publishes a change of node.Status.Freeze.
func (c *Cluster) onFreezeChanged(e node.FreezeChanged) {
	if len(e.Own) == 0 || c.left.Load() {
		_ = os.Remove(c.corosyncNodesFile())
	} else {
		text, _ := json.Marshal(e.Own) // numbers can always be encoded
		if err := os.WriteFile(c.corosyncNodesFile(), text, 0o644); err != nil {
			c.opt.Log.Warn("failed to save the nodes that run Corosync", "err", err)
		}
	}
	before := c.state.get().Freeze
	c.publish()
	after := c.state.get().Freeze
	logNew := func(was, is []uint32, message string) {
		for _, id := range is {
			if !slices.Contains(was, id) {
				c.opt.Log.Error(message, "node", c.name(id))
			}
		}
	}
	logNew(before.Corosync, after.Corosync, "node runs Corosync instead of gpcs; fencing and resource starts are suspended")
	logNew(before.Incompatible, after.Incompatible, "node has quorum with an incompatible gpcs release; fencing and resource starts are suspended")
	if before.Active() && !after.Active() {
		c.opt.Log.Info("fencing and resource starts are no longer suspended")
	}
}

// freezeWarnings explains why the partition is frozen, and how to end that.
func (s State) freezeWarnings() (warnings []string) {
	const effect = "so this partition fences no node and starts no stopped resource"
	for _, id := range s.Freeze.Corosync {
		text := "Node %[1]s ran Corosync instead of gpcs and may still run resources, %[2]s. " +
			"Start gpcs on %[1]s or, if you have verified that it is powered off, run 'pcs stonith confirm %[1]s'"
		if slices.Contains(s.Freeze.Heard, id) {
			text = "Node %[1]s runs Corosync instead of gpcs, %[2]s. The two stacks cannot communicate. " +
				"Migrate %[1]s to gpcs too, or stop cluster services on the gpcs nodes and migrate them back"
		}
		warnings = append(warnings, fmt.Sprintf(text, s.Name(id), effect))
	}
	for _, id := range s.Freeze.Incompatible {
		warnings = append(warnings, fmt.Sprintf("Node %s has quorum with an incompatible gpcs release, %s. "+
			"Install the same release on all nodes", s.Name(id), effect))
	}
	return warnings
}
