package actions

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/nonce"
)

// This file has the steps at the witness of a pair: the swap before a write that the peer may not get, and the upkeep of
// the nonce by the primary.

// claimFile has the node's postgresql.Claim, and outlives a reboot.
const claimFile = "claim.json"

// errNoSwap marks a write of the record that the witness has not permitted. It says nothing about the server.
var errNoSwap = errors.New("this node cannot continue alone")

// errReplaced marks a primary that another node has replaced.
var errReplaced = errors.New("this node is no longer the primary")

// hasWitness reports whether the cluster is a pair with a quorum device.
func (i *instance) hasWitness(v *view) bool {
	c, err := i.corosync()
	isUnknown := err != nil && v.Record.Nonce != "" // an unreadable file must not remove the nonce
	return len(v.Nodes) == 2 && (isUnknown || err == nil && c.Device() != nil)
}

// askWitness sends a request about this database to the witness.
func (i *instance) askWitness(ctx context.Context, v *view, op nonce.Op, old, next postgresql.Nonce) nonce.Reply {
	return nonce.Send(ctx, i.tool, nonce.Request{Op: op, Database: v.WitnessKey(), Old: string(old), New: string(next)})
}

// readWitness returns the witness's nonce together with this node's claim.
func (i *instance) readWitness(ctx context.Context, v *view) postgresql.Witness {
	w := postgresql.Witness{Reply: i.askWitness(ctx, v, nonce.Read, "", "")}
	_ = loadJSON(i.host, filepath.Join(i.server.Dir, claimFile), &w.Claim) // without it, the witness confirms less
	return w
}

// consultWitness adds the witness's nonce to the view if an election needs it. A pair whose nodes have compared their
// records does not wait for the witness.
func (i *instance) consultWitness(ctx context.Context, v *view) {
	if v.NeedsSwap(i.node()) && v.witness == (postgresql.Witness{}) {
		v.witness = i.readWitness(ctx, v)
	}
}

// publishNonceMark shows the peer that this node knows no later record than the CIB's. A node that is alone shows
// nothing, because it may write a record without a nonce at any time.
func (i *instance) publishNonceMark(ctx context.Context, v *view) error {
	mark := ""
	usesNonce := v.Record.Nonce != "" || i.hasWitness(v)
	if usesNonce && v.isRecordInCIB() && !v.IsAlone(i.node()) {
		mark = v.Record.NonceMark()
	}
	if mark == v.me.NonceMark {
		return nil
	}
	return i.setNonceMark(ctx, v, mark)
}

func (i *instance) setNonceMark(ctx context.Context, v *view, mark string) error {
	v.me.NonceMark = mark
	return i.setAttribute(ctx, postgresql.NonceAttribute(i.primitive()), mark)
}

// swapNonce makes this node the only one that can continue from the view's record. It returns the nonce for one write.
func (i *instance) swapNonce(ctx context.Context, v *view) (postgresql.Nonce, error) {
	if !v.Quorate { // the write would fail, and the swap would block the peer, which may have quorum
		return "", fmt.Errorf("%w: it has no quorum", errNoSwap)
	}
	w := i.readWitness(ctx, v)
	if !w.Confirms(v.Record) {
		return "", fmt.Errorf("%w, because %s", errNoSwap, v.WitnessObjection(i.node(), w))
	}
	// With the mark, the peer would write without a swap if its older CIB won.
	if err := i.setNonceMark(ctx, v, ""); err != nil {
		return "", err
	}
	next, claim := w.NextAttempt(v.Record, i.host.randomText(), i.host.randomText())
	if claim != w.Claim {
		if err := i.storeFile(claimFile, claim); err != nil {
			return "", fmt.Errorf("%w: store the new nonce: %w", errNoSwap, err)
		}
	}
	if reply := i.askWitness(ctx, v, nonce.Swap, w.Nonce(), next); reply.Outcome != nonce.Done {
		return "", fmt.Errorf("%w, because %s", errNoSwap, v.WitnessObjection(i.node(), postgresql.Witness{Reply: reply}))
	}
	return next, nil
}

// dropClaim removes the claim once a write with a new nonce has been acknowledged. A claim that stays does harm only if
// the node's CIB and its copy of the record both go back in time, so an error is only logged.
func (i *instance) dropClaim() {
	if err := i.host.removeAll(filepath.Join(i.server.Dir, claimFile)); err != nil {
		i.logf("%v", err)
	}
}

