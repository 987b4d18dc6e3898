package replica

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

// minRecent is the minimum number of applied requests that are remembered to detect duplicates. It covers several
// seconds at the highest request rate, because a node repeats a request one second after its response was lost.
const minRecent = 2048

// maxUnsharedIDs is the maximum number of request ids that an unshared patch lists.
const maxUnsharedIDs = 256

// maxStoredRecent is the maximum number of applied requests that are stored with the CIB.
const maxStoredRecent = 64

// Core is one node's state in the replication protocol. It is not safe for concurrent use.
type Core struct {
	cfg Config
	// doc is this node's CIB. It is replaced by setCIB and never modified in place.
	doc *cib.Document
	// lineage is the lineage of doc. See precedence.go.
	lineage membership.Lineage
	// fallback is the lineage that doc had before it took the ballot of a view with both nodes of a two-node cluster.
	// takeBallot sets it. It is cleared when both nodes are known to have stored that ballot, and when the lineage is
	// raised for any other reason. Until then, a reboot restores it. See revertUnconfirmedBallot.
	fallback membership.Lineage
	// ballotSeq is, on a member, the sequence number of the change with which doc took the view's ballot. Enter resets it
	// to 0.
	ballotSeq int64
	// digest caches the digest of doc. setCIB clears it, and Stamp computes it on demand.
	digest string
	// requiredLevel caches the result of RequiredLevel for the CIB levelOf.
	requiredLevel int
	levelOf       *cib.Document
	// recent lists the latest requests that were applied to doc, oldest first. It prevents a repeated request from
	// being applied twice.
	recent []Applied
	// recentByID indexes recent. It is nil until appliedVersion builds it, and is reset whenever recent is replaced.
	recentByID map[string]cib.Version

	// ballotDeferred is true if the CIB was edited while this node was waiting to fence its peer. The CIB's lineage is
	// then raised to the view's ballot only when the fencing is recorded. Raising the lineage or loading another CIB
	// clears the flag. It survives a restart of the daemon, but not a reboot, because a node that has rebooted may have
	// been fenced.
	ballotDeferred bool
	// staleMetadata is true if the metadata on disk has BallotDeferred or Fallback set from before a reboot. The next
	// Store clears it.
	staleMetadata bool
	// peerRebooted is true if PeerRebooted was received since this node last entered a view.
	peerRebooted bool
	// awaitsReservation is true until the DC knows that enough members have reserved the view's ballot; see reservation.go.
	awaitsReservation bool

	// unshared holds the completed patches of edits that other nodes may not have. The next three fields describe the newer
	// edits that are not yet part of a patch. clearUnshared resets all four.
	unshared Unshared
	// unsharedBase is the CIB before the first of those newer edits, or nil if there are none. recordUnshared sets it, and
	// foldUnshared turns it into a patch.
	unsharedBase *cib.Document
	// unsharedIDs holds the request ids of those edits, at most maxUnsharedIDs.
	unsharedIDs []string
	// unsharedSeq is the value of seq when the last of those edits was recorded in this view, or 0. The edits stay unshared
	// until the DC has announced that number in a Settled message.
	unsharedSeq int64
	// unsharedOrigin describes those edits. It is valid while unsharedBase is not nil.
	unsharedOrigin PatchOrigin
	// unsharedStored is true if all unshared edits have been included in a Store effect. recordUnshared clears it.
	unsharedStored bool
	// beforeUnconfirmed is the CIB before the oldest edit that this node does not know to be acknowledged with quorum, or nil.
	// New, recordUnshared and loadSnapshot set it. clearUnshared clears it, and so does a snapshot without unshared edits in a
	// view with quorum.
	beforeUnconfirmed *cib.Document

	// view is the current view. Enter sets it, and Close resets it to nil.
	view *membership.View
	// opened is true on the DC from Open until the view ends. The DC serves requests only in that time.
	opened bool
	// configSeq is, on the DC, the sequence number of the last change in this view that members must write to disk.
	configSeq int64
	// seq is the sequence number of the last change in this view that doc contains. Enter resets it to 0.
	seq int64
	// needsSnapshot is true on a member from a failed patch until a snapshot is loaded or the view ends. The member ignores
	// patches and sends no acknowledgements in that time.
	needsSnapshot bool
	// lastFetchTick is the tick at which the last Fetch was sent.
	lastFetchTick int

	// storeRequested is Store.N of the last requested write, and storeCompleted is Store.N of the last successful
	// write. The disk is up to date if they are equal.
	storeRequested int
	storeCompleted int
	// storedLineage is Store.Lineage of the last requested write, or the initial lineage before the first write.
	storedLineage membership.Lineage
	// durableSeq is the sequence number up to which all configuration changes of this view are on disk. It is -1 until the
	// CIB with which the view began is on disk.
	durableSeq int64
	// storeError is the error of the last write, or "" if it succeeded. storeFailedTick is the tick of that failure, or of
	// the last retry.
	storeError      string
	storeFailedTick int

	// waiting holds the requests of this node's clients until they are answered or cancelled. They survive view changes.
	waiting []*request
	// dc is the DC's state for the current view. It is nil on other members and between views.
	dc      *dcState
	nowTick int      // ticks since the start
	out     []Effect // effects of the current step
}

