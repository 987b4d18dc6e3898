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

// recordRule says which disks a change needs because it writes a database record.
type recordRule int

const (
	notRecord recordRule = iota
	// needsHalf is for the decision in a record.
	needsHalf
	// needsMajority is for a decision that relies on the peer's disk instead of a swap at the witness.
	needsMajority
)

// recordRuleOf returns the rule for operations that change the configuration.
func recordRuleOf(ops []cib.Op) recordRule {
	switch {
	case !dbrecord.IsWrite(ops):
		return notRecord
	case dbrecord.WriteNeedsMajority(ops):
		return needsMajority
	}
	return needsHalf
}

// isRecordDurable reports whether the disks of the members for which stored is true are sufficient for a database
// record. The agent trusts the record of any majority of the nodes, so the other nodes must not be such a majority.
// Exactly half is sufficient, which lets a pair fail over from a node whose disk is full.
//
// Half is not sufficient if the record has a nonce that the writer has not swapped. The writer chooses that from the CIB
// that it has read, and its peer can be lost before the write arrives.
func (c *Core) isRecordDurable(rule recordRule, stored func(id uint32) bool) bool {
	if rule == notRecord {
		return true
	}
	if c.awaitsReservation && len(c.view.Members) < len(c.cfg.Quorum.Votes) {
		return false // the CIB has kept its old ballot, so an absent node's CIB could replace it
	}
	members, all := c.filterMembers(stored), slices.Collect(maps.Keys(c.cfg.Quorum.Votes))
	if rule == needsMajority && 2*len(members) <= len(all) {
		return false
	}
	return c.isAckQuorum(members) || 2*c.cfg.Quorum.Total(members) >= c.cfg.Quorum.Total(all)
}

// checkRecordStorable returns an error if too few members have a working disk to acknowledge a database record.
func (c *Core) checkRecordStorable(rule recordRule) error {
	switch {
	case c.isRecordDurable(rule, c.hasWorkingDisk):
		return nil
	case c.isRecordDurable(needsHalf, c.hasWorkingDisk):
		return fmt.Errorf("%w and was refused, because a database's record must reach the disks of both nodes, "+
			"unless its nonce has been swapped at the witness", ErrNotStored)
	}
	return fmt.Errorf("%w and was refused, because a database's record must reach the disks of half of all nodes: %s",
		ErrNotStored, c.describeStoreErrors())
}

// checkNonceLevel returns an error if a change gives a record the cluster's first nonce while a configured node is
// absent or too old. Such a node could continue from the record without a swap.
func (c *Core) checkNonceLevel(next *cib.Document) error {
	isFirstNonce := c.RequiredLevel() < dbrecord.NonceLevel && dbrecord.HasAnyNonce(next)
	areAllUpgraded := len(c.view.Members) >= len(c.cfg.Quorum.Votes) && c.view.Level >= dbrecord.NonceLevel
	if isFirstNonce && !areAllUpgraded {
		return fmt.Errorf("%w: a database's record gets a nonce only while all nodes are members at feature level %d",
			cib.ErrInvalid, dbrecord.NonceLevel)
	}
	return nil
}

// RequiredLevel returns the lowest feature level of a node that may share this node's CIB, or 0 if any level may.
func (c *Core) RequiredLevel() int {
	if c.levelOf != c.doc {
		c.levelOf, c.requiredLevel = c.doc, 0
		if dbrecord.HasAnyNonce(c.doc) {
			c.requiredLevel = dbrecord.NonceLevel
		}
	}
	return c.requiredLevel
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
