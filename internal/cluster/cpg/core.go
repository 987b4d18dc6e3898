package cpg

import (
	"cmp"
	"maps"
	"slices"

	"gpcs/internal/cluster/membership"
)

// MaxWaiting limits the bytes of entries that are in flight: not yet ordered, or not yet received by all members. Above
// the limit, Open returns false, so senders wait for the slowest member.
const MaxWaiting = 4 << 20

// overhead is the number of bytes that each entry counts toward the size limits, in addition to its data.
const overhead = 256

func cost(e Entry) int { return len(e.Data) + overhead }

// Core is one node's state in the CPG protocol. It is not safe for concurrent use.
type Core struct {
	self membership.Peer

	// view is the view that this node entered last, or nil. It has begun only if its ballot equals begunBallot.
	view *membership.View
	// begunView is the last view that began on this node, and begunBallot is its ballot. Both are zero before the first.
	// begin sets them.
	begunBallot membership.Ballot
	begunView   *membership.View
	// lastApplied is the sequence number of the last applied entry of begunView. begin resets it to 0.
	lastApplied uint64
	// retained holds the applied entries that other members may still lack. It ends at lastApplied. prune removes the
	// entries that all members have.
	retained []Entry
	// groups holds the sorted members of each group. It has no entry for an empty group.
	groups map[string][]Process
	// lastByNode holds the highest Entry.N that was applied from each node. The DC uses it to reject duplicates and gaps.
	lastByNode map[uint32]uint64
	// ready is the Begin message of a view that this node has prepared but not yet begun. prepare sets it, and begin
	// clears it. It is kept when this node enters a later view, because other members may have begun the prepared view.
	ready *Begin

	// unordered holds the entries of local processes that have not been applied yet, oldest first. They are offered again
	// until a DC orders them.
	unordered []Entry
	// lastN is the Entry.N of the newest local entry.
	lastN uint64
	// pendingBytes is the total size, including overhead, of the entries in unordered and retained.
	pendingBytes int
	// unreportedBytes is the size, including overhead, of the entries applied since the last progress report to the DC.
	unreportedBytes int
	// reportedProgress is the last Message.Progress that was reported to the DC. Enter resets it to 0.
	reportedProgress uint64
	// oldestAtLastTick is the Entry.N of the oldest unordered entry at the last tick, or 0. If it is unchanged at the next
	// tick, the oldest entries are offered again.
	oldestAtLastTick uint64

	// sequencer is the DC's state for view. It is nil on other members.
	sequencer *sequencer
	// earlyReports holds, by sender, the reports for a view that this node has not entered yet. Enter processes them.
	earlyReports map[uint32]Message
}

// New returns the core of a node that has not been in a view yet.
func New(self membership.Peer) *Core {
	return &Core{self: self, groups: map[string][]Process{}, lastByNode: map[uint32]uint64{}, earlyReports: map[uint32]Message{}}
}

// Open reports whether processes may send messages: the view has begun, and fewer than MaxWaiting bytes are in flight.
func (c *Core) Open() bool { return c.begun() && c.pendingBytes < MaxWaiting }

func (c *Core) begun() bool { return c.view != nil && c.begunBallot == c.view.Ballot }

// Busy reports whether anything is in flight that Tick may have to retransmit.
func (c *Core) Busy() bool {
	return c.view != nil && (!c.begun() || len(c.unordered) > 0 || c.reportedProgress != c.progress() || c.sequencer != nil && c.sequencer.busy(c.progress()))
}

// Began returns the last view that began on this node, or nil.
func (c *Core) Began() *membership.View { return c.begunView }

// HasUnordered reports whether any entry of a local process is still waiting to be ordered.
func (c *Core) HasUnordered() bool { return len(c.unordered) > 0 }

// progress returns this node's progress in its view, encoded like Message.Progress.
func (c *Core) progress() uint64 {
	switch {
	case c.begun():
		return c.lastApplied + 2
	case c.ready != nil && c.ready.View.Ballot == c.view.Ballot:
		return 1
	}
	return 0
}

// Members returns the processes in a group.
func (c *Core) Members(group string) []Process { return slices.Clone(c.groups[group]) }

