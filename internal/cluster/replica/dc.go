package replica

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
)

// dcState is the state that the DC keeps for one view. It is discarded when the view ends.
type dcState struct {
	// pending holds the requests that were served but are not yet acknowledged by enough members, in sequence order.
	pending []*entry
	// held holds the requests that arrived before the view was open, or that wait for the ballot reservation. serveHeld
	// empties it.
	held []heldRequest
	// progress holds each member's last acknowledgement, including the DC's own. Entries start at -1.
	progress map[uint32]progress
	// lastProgressTick is the start of each member's retry timeout. It is reset when the member makes progress, is sent a
	// snapshot, or is sent a patch while it is up to date.
	lastProgressTick map[uint32]int
	// inFlight holds the large messages that each member has not acknowledged. They extend its retry timeout.
	inFlight map[uint32][]largeMessage
	// storeErrors holds the disk error in each member's last acknowledgement. Healthy members have no entry.
	storeErrors map[uint32]string
	// safeSeq is the sequence number up to which the configuration is on enough disks. It is -1 until the view's
	// initial CIB is on enough disks.
	safeSeq int64
	// announcedSeq is the last safeSeq that was sent to the members in a Settled message.
	announcedSeq int64

	// unreserved lists the members in View.Unreserved that have not reported a reservation since.
	unreserved []uint32
}

// entry is a change or a read that not enough members have acknowledged yet.
type entry struct {
	id            string
	seq           int64      // sequence number that members must acknowledge
	needsDisk     bool       // an acknowledgement counts only if the member has the change on disk
	record        recordRule // see isRecordDurable
	minDurableSeq int64      // for a read: the sequence number up to which the configuration must be on disk
	version       cib.Version
	read          *cib.Document // the result of a read; nil for a change
	waiters       []uint32      // nodes that wait for the response
}

type heldRequest struct {
	from   uint32
	id     string
	change *txn.Request
}

// progress holds the last sequence numbers that a member has applied and has written to disk.
type progress struct{ applied, durable int64 }

// largeMessage is a patch or snapshot that takes a member noticeable time to process.
type largeMessage struct {
	seq        int64
	bytes      int
	isSnapshot bool
}

func (d *dcState) recordSent(to uint32, l largeMessage) {
	if l.bytes > bytesPerRetry/64 {
		d.inFlight[to] = append(d.inFlight[to], l)
	}
}

// inFlightBytes returns the total size of the large messages that a member has not acknowledged, and whether one of
// them is a snapshot.
func (d *dcState) inFlightBytes(to uint32) (bytes int, hasSnapshot bool) {
	for _, l := range d.inFlight[to] {
		bytes, hasSnapshot = bytes+l.bytes, hasSnapshot || l.isSnapshot
	}
	return bytes, hasSnapshot
}

func newDCState(v *membership.View) *dcState {
	d := &dcState{progress: map[uint32]progress{}, lastProgressTick: map[uint32]int{},
		inFlight: map[uint32][]largeMessage{}, storeErrors: map[uint32]string{}, safeSeq: -1, announcedSeq: -1}
	d.unreserved = slices.Clone(v.Unreserved)
	for _, id := range v.IDs() {
		d.progress[id] = progress{-1, -1}
	}
	return d
}

func (c *Core) onForward(from uint32, m Message, now time.Time) {
	if !c.isDC() || !c.view.Has(from) {
		return // the sender repeats the request in the next view
	}
	id := m.ID
	if m.Request != nil {
		id = m.Request.ID
	}
	if !c.opened {
		c.dc.held = append(c.dc.held, heldRequest{from, id, m.Request})
		return
	}
	c.serve(from, id, m.Request, now)
	c.completePending()
}

// serve executes a request on the DC. A request that is pending or was already applied is not applied again.
func (c *Core) serve(from uint32, id string, change *txn.Request, now time.Time) {
	if !invariant.Check(c.isDC() && c.opened, "only the DC of an open view reads or changes the CIB for a client") {
		return // the client's node repeats the request when a view opens
	}
	for _, e := range c.dc.pending {
		if e.id == id {
			if !slices.Contains(e.waiters, from) {
				e.waiters = append(e.waiters, from)
			}
			return
		}
	}
	_, applied := c.appliedVersion(id)
	if (change == nil || applied && change.Client != controllerClient) && c.holdForReservation(heldRequest{from, id, change}, nil) {
		return
	}
	if change == nil {
		c.seq++
		c.queue(&entry{id: id, version: c.doc.Version(), read: c.doc, minDurableSeq: c.configSeq, waiters: []uint32{from}})
		c.broadcast(Message{ID: id, Version: c.doc.Version()})
		return
	}
	if v, done := c.appliedVersion(id); done {
		e := &entry{id: id, needsDisk: true, record: recordRuleOf(change.Ops), version: v, waiters: []uint32{from}}
		c.confirm(e, v.NumUpdates == 0 && change.Client != controllerClient && !change.Automatic)
		return
	}
	c.serveChange(from, id, change, now)
}

