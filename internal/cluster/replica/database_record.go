package replica

import (
	"fmt"
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/txn"
)

// This file has the additional rules for the records of package dbrecord. See "Database records" in ../DESIGN.md.

// isRecordDurable reports whether the disks of the members for which stored is true are sufficient for a database
// record. The agent trusts the record of any majority of the nodes, so the other nodes must not be such a majority.
// Exactly half is sufficient, which lets a pair fail over from a node whose disk is full.
func (c *Core) isRecordDurable(stored func(id uint32) bool) bool {
	if c.awaitsReservation && len(c.view.Members) < len(c.cfg.Quorum.Votes) {
		return false // the CIB has kept its old ballot, so an absent node's CIB could replace it
	}
	members, all := c.filterMembers(stored), slices.Collect(maps.Keys(c.cfg.Quorum.Votes))
	return c.isAckQuorum(members) || 2*c.cfg.Quorum.Total(members) >= c.cfg.Quorum.Total(all)
}

// checkRecordStorable returns an error if too few members have a working disk to acknowledge a database record.
func (c *Core) checkRecordStorable() error {
	if c.isRecordDurable(c.hasWorkingDisk) {
		return nil
	}
	return fmt.Errorf("%w and was refused, because a database's record must reach the disks of half of all nodes: %s",
		ErrNotStored, c.describeStoreErrors())
}

// resubmitPositions queues a request for each confirmed position that is higher in this node's CIB than in the CIB that
// is about to replace it. Like a client's request, it is sent once there is a DC. The response is ignored.
func (c *Core) resubmitPositions(winner *cib.Document) {
	for _, op := range dbrecord.RaiseOps(c.doc, winner) {
		id := cib.DigestBytes([]byte(winner.FinalDigest() + op.XML))
		c.removeRequest(id)
		change := &txn.Request{ID: id, Client: "gpcs", Automatic: true, Ops: []cib.Op{op}}
		c.waiting = append(c.waiting, &request{id: id, change: change})
	}
}