// request is a request from a client of this node that has not been answered yet.
type request struct {
	id              string
	change          *txn.Request      // nil for a read
	sentTick        int               // tick of the last attempt to send it to a DC
	sentBytes       int               // total size of all transmissions
	view            membership.Ballot // view in which a DC last received it; zero if none has
	sentToEarlierDC bool              // the DC of an earlier view may have applied it
}

// markSent records that the request was passed to the DC of a view.
func (r *request) markSent(v *membership.View) {
	r.sentToEarlierDC = r.sentToEarlierDC || (r.view != membership.Ballot{} && r.view != v.Ballot)
	r.view = v.Ballot
}

func (r *request) size() int {
	n := 0
	if r.change != nil {
		for _, op := range r.change.Ops {
			n += len(op.XML)
		}
	}
	return n
}

// bytesPerRetry is how many bytes a busy member is assumed to parse, apply and serialize within Config.Retry.
const bytesPerRetry = 4 << 20

// retryTimeout returns how many ticks to wait for a response, given the bytes that were sent since the last response.
// The timeout grows with the size, because resending a large CIB would slow down a member that is still processing it.
func (c *Core) retryTimeout(bytes int) int { return c.cfg.Retry + c.cfg.Retry*(bytes/bytesPerRetry) }

// New returns a core that starts with the given CIB. The caller must not modify doc afterwards.
func New(cfg Config, doc *cib.Document, lineage membership.Lineage) *Core {
	c := &Core{cfg: cfg, doc: doc, lineage: lineage, recent: cfg.Recent, unshared: cfg.Unshared, unsharedStored: true}
	c.fallback, c.beforeUnconfirmed = cfg.Fallback, doc
	c.restoreLineage()
	c.ballotDeferred = cfg.BallotDeferred && cfg.Restarted && !c.isBlank()
	c.staleMetadata = cfg.BallotDeferred && !c.ballotDeferred
	if !cfg.Restarted {
		c.revertUnconfirmedBallot()
	}
	if c.storedLineage = c.lineage; cfg.IsUnstored {
		c.store() // the first step returns the effect
	}
	return c
}

// Document returns this node's current CIB. The caller must not modify it.
func (c *Core) Document() *cib.Document { return c.doc }

// BeforeUnconfirmed returns the CIB as it was before the edits that a partition with quorum may lack, or nil if there are none.
// The initial CIB counts as unconfirmed, because it may have such edits of an earlier daemon. The caller must not modify the result.
func (c *Core) BeforeUnconfirmed() *cib.Document { return c.beforeUnconfirmed }

// Stamp returns the stamp that identifies this node's CIB.
func (c *Core) Stamp() membership.Stamp {
	if c.digest == "" {
		c.digest = c.doc.FinalDigest()
	}
	return membership.Stamp{Lineage: c.lineage, Version: c.doc.Version(), Digest: c.digest}
}

// Snapshot encodes the CIB with its lineage, recent requests and unshared patches, for transfer to another member.
func (c *Core) Snapshot() []byte {
	return snapshot{Lineage: c.lineage, Text: string(c.doc.Final()), Recent: c.recent, Unshared: c.Unshared(),
		UnsharedSeq: c.unsharedSeq, Fallback: c.fallback}.encode()
}

// Step processes one event and returns the effects that the caller must execute, in order. now is the wall-clock time,
// which is used for cib-last-written and for By.At.
func (c *Core) Step(ev Event, now time.Time) []Effect {
	switch ev := ev.(type) {
	case Submit:
		c.submit(&request{id: ev.Request.ID, change: &ev.Request}, now)
	case Read:
		c.submit(&request{id: ev.ID}, now)
	case Cancel:
		c.removeRequest(ev.ID)
	case Enter:
		c.enter(ev)
	case Open:
		c.open(now)
	case Close:
		c.view, c.dc, c.opened, c.needsSnapshot = nil, nil, false, false
	case Adopt:
		c.loadSnapshot(ev.Document)
	case PeerRebooted:
		c.peerRebooted = true
		if c.raiseAsSurvivor() {
			c.store()
		}
	case Receive:
		c.receive(ev.From, ev.Message, now)
	case Stored:
		c.onStored(ev)
	case Tick:
		c.tick(now)
	}
	_, ticked := ev.(Tick)
	c.checkReservation(ticked, now)
	c.checkStep()
	out := c.out
	c.out = nil
	return out
}