// serveChange applies a new request on the DC, unless it fails or has to wait.
func (c *Core) serveChange(from uint32, id string, change *txn.Request, now time.Time) {
	next, err := c.doc, error(txn.ErrViewChanged)
	if change.AppliesInView(c.view.Ballot.String(), c.view.DC) {
		next, err = applyChange(c.doc, change.Stamped(now), now)
	}
	isRecord := err == nil && configChanged(c.doc, next) && dbrecord.IsWrite(change.Ops)
	if isRecord {
		next, err = dbrecord.AsStatusChange(c.doc, next)
		isRecord = err == nil && configChanged(c.doc, next)
	}
	if err == nil && configChanged(c.doc, next) {
		err = c.checkStorable()
	}
	if err == nil && c.holdForReservation(heldRequest{from, id, change}, next) {
		return
	}
	record := notRecord
	if err == nil && isRecord {
		record = recordRuleOf(change.Ops)
		err = cmp.Or(c.checkRecordStorable(record), c.checkNonceLevel(next))
	}
	if err != nil {
		c.sendResult(from, Message{ID: id, Error: err.Error(), Code: codeOf(err)})
		return
	}
	if next == c.doc && change.View != "" {
		// Require acknowledgements, as for a read. They prove that a quorum of members was still in the request's view.
		c.seq++
		c.queue(&entry{id: id, version: c.doc.Version(), waiters: []uint32{from}})
		c.broadcast(Message{ID: id, Version: c.doc.Version()})
		return
	}
	if next == c.doc {
		c.queue(&entry{id: id, version: c.doc.Version(), waiters: []uint32{from}})
		return
	}
	e := &entry{id: id, record: record, version: next.Version(), waiters: []uint32{from}}
	c.commit(e, next, By{At: now.UnixMilli(), User: change.User, Client: change.Client, Origin: change.Origin,
		Command: change.Command, Reason: change.Reason, Undoes: change.Undoes, Invocation: change.Invocation,
		Automatic: change.Automatic})
}

// confirm responds to a request that was applied in an earlier view, once enough members of the current view have its
// result. An edit is durable only under the current view's ballot, so it is treated as the view's first change.
func (c *Core) confirm(e *entry, edit bool) {
	if !edit || !c.raiseOnChange(true) {
		c.queue(e)
		return
	}
	c.store()
	c.seq++
	c.configSeq = c.seq
	c.queue(e)
	c.broadcast(Message{ID: e.id, Version: c.doc.Version(), Raise: true})
}

func configChanged(old, next *cib.Document) bool {
	a, b := old.Version(), next.Version()
	return a.AdminEpoch != b.AdminEpoch || a.Epoch != b.Epoch
}

// commit replaces the DC's CIB with next and sends the patch to the members.
func (c *Core) commit(e *entry, next *cib.Document, by By) {
	diff := cib.ExactDiff(c.doc, next) // the members compare digests, which depend on the order of attributes
	m := Message{ID: e.id, Version: next.Version(), Diff: string(cib.PrintPatch(diff)), By: by}
	config := configChanged(c.doc, next)
	e.needsDisk = config || dbrecord.PositionsChanged(c.doc, next)
	c.seq++
	c.advance(e.id, Changed{Doc: next, Diff: diff, By: by, Seq: c.seq})
	if config {
		m.Digest, c.configSeq = c.Stamp().Digest, c.seq
	}
	c.queue(e)
	c.broadcast(m)
}

func (c *Core) queue(e *entry) {
	e.seq = c.seq
	c.dc.pending = append(c.dc.pending, e)
	c.recordAck(c.cfg.Self, c.currentAck())
}

func (c *Core) broadcast(m Message) {
	m.Kind, m.Ballot, m.Seq = Patch, c.view.Ballot, c.seq
	for _, id := range c.view.IDs() {
		if id == c.cfg.Self {
			continue
		}
		if h := c.dc.progress[id]; h.applied >= c.seq-1 {
			c.dc.lastProgressTick[id] = c.nowTick // the member was idle, so its timeout starts now
		}
		c.dc.recordSent(id, largeMessage{c.seq, len(m.Diff), false})
		c.send(id, m)
	}
}

func (c *Core) sendResult(to uint32, m Message) {
	m.Kind = Result
	if to == c.cfg.Self {
		c.onResult(m)
		return
	}
	c.send(to, m)
}

