package actions

import (
	"context"
	"errors"
	"fmt"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

// This file changes the record in the CIB, and keeps this node's copy of it current.

// syncCluster reads the CIB, and brings the older of its record and this node's copy up to date. The CIB can go back in
// time, as when that of another partition wins. The nodes' copies are then all that is left of the latest record.
//
// Each action calls it before it starts a standby or reports the data, so it also calls markOutsidePrimary. Any
// instance can end a pause of PgBouncer, so it calls tendPgBouncers too.
func (i *instance) syncCluster(ctx context.Context) (*view, error) {
	v, err := i.readCluster(ctx)
	if err != nil || v.isDeleted() { // a deleted resource must not get its record back
		return v, err
	}
	i.tendPgBouncers(v)
	if err := i.markOutsidePrimary(ctx, v); err != nil {
		return v, err
	}
	// A node that is alone can read a write that was never acknowledged. It must not have a mark once it has copied that.
	if v.IsAlone(i.node()) && v.me.NonceMark != "" {
		if err := i.setNonceMark(ctx, v, ""); err != nil {
			return v, err
		}
	}
	if inCIB, _ := postgresql.ParseRecord(v.stored); inCIB.String() != v.Record.String() {
		return i.restoreRecord(ctx, v)
	}
	if v.Record.HasPrimary() && i.recordCopy().Record != v.Record.String() {
		i.keepCopy(v.Record, noNewClaim)
	}
	return v, nil
}

// restoreRecord replaces the outdated or damaged record in the CIB with this node's copy, which the view has. A node
// without that copy could otherwise win an election under the old record, although it lacks later commits.
func (i *instance) restoreRecord(ctx context.Context, v *view) (*view, error) {
	if v.IsAlone(i.node()) && dbrecord.NeedsMajority(v.stored, v.Record.String()) {
		return v, nil // the DC would refuse it. Without the mark of this node, a returning peer has to swap
	}
	i.logf("the CIB has an outdated record; restoring this node's copy")
	err := i.replaceRecord(ctx, v, v.Record)
	if err != nil { // another node may have been faster
		if again, _ := i.readCluster(ctx); again != nil && again.stored == again.Record.String() {
			return again, nil
		}
	}
	return v, err
}

// keepCopy stores a record on this node's disk, from where it can replace an outdated one in the CIB. An error is only
// logged, because the CIB has the record, and each syncCluster tries again.
func (i *instance) keepCopy(r postgresql.Record, newClaim claim) {
	if err := i.storeFile(recordFile, i.recordCopy().with(r, newClaim)); err != nil {
		i.logf("cannot keep a copy of the record: %v", err)
	}
}

// replaceRecord stores a record, provided that the partition has quorum and that the CIB still has the one that was
// read. The DC evaluates both conditions together with the change. After an error, the change may still take effect.
//
// The change is also conditional on the postgresql.NonceAttribute of each of the peers. If it were checked only when the
// CIB is read, a peer could leave, continue alone and return while this action is paused.
func (i *instance) replaceRecord(ctx context.Context, v *view, next postgresql.Record, peers ...string) error {
	if err := assertMayReplaceRecord(v, next); err != nil {
		return err
	}
	text := next.String()
	name := postgresql.RecordName(i.primitive())
	pair := string(cib.Print(cib.NewElement("nvpair", "id", name, "name", name, "value", text)))
	var err error
	if v.stored == "" {
		err = i.createRecord(ctx, pair)
	} else {
		unchanged := quorateSets(v.markConditions(peers)) + "/" + dbrecord.Selector(name, v.stored)
		_, err = i.tool(ctx, "cibadmin", "--replace", "--xml-text="+pair, "--xpath="+unchanged)
	}
	if err != nil {
		return fmt.Errorf("%w: store the record in the CIB: %w", errNoCluster, err)
	}
	v.stored = text
	return nil
}

// quorateSets selects the sets of cluster properties. It selects nothing without quorum, or unless the CIB meets the
// conditions, which are XPath predicates.
func quorateSets(conditions string) string {
	return "/cib[@have-quorum='1']" + conditions + "/configuration/crm_config/cluster_property_set"
}

// markConditions returns the XPath predicates that require each of the nodes to have compared its copy with the record.
func (v *view) markConditions(nodes []string) (conditions string) {
	for _, node := range nodes {
		conditions += fmt.Sprintf("[status/node_state[@uname='%s']/transient_attributes//nvpair[@name='%s'][@value='%s']]",
			node, postgresql.NonceAttribute(v.Primitive), v.Record.NonceMark())
	}
	return conditions
}

// createRecord adds the nvpair of a record to the CIB. It fails if another node has been faster.
func (i *instance) createRecord(ctx context.Context, pair string) error {
	set := string(cib.Print(cib.NewElement(cib.PropertySet, "id", postgresql.RecordSet)))
	_, err := i.tool(ctx, "cibadmin", "--modify", "--allow-create", "--scope=crm_config", "--xml-text="+set)
	if err != nil {
		return err
	}
	parent := fmt.Sprintf("%s[@id='%s']", quorateSets(""), postgresql.RecordSet)
	_, err = i.tool(ctx, "cibadmin", "--create", "--xml-text="+pair, "--xpath="+parent)
	return err
}

// writeRecord stores r as the next generation of the record. If it succeeds, hasWrittenRecord is true. If the record has
// a nonce, either the peer stores the change too, or this node swaps the nonce first.
func (i *instance) writeRecord(ctx context.Context, v *view, r postgresql.Record) (err error) {
	switch {
	case v.Record.Nonce == "":
		return i.storeGeneration(ctx, v, r)
	case r.Overrides > v.Record.Overrides:
		r.Nonce, err = i.overwriteNonce(ctx, v)
		if err != nil {
			return err
		}
		return i.storeGeneration(ctx, v, r)
	case v.IsRecordShared(i.node()) && v.isStoredUnder(r.Nonce):
		err = i.writeSharedRecord(ctx, v, r)
		if !errors.Is(err, errNoCluster) || !i.maySwapInstead(ctx, v, r) {
			return err
		}
		i.logf("%v; continuing with the witness", err)
	}
	r.Nonce, err = i.swapNonce(ctx, v)
	if err != nil {
		return err
	}
	return i.storeGeneration(ctx, v, r)
}

// isStoredUnder reports whether the CIB's record has a nonce. The DC would take a write over an earlier nonce for one that
// follows a swap.
func (v *view) isStoredUnder(nonce postgresql.Nonce) bool { return v.storedRecord().Nonce == nonce }

// writeSharedRecord is like writeRecord, but never swaps. It fails unless the peer has compared its copy with the record,
// and stores the change.
func (i *instance) writeSharedRecord(ctx context.Context, v *view, r postgresql.Record) error {
	if err := assertNeedsPeer(v, r); err != nil {
		return err
	}
	return i.storeGeneration(ctx, v, r, v.ComparedPeers(i.node())...)
}

// maySwapInstead reports whether a write that needed the peer, and has failed, can be repeated after a swap. That is for a
// peer that has just been lost, or whose disk has failed. It reads the CIB again, because a node whose write has timed
// out may have lost quorum, and its swap would then block the peer's takeover. It adapts the view if the failed write has
// been applied.
func (i *instance) maySwapInstead(ctx context.Context, v *view, failed postgresql.Record) bool {
	again, err := i.readCluster(ctx)
	if err != nil || !again.Quorate {
		return false
	}
	failed.Generation = v.Record.Generation + 1
	inCIB := again.storedRecord().Decision()
	if inCIB != v.storedRecord().Decision() && inCIB != failed.Decision() {
		return false
	}
	v.stored = again.stored
	return true
}

// storeGeneration does the work of writeRecord once the nonce is chosen. peers is as in replaceRecord.
func (i *instance) storeGeneration(ctx context.Context, v *view, r postgresql.Record, peers ...string) error {
	r.Generation = v.Record.Generation + 1
	// If the result stays unknown, an earlier acknowledgement no longer says what the CIB has.
	if err := i.updateSession(func(s *session) { s.Written = "" }); err != nil {
		return err
	}
	// A claim is withdrawn before the record changes, and is made only afterwards. A crash thus leaves no false one.
	newClaim := soleClaim
	if v.PermitsSuccessor(r) {
		newClaim = noNewClaim
		if err := i.withdrawSoleClaim(); err != nil {
			return err
		}
	}
	if err := i.replaceRecord(ctx, v, r, peers...); err != nil {
		return err
	}
	i.logf("recorded %s", r)
	if r.Nonce != v.Record.Nonce {
		i.dropClaim()
	}
	v.Record = r
	i.keepCopy(r, newClaim)
	return i.updateSession(func(s *session) { s.Written = r.Decision() })
}

// hasWrittenRecord reports whether this instance has written the view's record, and the cluster has acknowledged that.
// A primary acts on no other record, because one that it has only read may yet be discarded.
func (i *instance) hasWrittenRecord(v *view) bool { return i.session.Written == v.Record.Decision() }

// isRecordedPrimary reports whether the record names this node as the primary, and this instance has written it.
func (i *instance) isRecordedPrimary(v *view) bool {
	return v.Record.Primary == i.node() && i.hasWrittenRecord(v)
}

// withdrawSoleClaim must succeed before a primary that ran alone makes the promotion of another node possible. It could
// otherwise start alone later, and trust its outdated copy of the record.
func (i *instance) withdrawSoleClaim() error {
	c := i.recordCopy()
	// A file that release 0.4.0 has stored can have the claim with any record. Elections ignore the flag unless the
	// primary ran alone, so it is left as it is, and a full disk does not prevent the seal.
	if !c.HasSoleClaim || !c.record().HasLonePrimary() {
		return nil
	}
	c.HasSoleClaim = false
	return i.storeFile(recordFile, c)
}