func (c *Core) emit(e Effect) { c.out = append(c.out, e) }

func (c *Core) send(to uint32, m Message) { c.emit(Send{To: to, Message: m}) }

// Configure applies new quorum settings.
func (c *Core) Configure(votes quorum.Config) { c.cfg.Quorum = votes }

func (c *Core) isDC() bool { return c.view != nil && c.view.DC == c.cfg.Self }

func (c *Core) enter(ev Enter) {
	c.view, c.dc, c.opened, c.needsSnapshot, c.seq, c.configSeq = ev.View, nil, false, false, 0, 0
	c.peerRebooted, c.ballotSeq = false, 0
	if ev.Document != nil && !c.loadSnapshot(ev.Document) {
		c.fetch()
	}
	c.foldUnshared()
	c.awaitsReservation = c.view.Quorum.Quorate && !c.isBallotSafe(c.view.Unreserved)
	if c.awaitsReservation || c.raiseOnEntry() || c.staleMetadata {
		c.store() // if awaitsReservation is set, this write only tests whether the disk reports an error
	}
	if c.durableSeq = 0; c.storeRequested > c.storeCompleted {
		c.durableSeq = -1
	}
	if c.isDC() {
		c.dc = newDCState(c.view)
		c.recordAck(c.cfg.Self, c.currentAck())
		return
	}
	c.acknowledge()
	for _, r := range c.waiting {
		c.forward(r)
	}
}

func (c *Core) open(now time.Time) {
	if !c.isDC() {
		return
	}
	c.opened = true
	for _, r := range c.waiting {
		r.markSent(c.view)
		c.serve(c.cfg.Self, r.id, r.change, now)
	}
	c.serveHeld(now)
	c.completePending()
}

func (c *Core) serveHeld(now time.Time) {
	held := c.dc.held
	c.dc.held = nil
	for _, h := range held {
		c.serve(h.from, h.id, h.change, now)
	}
}

// loadSnapshot replaces this node's CIB with a snapshot and requests a write to disk. It returns false if the snapshot
// cannot be parsed.
func (c *Core) loadSnapshot(data []byte) bool {
	var s snapshot
	if err := json.Unmarshal(data, &s); err != nil {
		return false
	}
	doc, err := cib.Parse([]byte(s.Text))
	if err != nil {
		return false
	}
	c.resubmitPositions(doc)
	c.unshared = c.discardFor(doc, s.Recent, s.Unshared)
	c.lineage, c.fallback, c.recent, c.recentByID = s.Lineage, s.Fallback, s.Recent, nil
	c.unsharedBase, c.unsharedIDs, c.unsharedSeq, c.ballotDeferred = nil, nil, s.UnsharedSeq, false
	if c.beforeUnconfirmed = cmp.Or(c.beforeUnconfirmed, c.doc); len(c.unshared) == 0 && c.view != nil && c.view.Quorum.Quorate {
		c.beforeUnconfirmed = nil
	}
	c.setCIB(Changed{Doc: doc})
	c.store()
	return true
}

// setCIB replaces this node's CIB and emits the Changed effect.
func (c *Core) setCIB(to Changed) {
	to.Doc.Share()
	c.doc, c.digest = to.Doc, ""
	c.emit(to)
}

// advance replaces this node's CIB with the result of a change. It stores the CIB if its configuration, its ballot
// or the confirmed position of a database has changed.
func (c *Core) advance(id string, to Changed) {
	config, edit := configChanged(c.doc, to.Doc), isEdit(c.doc, to.Doc, to.By)
	if edit {
		c.recordUnshared(id, to.Seq, to.By)
	}
	c.addRecent(Applied{ID: id, Version: to.Doc.Version(), Automatic: config && !edit})
	raises := edit || !to.By.Automatic && ticketsChanged(c.doc, to.Doc)
	needsDisk := config || dbrecord.PositionsChanged(c.doc, to.Doc)
	c.setCIB(to)
	if c.raiseOnChange(raises) || needsDisk {
		c.store()
	}
}

// store emits a Store effect for the current CIB.
func (c *Core) store() { c.storeWith(c.lineage) }

// storeWith emits a Store effect for the current CIB with the given lineage.
func (c *Core) storeWith(lineage membership.Lineage) {
	c.storeRequested++
	c.storedLineage = lineage
	c.doc.Final() // serialize the CIB before handing it to the writer goroutine
	u := c.unshared
	if c.view == nil || !c.isSharedView() {
		u = c.Unshared()
		c.unsharedStored = true
	}
	c.staleMetadata = false
	c.emit(Store{
		N: c.storeRequested, Doc: c.doc, Lineage: lineage, Recent: configChanges(c.recent), Unshared: u,
		BallotDeferred: c.ballotDeferred, Fallback: c.fallback,
	})
}

