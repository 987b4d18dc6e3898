package replica

import "gpcs/internal/cib"

// onPatch applies the next change of the view on a member. If a patch is missing or does not apply, the member fetches
// the whole CIB.
func (c *Core) onPatch(m Message) {
	if c.isDC() || c.needsSnapshot {
		return
	}
	if m.Seq <= c.seq {
		c.acknowledge()
		return
	}
	if m.Seq != c.seq+1 || !c.apply(m) {
		c.fetch()
		return
	}
	c.seq = m.Seq
	c.acknowledge()
}

// apply applies a patch message. It reports whether the result has the DC's version and digest.
func (c *Core) apply(m Message) bool {
	if m.Diff == "" {
		switch {
		case !m.Raise:
		case m.ID == "": // sent by checkReservation; no edit has been made
			c.raiseReserved()
		case c.raiseOnChange(true):
			c.store()
		}
		return true
	}
	diff, err := cib.ParseElement([]byte(m.Diff))
	if err != nil {
		return false
	}
	next, err := cib.PatchDocument(c.doc, diff)
	if err != nil || next.Version() != m.Version {
		return false
	}
	if m.Digest != "" && next.FinalDigest() != m.Digest {
		return false
	}
	c.change(m, next, diff)
	c.digest = m.Digest
	return true
}

// change replaces this member's CIB with next, the result of applying the patch in m.
func (c *Core) change(m Message, next *cib.Document, diff *cib.Element) {
	c.advance(m.ID, Changed{Doc: next, Diff: diff, By: m.By, Seq: m.Seq})
}

func (c *Core) fetch() {
	c.needsSnapshot, c.lastFetchTick = true, c.nowTick
	c.send(c.view.DC, Message{Kind: Fetch, Ballot: c.view.Ballot, Seq: c.seq})
}

func (c *Core) onSnapshot(m Message) {
	if c.isDC() {
		return
	}
	if m.Seq <= c.seq && !c.needsSnapshot {
		c.acknowledge() // the DC has missed the acknowledgement
		return
	}
	if !c.loadSnapshot(m.Document) {
		return // tick repeats the Fetch
	}
	c.seq, c.needsSnapshot, c.awaitsReservation = m.Seq, false, m.Unraised
	c.acknowledge()
}

// currentAck returns an acknowledgement of the changes that this node has applied and stored. It first advances
// durableSeq if no write is outstanding.
func (c *Core) currentAck() Message {
	if c.storeRequested == c.storeCompleted {
		c.durableSeq = c.seq
	}
	return Message{Kind: Ack, Ballot: c.view.Ballot, Seq: c.seq, Durable: c.durableSeq, Error: c.storeError, Reserved: c.hasReservedLate()}
}

// acknowledge reports this node's progress to the DC, which may be this node.
func (c *Core) acknowledge() {
	if c.view == nil || c.needsSnapshot {
		return
	}
	if c.isDC() {
		c.recordAck(c.cfg.Self, c.currentAck())
		c.completePending()
		return
	}
	c.send(c.view.DC, c.currentAck())
}

// onStored records the result of a write and reports it to the DC. tick retries a failed write.
func (c *Core) onStored(ev Stored) {
	if ev.Err != "" {
		c.storeError, c.storeFailedTick = ev.Err, c.nowTick
		c.acknowledge()
		return
	}
	c.storeCompleted, c.storeError = max(c.storeCompleted, ev.N), ""
	c.acknowledge()
}

func (c *Core) onResult(m Message) {
	r := Reply{ID: m.ID, Version: m.Version, IsShared: m.Shared}
	switch {
	case m.Error != "":
		r.Err = remoteError{m.Error, errorsByCode[m.Code]}
	case m.Document != nil:
		doc, err := cib.Parse(m.Document)
		if err != nil {
			return // tick repeats the request
		}
		r.Doc = doc
	}
	c.reply(r)
}

// onSettled handles the DC's announcement that the changes up to seq are on enough disks.
func (c *Core) onSettled(seq int64) {
	c.clearUnshared(seq)
	if seq >= c.ballotSeq {
		c.confirmBallot()
	}
}