// overwriteNonce keeps an absent node from continuing with the data that a forced promotion or an adoption leaves
// behind. It returns the nonce for the new record. That is "" if the witness cannot be changed, because the
// administrator's order must also work without it.
func (i *instance) overwriteNonce(ctx context.Context, v *view) (postgresql.Nonce, error) {
	if v.Record.Nonce == "" {
		return "", nil
	}
	if err := i.setNonceMark(ctx, v, ""); err != nil {
		return "", err
	}
	next := i.readWitness(ctx, v).ForcedNonce(v.Record, i.host.randomText(), i.host.randomText())
	if reply := i.askWitness(ctx, v, nonce.Overwrite, "", next); reply.Outcome != nonce.Done {
		i.logf("cannot overwrite the nonce at the witness, so an absent node may still serve its old data: %s", reply.Reason)
		return "", nil
	}
	if v.storedRecord().Nonce == "" { // the CIB is outdated, and the DC accepts a first nonce only from both nodes
		return "", nil
	}
	return next, nil
}

// deleteNonce removes the record's nonce from the witness, so that no node can continue from that record.
func (i *instance) deleteNonce(ctx context.Context, v *view, old postgresql.Nonce) {
	if old == "" {
		return
	}
	if reply := i.askWitness(ctx, v, nonce.Delete, old, ""); reply.Reason != "" {
		i.logf("cannot delete the nonce at the witness: %s", reply.Reason)
	}
}

// tendNonce takes the primary's next step towards a witness that confirms the record, and returns what it then knows
// about the witness. The result is zero if the database uses none.
func (i *instance) tendNonce(ctx context.Context, v *view) (postgresql.Witness, error) {
	isWanted := i.params.UsesWitness && i.hasWitness(v)
	if !isWanted && v.Record.Nonce == "" {
		return postgresql.Witness{}, nil
	}
	w := i.readWitness(ctx, v)
	step := v.PlanNonce(w, isWanted)
	switch {
	case step == postgresql.StepDown:
		return w, fmt.Errorf("%w: %s", errReplaced, v.WitnessObjection(i.node(), w))
	case v.me.Request == postgresql.ForcePromotion(v.Record) && v.IsHeldUpByWitness(w.Problem(v.Record)):
		return i.forceAlone(ctx, v)
	case !i.hasWrittenRecord(v):
		return w, nil
	case step == postgresql.RenewNonce:
		return i.renewNonce(ctx, v, w)
	case step == postgresql.RemoveNonce:
		return w, i.removeNonce(ctx, v)
	case step == postgresql.RepairWitness:
		w.Reply = i.askWitness(ctx, v, nonce.Swap, w.Nonce(), v.Record.Nonce)
	}
	return w, nil
}

// renewNonce gives the record a new nonce, and then swaps the witness's for it. In the other order, one node could
// continue with the new nonce while the other still has a record without one.
//
// The swap is not repeated if its result is unknown. The peer may have used the new nonce by then, and the witness may
// have been erased again. The next monitor renews the nonce instead.
func (i *instance) renewNonce(ctx context.Context, v *view, w postgresql.Witness) (postgresql.Witness, error) {
	// The DC checks the level too, unless it is the node that is too old.
	if v.Record.Nonce == "" && i.featureLevel(ctx) < dbrecord.NonceLevel {
		return w, nil
	}
	next := v.Record
	next.Nonce = v.Record.RenewedNonce(i.host.randomText(), i.host.randomText())
	if err := i.writeSharedRecord(ctx, v, next); err != nil {
		return w, err
	}
	w.Reply = i.askWitness(ctx, v, nonce.Swap, w.Nonce(), next.Nonce)
	return w, nil
}

// removeNonce stores the record without a nonce on both disks. Both nodes then work without the witness.
func (i *instance) removeNonce(ctx context.Context, v *view) error {
	old, next := v.Record.Nonce, v.Record
	next.Nonce = ""
	if err := i.writeSharedRecord(ctx, v, next); err != nil {
		return err
	}
	i.deleteNonce(ctx, v, old)
	return nil
}

// forceAlone lets a running primary continue although the witness does not confirm its record, on an administrator's
// order. Like a forced promotion, it leaves the peer's data behind.
func (i *instance) forceAlone(ctx context.Context, v *view) (postgresql.Witness, error) {
	i.logf("continuing alone on request, although acknowledged commits may be missing")
	next := v.Record
	next.Overrides++
	next.Standbys = nil
	if err := i.writeRecord(ctx, v, next); err != nil {
		return postgresql.Witness{}, err
	}
	return i.readWitness(ctx, v), errors.Join(i.makeCommitsWait(v, nil), i.storeOrigin(v.Record))
}