func (c *Core) onAck(from uint32, m Message) {
	if c.isDC() && c.view.Has(from) && c.isPlausible(m) {
		c.recordAck(from, m)
		c.completePending()
	}
}

// recordAck records a member's progress, reservation and disk error from its acknowledgement.
func (c *Core) recordAck(id uint32, m Message) {
	h := progress{m.Seq, m.Durable}
	if h != c.dc.progress[id] {
		c.dc.progress[id], c.dc.lastProgressTick[id] = h, c.nowTick
		c.dc.inFlight[id] = slices.DeleteFunc(c.dc.inFlight[id], func(l largeMessage) bool { return l.seq <= h.applied })
	}
	if m.Reserved {
		c.dc.unreserved = slices.DeleteFunc(c.dc.unreserved, func(other uint32) bool { return other == id })
	}
	if delete(c.dc.storeErrors, id); m.Error != "" {
		c.dc.storeErrors[id] = m.Error
	}
}

// isAckQuorum reports whether acknowledgements from these members are sufficient. If the view has a majority of all
// votes, the acknowledging members must also have a majority of all votes. Otherwise every member of the view must
// acknowledge.
func (c *Core) isAckQuorum(members []uint32) bool {
	if q := c.view.Quorum; q.Quorate && q.Majority {
		return c.cfg.Quorum.Total(members) >= q.Needed
	}
	return len(members) == len(c.view.Members)
}

// isStoredEnough reports whether the disks of the members for which stored is true are sufficient to acknowledge a change.
//
// A member whose disk has failed counts as absent, so that it cannot keep the others from changing the configuration or
// promoting a resource. If the remaining members are no longer an acknowledgement quorum, they must be at least half of
// the view, and all of them must have the change. Such a change stays unshared; see updateSafeSeq.
func (c *Core) isStoredEnough(stored func(id uint32) bool) bool {
	if c.isAckQuorum(c.filterMembers(stored)) {
		return true
	}
	working := c.filterMembers(c.hasWorkingDisk)
	return !c.isAckQuorum(working) && 2*len(working) >= len(c.view.Members) &&
		!slices.ContainsFunc(working, func(id uint32) bool { return !stored(id) })
}

// hasWorkingDisk reports whether a member has reported no disk error. Only the DC receives such reports.
func (c *Core) hasWorkingDisk(id uint32) bool { return c.dc == nil || c.dc.storeErrors[id] == "" }

// isAcknowledged reports whether enough members have applied an entry, and have stored it if necessary. For a read, they
// must have stored the returned configuration, unless too many disks have failed.
func (c *Core) isAcknowledged(e *entry) bool {
	applied := func(id uint32) bool { return c.dc.progress[id].applied >= e.seq }
	if !c.isAckQuorum(c.filterMembers(applied)) {
		return false
	}
	switch {
	case e.needsDisk:
		stored := func(id uint32) bool { return c.dc.progress[id].durable >= e.seq }
		return c.isStoredEnough(stored) && c.isRecordDurable(e.record, stored)
	case e.read != nil && c.checkStorable() == nil:
		return c.isStoredEnough(func(id uint32) bool { return applied(id) && c.dc.progress[id].durable >= e.minDurableSeq })
	}
	return true
}

// isShared returns the value of Reply.IsShared for an entry.
func (c *Core) isShared(e *entry) bool {
	return e.needsDisk && c.isSharedView() &&
		c.isAckQuorum(c.filterMembers(func(id uint32) bool { return c.dc.progress[id].durable >= e.seq }))
}

func (c *Core) filterMembers(keep func(id uint32) bool) []uint32 {
	return slices.DeleteFunc(c.view.IDs(), func(id uint32) bool { return !keep(id) })
}

// completePending responds to all pending requests that enough members have acknowledged. It fails the configuration
// changes that cannot be acknowledged because too many disks have failed.
func (c *Core) completePending() {
	if !c.opened {
		return
	}
	var left, done []*entry
	unapplied := false // true from the first entry that too few members have applied, because the entries are in order
	for _, e := range c.dc.pending {
		if !unapplied && c.isAcknowledged(e) || e.needsDisk && c.checkStorable() != nil ||
			c.checkRecordStorable(e.record) != nil {
			done = append(done, e)
		} else {
			left, unapplied = append(left, e), unapplied || !e.needsDisk && e.read == nil
		}
	}
	c.dc.pending = left
	c.updateSafeSeq()
	for _, e := range done {
		m := Message{ID: e.id, Version: e.version, Shared: c.isShared(e)}
		if !c.isAcknowledged(e) {
			err := fmt.Errorf("%w: it is in force as version %s but will be lost when these nodes stop: %s",
				ErrNotStored, e.version, c.describeStoreErrors())
			m.Error, m.Code = err.Error(), codeOf(err)
		}
		for _, to := range e.waiters {
			c.deliver(to, e, m)
		}
	}
}

