package actions

import (
	"context"
	"path/filepath"
)

// This file carries Status.HasCurrentRecord from a stop to the next start. A stopped instance cannot notice that its
// node is partitioned, so the flag survives only within one membership.

// lastingFile returns a file that outlives the instance's own runDir.
func (i *instance) lastingFile(kind string) (dir runDir, name string) {
	return runDir{i.host, filepath.Dir(i.runDir.path)}, "postgresql." + kind + "-" + i.primitive()
}

// membership returns a text that identifies the current membership. It returns "" if a node outside that membership may
// be able to change the record. With a nonce, the witness shows such a change, so all memberships until the next boot
// count as one.
func (i *instance) membership(ctx context.Context, v *view) string {
	if v.Record.Nonce != "" {
		return v.Record.ID + " nonce"
	}
	output, _ := i.tool(ctx, "corosync-quorumtool", "-s") // after an error, the output identifies no membership
	return v.SettledMembership(output)
}

// hasCurrentRecord reports whether no node can have a later record than the view at this moment. Either the absent
// nodes cannot have had quorum, or the record was current at this instance's last stop, and no node has joined or left
// since.
func (i *instance) hasCurrentRecord(ctx context.Context, v *view) bool {
	isShownByCluster := v.Quorate && len(v.MayHaveLaterRecord(i.quorumRule())) == 0
	return isShownByCluster || i.hasSavedMembership(ctx, v)
}

// saveMembership notes the membership in which the stopping instance has a current record. Without that note, a restart
// of the instance on the surviving node of a pair would make its election wait for the absent node.
func (i *instance) saveMembership(ctx context.Context, v *view) error {
	if !v.me.Status.HasCurrentRecord {
		return nil
	}
	dir, name := i.lastingFile("membership")
	return dir.store(name, i.membership(ctx, v))
}

// hasSavedMembership reports whether the node is still in the membership that saveMembership has noted.
func (i *instance) hasSavedMembership(ctx context.Context, v *view) bool {
	var saved string
	dir, name := i.lastingFile("membership")
	dir.load(name, &saved)
	return saved != "" && saved == i.membership(ctx, v)
}
