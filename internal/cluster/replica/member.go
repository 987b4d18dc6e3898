package replica

import (
	"gpcs/internal/cib"
)

// onPatch applies the next change of the view. Whatever does not fit leads to
// fetching the whole document.
func (c *Core) onPatch(m Message) {
	if c.isDC() || c.broken {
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

func (c *Core) apply(m Message) bool {
	if m.Diff == "" {
		if m.Raise && c.awaitsReservation {
			c.raiseReserved()
		} else if m.Raise && c.raiseOnChange(true) {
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

// change applies the result of a patch.
func (c *Core) change(m Message, next *cib.Document, diff *cib.Element) {
	c.advance(m.ID, Changed{Doc: next, Diff: diff, By: m.By, Seq: m.Seq})
}

func (c *Core) fetch() {
	c.broken, c.fetched = true, c.now
	c.send(c.view.DC, Message{Kind: Fetch, Ballot: c.view.Ballot, Seq: c.seq})
}

func (c *Core) onSnapshot(m Message) {
	if c.isDC() {
		return
	}
	if m.Seq <= c.seq && !c.broken {
		c.acknowledge() // the DC did not hear of it
		return
	}
	if !c.load(m.Document) {
		return // asked for again at a tick
	}
	c.seq, c.broken, c.awaitsReservation = m.Seq, false, false // the snapshot has the DC's lineage
	c.acknowledge()
}

// ackNow says what this node has of the view's changes.
func (c *Core) ackNow() Message {
	if c.storing == c.stored {
		c.durable = c.seq
	}
	return Message{Kind: Ack, Ballot: c.view.Ballot, Seq: c.seq, Durable: c.durable, Error: c.failing, Reserved: c.hasReservedLate()}
}

// acknowledge tells the DC, which may be this node, what is here.
func (c *Core) acknowledge() {
	if c.view == nil || c.broken {
		return
	}
	if c.isDC() {
		c.note(c.cfg.Self, c.ackNow())
		c.settle()
		return
	}
	c.send(c.view.DC, c.ackNow())
}

// onStored counts what is on the disk. A failure is told to the DC and tried
// again at a tick.
func (c *Core) onStored(ev Stored) {
	if ev.Err != "" {
		c.failing, c.failed = ev.Err, c.now
		c.acknowledge()
		return
	}
	c.stored, c.failing = max(c.stored, ev.N), ""
	c.acknowledge()
}

func (c *Core) onResult(m Message) {
	r := Reply{ID: m.ID, Version: m.Version}
	switch {
	case m.Error != "":
		r.Err = fault{m.Error, faults[m.Code]}
	case m.Document != nil:
		doc, err := cib.Parse(m.Document)
		if err != nil {
			return // asked again at a tick
		}
		r.Doc = doc
	}
	c.answer(r)
}
