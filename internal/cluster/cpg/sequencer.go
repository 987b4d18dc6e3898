package cpg

import (
	"maps"
	"slices"

	"gpcs/internal/cluster/membership"
)

// sequencer is the state that the DC keeps for one view.
type sequencer struct {
	// reports holds the Report of each member that has sent one.
	reports map[uint32]*Report
	// begins holds the Begin for each member. It is nil until all members have reported, and does not change afterwards.
	begins map[uint32]*Begin
	// started is set when all members are ready and the view begins. The DC orders entries only after that.
	started bool
	// progress holds the highest Message.Progress of each member, including the DC.
	progress map[uint32]uint64
	// lastTickProgress is a copy of progress from the last tick. retransmit uses it to find members that are stuck.
	lastTickProgress map[uint32]uint64
	// stable is the sequence number up to which all members have applied the entries. It never decreases.
	stable uint64
}

// minProgress returns the progress of the slowest member.
func (l *sequencer) minProgress(v *membership.View) uint64 {
	least := l.progress[v.Members[0].ID]
	for _, m := range v.Members {
		least = min(least, l.progress[m.ID])
	}
	return least
}

func (l *sequencer) busy(progress uint64) bool {
	if !l.started {
		return true
	}
	for _, n := range l.progress {
		if n != progress {
			return true
		}
	}
	return false
}

// handleAsDC processes the parts of a message that are meant for the DC: a report, progress and offered entries.
func (c *Core) handleAsDC(from uint32, m Message) []Effect {
	l := c.sequencer
	var effects []Effect
	if m.Report != nil && slices.Contains(c.view.Members, m.Report.From) {
		if l.begins != nil {
			effects = c.send(from, Message{Begin: l.begins[from]})
		} else if l.reports[from] = m.Report; len(l.reports) == len(c.view.Members) {
			effects = c.planBegin()
		}
	}
	if m.Progress > l.progress[from] {
		l.progress[from] = m.Progress
		effects = append(effects, c.start()...)
		effects = append(effects, c.updateStable()...)
	}
	if m.Offer != nil && l.started {
		effects = append(effects, c.sequence(m.Offer)...)
	}
	return effects
}

// send sends a message to a member. A message to this node is processed at once.
func (c *Core) send(to uint32, m Message) []Effect {
	m.View = c.view.Ballot
	if to == c.self.ID {
		return c.Receive(to, m)
	}
	return []Effect{Send{to, m}}
}

// broadcast sends a message to all other members.
func (c *Core) broadcast(m Message) (effects []Effect) {
	for _, member := range c.view.Members {
		if member.ID != c.self.ID {
			effects = append(effects, c.send(member.ID, m)...)
		}
	}
	return effects
}

// planBegin determines each member's previous view from the reports, and sends each member its Begin.
func (c *Core) planBegin() []Effect {
	l := c.sequencer
	// For each previous view, find the report with the most applied entries.
	ends := map[membership.Ballot]*Report{}
	for _, id := range slices.Sorted(maps.Keys(l.reports)) {
		r := l.reports[id]
		if end := ends[r.Begun]; r.Begun != (membership.Ballot{}) && (end == nil || r.Last > end.Last) {
			ends[r.Begun] = r
		}
	}
	next := Begin{View: c.view, From: map[uint32]membership.Ballot{}, LastByNode: map[uint32]uint64{}}
	groups := map[string][]Process{}
	for id, r := range l.reports {
		next.From[id] = r.Begun
		if ends[r.Ready] != nil {
			next.From[id] = r.Ready // another member began the view that this member was ready for
		}
		end := ends[next.From[id]]
		if end == nil {
			continue // the member has not been in a view yet
		}
		next.LastByNode[id] = end.LastByNode[id]
		for _, g := range end.Groups {
			for _, p := range g.Processes {
				if p.Node == id {
					groups[string(g.Group)] = append(groups[string(g.Group)], p)
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		slices.SortFunc(groups[name], compare)
		next.Groups = append(next.Groups, Members{[]byte(name), groups[name]})
	}
	l.begins = map[uint32]*Begin{}
	for id, r := range l.reports {
		b := next
		if end := ends[b.From[id]]; end != nil {
			missing := end.Last
			if r.Begun == b.From[id] {
				missing -= r.Last
			}
			b.Tail = end.Retained[len(end.Retained)-min(int(missing), len(end.Retained)):]
		}
		l.begins[id] = &b
	}
	var effects []Effect
	for _, m := range c.view.Members {
		effects = append(effects, c.send(m.ID, Message{Begin: l.begins[m.ID]})...)
	}
	return effects
}

// start begins the view on the DC if all members are ready, and tells them to begin it too.
func (c *Core) start() []Effect {
	l := c.sequencer
	if l.started || l.begins == nil || c.progress() == 0 || l.minProgress(c.view) == 0 {
		return nil
	}
	l.started = true
	effects := c.begin()
	l.progress[c.self.ID], c.reportedProgress = c.progress(), c.progress()
	effects = append(effects, c.broadcast(Message{First: 1})...)
	return append(effects, c.offer(c.unordered)...)
}

// sequence assigns sequence numbers to offered entries, applies them and broadcasts them. It skips any entry that is
// not the next one from its node.
func (c *Core) sequence(offered []Entry) []Effect {
	var ordered []Entry
	var effects []Effect
	first := c.lastApplied + 1
	for _, e := range offered {
		if e.N == c.lastByNode[e.From.Node]+1 {
			effects = append(effects, c.apply(e)...)
			ordered = append(ordered, e)
		}
	}
	c.sequencer.progress[c.self.ID], c.reportedProgress = c.progress(), c.progress()
	if ordered == nil {
		return effects
	}
	effects = append(effects, c.broadcast(Message{First: first, Entries: ordered, Stable: c.sequencer.stable})...)
	return append(effects, c.updateStable()...)
}

// updateStable discards the entries that all members have. If no other entries remain, it tells the members to discard
// them too.
func (c *Core) updateStable() []Effect {
	l := c.sequencer
	if least := l.minProgress(c.view); l.started && least > l.stable+2 {
		l.stable = least - 2
		c.prune(l.stable)
		if l.stable == c.lastApplied {
			return c.broadcast(Message{First: c.lastApplied + 1, Stable: l.stable})
		}
	}
	return nil
}

// retransmit resends the missing Begin or entries to each member that is behind and has made no progress since the last
// tick.
func (c *Core) retransmit() (effects []Effect) {
	l := c.sequencer
	for _, m := range c.view.Members {
		progress := l.progress[m.ID]
		if m.ID == c.self.ID || progress != l.lastTickProgress[m.ID] || progress == c.progress() {
			continue
		}
		switch {
		case progress == 0 && l.begins != nil:
			effects = append(effects, c.send(m.ID, Message{Begin: l.begins[m.ID]})...)
		case progress > 0 && l.started:
			first := max(progress, 2) - 1
			message := Message{First: first, Stable: l.stable}
			if missing := c.retained[len(c.retained)-min(len(c.retained), int(c.lastApplied-first+1)):]; len(missing) > 0 {
				message.Entries = splitBatches(missing)[0] // the rest follows on later ticks
			}
			effects = append(effects, c.send(m.ID, message)...)
		}
	}
	l.lastTickProgress = maps.Clone(l.progress)
	return effects
}