func (c *Core) deliver(to uint32, e *entry, m Message) {
	switch {
	case e.read == nil:
	case to == c.cfg.Self:
		c.reply(Reply{ID: e.id, Version: e.version, Doc: e.read})
		return
	case m.Document == nil:
		m.Document = e.read.Final()
	}
	c.sendResult(to, m)
}

// checkStorable returns an error if too few members have a working disk to acknowledge a configuration change.
func (c *Core) checkStorable() error {
	if c.isStoredEnough(c.hasWorkingDisk) {
		return nil
	}
	return fmt.Errorf("%w and was refused: %s", ErrNotStored, c.describeStoreErrors())
}

func (c *Core) describeStoreErrors() string {
	var list []string
	for _, id := range slices.Sorted(maps.Keys(c.dc.storeErrors)) {
		list = append(list, fmt.Sprintf("node '%s': %s", c.cfg.Name(id), c.dc.storeErrors[id]))
	}
	return strings.Join(list, "; ")
}

// updateSafeSeq advances safeSeq on the DC once enough members have the whole configuration on disk, including the CIB
// with which the view began. An empty pending list is not sufficient, because a change also leaves that list when it
// fails with ErrNotStored.
func (c *Core) updateSafeSeq() {
	if c.dc.safeSeq == c.configSeq || slices.ContainsFunc(c.dc.pending, func(e *entry) bool { return e.needsDisk }) {
		return
	}
	if !c.awaitsReservation && c.isAckQuorum(c.filterMembers(func(id uint32) bool { return c.dc.progress[id].durable >= c.configSeq })) {
		c.dc.safeSeq = c.configSeq
		if c.unsharedSeq > 0 { // a member that is lost just after the response must know that the edit is confirmed
			c.announceSettled()
		}
		c.clearUnshared(c.seq)
		c.confirmBallot()
	}
}

// announceSettled sends safeSeq to the members if it has advanced. It runs when an edit is confirmed. Otherwise it runs once per
// tick, so one message covers several changes.
func (c *Core) announceSettled() {
	if !c.opened || c.dc.announcedSeq >= c.dc.safeSeq || !c.isSharedView() && !c.view.Quorum.Quorate {
		return
	}
	c.dc.announcedSeq = c.dc.safeSeq
	for _, id := range c.view.IDs() {
		if id != c.cfg.Self {
			c.send(id, Message{Kind: Settled, Ballot: c.view.Ballot, Seq: c.dc.safeSeq})
		}
	}
}

// resyncLaggingMembers runs on the DC at each tick. It announces settled changes, and sends a snapshot to each member
// that is behind and has made no progress within its retry timeout.
func (c *Core) resyncLaggingMembers() {
	c.announceSettled()
	for _, id := range c.view.IDs() {
		if !c.opened || c.dc.progress[id].applied >= c.seq {
			continue
		}
		if bytes, _ := c.dc.inFlightBytes(id); c.nowTick-c.dc.lastProgressTick[id] >= c.retryTimeout(bytes) {
			c.sendSnapshot(id)
		}
	}
}

// onFetch sends a snapshot to a member that has missed a patch, unless a large snapshot is still in flight to it.
func (c *Core) onFetch(from uint32) {
	if !c.isDC() || !c.view.Has(from) || from == c.cfg.Self {
		return
	}
	if bytes, hasSnapshot := c.dc.inFlightBytes(from); !hasSnapshot || c.nowTick-c.dc.lastProgressTick[from] >= c.retryTimeout(bytes) {
		c.sendSnapshot(from)
	}
}

// sendSnapshot sends the whole CIB to a member.
func (c *Core) sendSnapshot(id uint32) {
	data := c.Snapshot()
	c.dc.lastProgressTick[id] = c.nowTick
	c.dc.recordSent(id, largeMessage{c.seq, len(data), true})
	c.send(id, Message{Kind: Snapshot, Ballot: c.view.Ballot, Seq: c.seq, Document: data, Unraised: c.awaitsReservation})
}

// applyChange returns the CIB after a request. It keeps the entries of configured remote nodes in the same step, so that
// no version without them is ever stored.
func applyChange(doc *cib.Document, r txn.Request, now time.Time) (*cib.Document, error) {
	next, err := override.Apply(doc, r, now)
	if err != nil || !configChanged(doc, next) {
		return next, err
	}
	keep := remotenode.KeepOps(doc, next)
	if keep == nil {
		return next, nil
	}
	r.Ops = slices.Concat(r.Ops, keep)
	return override.Apply(doc, r, now)
}