// configChanges returns the newest configuration changes in a list of requests, at most maxStoredRecent. It also returns the
// very first change of the CIB; see hasOtherOrigin.
func configChanges(requests []Applied) []Applied {
	out := make([]Applied, 0, min(len(requests), maxStoredRecent+1))
	for _, a := range slices.Backward(requests) {
		if a.Version.NumUpdates == 0 && len(out) < maxStoredRecent || a.Version == firstChange {
			out = append(out, a)
		}
	}
	slices.Reverse(out)
	return out
}

func (c *Core) addRecent(a Applied) {
	c.recent = append(c.recent, a)
	if c.recentByID != nil {
		c.recentByID[a.ID] = a.Version
	}
	if len(c.recent) >= 2*minRecent { // trim rarely, because it copies the list
		// Status updates must not evict the configuration changes from the list, because those are used to detect
		// diverged CIBs.
		cut := len(c.recent) - minRecent
		c.recent, c.recentByID = append(configChanges(c.recent[:cut]), c.recent[cut:]...), nil
	}
}

// appliedVersion returns the CIB version that a recent request produced. It returns false if the request is not among
// the recent ones.
func (c *Core) appliedVersion(id string) (cib.Version, bool) {
	if c.recentByID == nil {
		c.recentByID = make(map[string]cib.Version, len(c.recent))
		for _, a := range c.recent {
			c.recentByID[a.ID] = a.Version
		}
	}
	v, done := c.recentByID[id]
	return v, done
}

// submit registers a client's request. The DC of an open view serves it at once, and other members forward it to the
// DC.
func (c *Core) submit(r *request, now time.Time) {
	c.waiting = append(c.waiting, r)
	switch {
	case c.isDC() && c.opened:
		r.markSent(c.view)
		c.serve(c.cfg.Self, r.id, r.change, now)
		c.completePending()
	case !c.isDC():
		c.forward(r)
	}
}

func (c *Core) forward(r *request) {
	r.sentTick = c.nowTick
	if c.view != nil {
		r.markSent(c.view)
		r.sentBytes += r.size()
		c.send(c.view.DC, Message{Kind: Forward, ID: r.id, Request: r.change})
	}
}

// removeRequest removes a request from c.waiting and returns it, or returns nil if it was not there.
func (c *Core) removeRequest(id string) *request {
	i := slices.IndexFunc(c.waiting, func(r *request) bool { return r.id == id })
	if i < 0 {
		return nil
	}
	r := c.waiting[i]
	c.waiting = append(c.waiting[:i:i], c.waiting[i+1:]...)
	return r
}

// reply emits the response to a client of this node. If a change fails after it was also sent to an earlier DC, the
// error includes txn.ErrMayBeApplied. The earlier DC may have applied the change before its response was lost.
func (c *Core) reply(r Reply) {
	pending := c.removeRequest(r.ID)
	if pending == nil {
		return
	}
	if r.Err != nil && pending.change != nil && pending.sentToEarlierDC {
		r.Err = fmt.Errorf("%w; %w", r.Err, txn.ErrMayBeApplied)
	}
	c.emit(r)
}

func (c *Core) tick(now time.Time) {
	c.nowTick++
	if c.storeError != "" && c.nowTick-c.storeFailedTick >= c.cfg.Retry {
		c.storeFailedTick = c.nowTick
		c.storeWith(c.storedLineage)
	}
	if c.view == nil {
		return
	}
	if c.isDC() {
		c.resyncLaggingMembers()
		return
	}
	if c.needsSnapshot && c.nowTick-c.lastFetchTick >= c.cfg.Retry {
		c.fetch()
	}
	for _, r := range c.waiting {
		if c.nowTick-r.sentTick >= c.retryTimeout(r.sentBytes) {
			c.forward(r)
		}
	}
}

func (c *Core) receive(from uint32, m Message, now time.Time) {
	switch m.Kind {
	case Forward:
		c.onForward(from, m, now)
	case Result:
		c.onResult(m)
	default:
		if c.view == nil || m.Ballot != c.view.Ballot {
			return
		}
		ballot := c.lineage.Ballot
		switch m.Kind {
		case Patch:
			c.onPatch(m)
		case Snapshot:
			c.onSnapshot(m)
		case Ack:
			c.onAck(from, m)
		case Fetch:
			c.onFetch(from)
		case Settled:
			if from == c.view.DC {
				c.onSettled(m.Seq)
			}
		}
		if c.lineage.Ballot != ballot {
			c.ballotSeq = c.seq
		}
	}
}