// Groups returns the sorted names of all groups that have members.
func (c *Core) Groups() []string {
	var names []string
	for name := range c.groups {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Enter processes the installation of a view, and sends this node's Report to the DC. It ignores a view that is not
// newer than the current one.
func (c *Core) Enter(v *membership.View) []Effect {
	if c.view != nil && v.Ballot.Compare(c.view.Ballot) <= 0 {
		return nil
	}
	c.view, c.sequencer, c.reportedProgress = v, nil, 0
	if v.DC == c.self.ID {
		c.sequencer = &sequencer{reports: map[uint32]*Report{}, progress: map[uint32]uint64{}, lastTickProgress: map[uint32]uint64{}}
	}
	effects := c.report()
	for from, m := range c.earlyReports {
		if m.View.Compare(v.Ballot) <= 0 {
			delete(c.earlyReports, from)
			effects = append(effects, c.Receive(from, m)...)
		}
	}
	return effects
}

func (c *Core) report() []Effect {
	r := &Report{From: c.self, Begun: c.begunBallot, Last: c.lastApplied, Retained: slices.Clone(c.retained),
		Groups: c.groupList(), LastByNode: maps.Clone(c.lastByNode)}
	if c.ready != nil {
		r.Ready = c.ready.View.Ballot
	}
	return c.toDC(Message{Report: r})
}

// toDC sends a message to the DC of the view. If this node is the DC, it processes the message at once.
func (c *Core) toDC(m Message) []Effect {
	m.View = c.view.Ballot
	if c.sequencer != nil {
		return c.Receive(c.self.ID, m)
	}
	return []Effect{Send{c.view.DC, m}}
}

func (c *Core) groupList() []Members {
	var list []Members
	for _, name := range c.Groups() {
		list = append(list, Members{[]byte(name), slices.Clone(c.groups[name])})
	}
	return list
}

// Receive processes a message from the core of another node.
func (c *Core) Receive(from uint32, m Message) []Effect {
	if c.view == nil || m.View.Compare(c.view.Ballot) > 0 {
		if m.Report != nil {
			c.earlyReports[from] = m // this node is the DC of a view that it has not entered yet
		}
		return nil
	}
	if m.View != c.view.Ballot {
		return nil
	}
	var effects []Effect
	if c.sequencer != nil {
		effects = c.handleAsDC(from, m)
	}
	if m.Begin != nil {
		effects = append(effects, c.prepare(m.Begin)...)
	}
	if m.First > 0 {
		effects = append(effects, c.applyEntries(m)...)
	}
	return effects
}

// prepare processes a Begin. It applies the entries that this node lacks from its previous view, and reports that it is
// ready to begin the next one.
func (c *Core) prepare(b *Begin) []Effect {
	var effects []Effect
	if c.progress() == 0 {
		if c.ready != nil && b.From[c.self.ID] == c.ready.View.Ballot {
			effects = c.begin() // other members have begun that view, so this node must begin it too
		}
		for _, e := range b.Tail {
			effects = append(effects, c.apply(e)...)
		}
		c.ready = b
	}
	return append(effects, c.reportProgress()...)
}

// reportProgress sends this node's progress to the DC.
func (c *Core) reportProgress() []Effect {
	c.reportedProgress, c.unreportedBytes = c.progress(), 0
	return c.toDC(Message{Progress: c.reportedProgress})
}

// applyEntries applies ordered entries from the DC. The first such message in a view also shows that all members are
// ready, so it begins the view.
func (c *Core) applyEntries(m Message) []Effect {
	var effects []Effect
	if !c.begun() {
		if c.progress() == 0 {
			return nil // the DC retransmits the entries
		}
		effects = append(c.begin(), c.offer(c.unordered)...)
	}
	for i, e := range m.Entries {
		if m.First+uint64(i) == c.lastApplied+1 {
			effects = append(effects, c.apply(e)...)
		}
	}
	c.prune(m.Stable)
	if c.reportedProgress < 2 || c.unreportedBytes > maxBatchBytes {
		effects = append(effects, c.reportProgress()...)
	}
	return effects
}

// prune discards the retained entries up to the sequence number stable, which all members have.
func (c *Core) prune(stable uint64) {
	for first := c.lastApplied - uint64(len(c.retained)) + 1; len(c.retained) > 0 && first <= stable; first++ {
		c.pendingBytes -= cost(c.retained[0])
		c.retained = c.retained[1:]
	}
}

// apply applies the next entry in the order, and returns the resulting notification, if any.
func (c *Core) apply(e Entry) []Effect {
	c.lastApplied++
	c.retained = append(c.retained, e)
	c.pendingBytes += cost(e)
	c.unreportedBytes += cost(e)
	c.lastByNode[e.From.Node] = max(c.lastByNode[e.From.Node], e.N)
	if e.From.Node == c.self.ID {
		c.dropOrdered(e.N)
	}
	name := string(e.Group)
	members := c.groups[name]
	at, in := slices.BinarySearchFunc(members, e.From, compare)
	switch {
	case e.Reason == 0 && in:
		return []Effect{Delivered{name, e.From, e.Data}}
	case e.Reason == Joined && !in:
		c.setMembers(name, slices.Insert(slices.Clone(members), at, e.From))
		return []Effect{Changed{Group: name, Members: c.Members(name), Added: []Process{e.From}, Reason: Joined}}
	case (e.Reason == Left || e.Reason == Ended) && in:
		c.setMembers(name, slices.Delete(slices.Clone(members), at, at+1))
		return []Effect{Changed{Group: name, Members: c.Members(name), Removed: []Process{e.From}, Reason: e.Reason}}
	}
	return nil
}

func compare(a, b Process) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.PID, b.PID)) }

func (c *Core) setMembers(group string, members []Process) {
	if len(members) == 0 {
		delete(c.groups, group)
		return
	}
	c.groups[group] = members
}

// dropOrdered removes the local entries up to number n from c.unordered.
func (c *Core) dropOrdered(n uint64) {
	for len(c.unordered) > 0 && c.unordered[0].N <= n {
		c.pendingBytes -= cost(c.unordered[0])
		c.unordered = c.unordered[1:]
	}
}

// begin starts the view in c.ready. For each node that does not come from the same previous view as this node, it
// reports the old processes as lost and the current ones as joined. A node that is in both views can get both events.
func (c *Core) begin() []Effect {
	b, before, after := c.ready, c.groups, map[string][]Process{}
	for _, m := range b.Groups {
		after[string(m.Group)] = m.Processes
	}
	from := b.From[c.self.ID]
	fromOtherView := func(p Process) bool {
		return p.Node != c.self.ID && (from == membership.Ballot{} || b.From[p.Node] != from)
	}
	c.groups, c.lastByNode = after, map[uint32]uint64{}
	maps.Copy(c.lastByNode, b.LastByNode)
	var effects []Effect
	names := c.Groups()
	for name := range before {
		if after[name] == nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for _, name := range names {
		var removed, added []Process
		for _, p := range before[name] {
			if fromOtherView(p) {
				removed = append(removed, p)
			}
		}
		for _, p := range after[name] {
			if fromOtherView(p) {
				added = append(added, p)
			}
		}
		if removed != nil {
			left := slices.DeleteFunc(slices.Clone(before[name]), func(p Process) bool { return slices.Contains(removed, p) })
			effects = append(effects, Changed{Group: name, Members: left, Removed: removed, Reason: NodeLost})
		}
		if added != nil {
			effects = append(effects, Changed{Group: name, Members: c.Members(name), Added: added, Reason: NodeJoined})
		}
	}
	c.prune(c.lastApplied)
	c.begunBallot, c.begunView, c.lastApplied, c.ready = b.View.Ballot, b.View, 0, nil
	c.dropOrdered(c.lastByNode[c.self.ID])
	return append(effects, Began{b.View})
}

// Submit queues an action of a local process. The reason is Joined, Left or Ended for a membership change, and 0 for a
// message with the given data.
func (c *Core) Submit(reason Reason, pid uint32, group string, data []byte) []Effect {
	c.lastN++
	e := Entry{From: Process{c.self.ID, pid}, N: c.lastN, Group: []byte(group), Reason: reason, Data: data}
	c.unordered = append(c.unordered, e)
	c.pendingBytes += cost(e)
	if !c.begun() {
		return nil // the entry is sent to the DC when the view begins
	}
	return c.offer([]Entry{e})
}

// maxBatchBytes is the maximum size, including overhead, of the entries in one message, unless a single entry is larger.
const maxBatchBytes = 1 << 16

// splitBatches splits a list of entries into batches of at most maxBatchBytes.
func splitBatches(list []Entry) [][]Entry {
	var all [][]Entry
	for from, to := 0, 0; from < len(list); from = to {
		for size := 0; to < len(list) && (to == from || size+cost(list[to]) <= maxBatchBytes); to++ {
			size += cost(list[to])
		}
		all = append(all, list[from:to:to])
	}
	return all
}

// offer sends entries to the DC for ordering.
func (c *Core) offer(list []Entry) (effects []Effect) {
	for _, part := range splitBatches(slices.Clone(list)) {
		effects = append(effects, c.toDC(Message{Offer: part})...)
	}
	return effects
}

// Tick retransmits messages that may have been lost. The caller must call it a few times per second while Busy returns
// true.
func (c *Core) Tick() (effects []Effect) {
	if c.view == nil {
		return nil
	}
	if c.sequencer != nil {
		effects = c.retransmit()
	}
	switch progress := c.progress(); {
	case progress == 0 && c.sequencer == nil:
		effects = append(effects, c.report()...)
	case progress == 1 || c.reportedProgress != progress:
		effects = append(effects, c.reportProgress()...)
	}
	first := uint64(0)
	if len(c.unordered) > 0 && c.begun() {
		if first = c.unordered[0].N; first == c.oldestAtLastTick {
			effects = append(effects, c.toDC(Message{Offer: splitBatches(c.unordered)[0]})...)
		}
	}
	c.oldestAtLastTick = first
	return effects
}
