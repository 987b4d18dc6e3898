package controller

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// snapshot is the summary of a CIB that the controller compares to detect changes. Consecutive CIBs share their
// unchanged elements, and each such element is parsed only once.
type snapshot struct {
	config      cib.Version              // version without num_updates
	nodes       map[string]*nodeSnapshot // by node id
	otherStatus string                   // status children other than node_state, such as tickets, as XML
	tickets     []*cib.Element           // the ticket_state elements
	listed      map[string]*results      // cache of the results that diff has listed, by node/resource
}

// nodeSnapshot is the summary of one node_state element. It is immutable, and consecutive snapshots share it if the
// element is unchanged.
type nodeSnapshot struct {
	element      *cib.Element   // the node_state element
	membershipID string         // see Node.membershipID and remotenode.Incarnation
	parts        []*cib.Element // children of the node_state, except for the operation history
	printed      string         // the elements in parts, formatted as XML
	state        string         // printed combined with the result of stateAttributes
	remote       bool
	connected    bool           // set only for remote nodes
	entries      []*cib.Element // the lrm_resource elements
	histories    []*results     // parallel to entries; nil for an entry without operations

	migrations []migration // migrations that have this node as their source
}

// results holds the operation history of one resource on one node.
type results struct {
	rsc string
	ops map[string]opResult // by lrm_rsc_op ID

	migratesTo string // target node of a live migration, or ""; see migrationTarget
}

// opResult is the summary of one lrm_rsc_op element. Two results are the same if their summaries are equal.
type opResult struct {
	key, fingerprint string // the transition key, and the attributes that change with each new result
	ok               bool   // the result is what the transition expected
	pending          bool   // the operation has begun but has no result yet
	probe            bool   // the operation is a probe
	notInstalled     bool   // a probe has found that the agent or its software is missing
}

func snapshotOf(doc *cib.Document, last snapshot) snapshot {
	v := doc.Version()
	s := snapshot{config: cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch}, nodes: make(map[string]*nodeSnapshot, len(last.nodes)),
		listed: map[string]*results{}, tickets: cib.TicketStates(doc)}
	status := doc.Find("status")
	if status == nil {
		return s
	}
	for _, state := range status.ChildElements() {
		switch state.Tag {
		case "node_state":
		case fence.HistoryTag, unconfirmed.Tag, rebootjob.Tag, drilljob.Tag, cib.NewNodesTag, notification.Tag,
			dbrecord.PositionsTag: // irrelevant to scheduling
			continue
		default:
			s.otherStatus += string(cib.Print(state))
			continue
		}
		id := cib.ID(state)
		if was := last.nodes[id]; was != nil && was.element == state {
			s.nodes[id] = was
			continue
		}
		s.nodes[id] = readNodeSnapshot(state, last.node(id))
	}
	return s
}

// unknownNode is the snapshot of a node that has no node_state.
var unknownNode = &nodeSnapshot{}

func (s snapshot) node(id string) *nodeSnapshot {
	if n := s.nodes[id]; n != nil {
		return n
	}
	return unknownNode
}

// readNodeSnapshot parses a node_state element that has changed. It reuses the unchanged parts of the previous
// snapshot.
func readNodeSnapshot(state *cib.Element, was *nodeSnapshot) *nodeSnapshot {
	n := &nodeSnapshot{element: state, membershipID: cib.Incarnation(state), remote: cib.IsRemoteState(state)}
	n.connected = n.remote && cib.RecordedUp(state)
	for _, part := range state.ChildElements() {
		if part.Tag != "lrm" {
			n.parts = append(n.parts, part)
		}
	}
	if n.printed = was.printed; !slices.Equal(n.parts, was.parts) {
		n.printed = printElements(n.parts)
	}
	n.state = n.printed + stateAttributes(state)
	n.readHistories(was)
	return n
}

// readHistories sets entries, histories and migrations. It parses only the histories that have changed.
func (n *nodeSnapshot) readHistories(was *nodeSnapshot) {
	entries, changed, inPlace := cib.UpdateHistories(was.entries, n.element)
	n.entries, n.histories = entries, make([]*results, len(entries))
	mayMigrate := !inPlace || len(was.migrations) > 0
	if inPlace {
		copy(n.histories, was.histories)
		for _, at := range changed {
			n.histories[at] = readResults(entries[at])
			mayMigrate = mayMigrate || n.histories[at] != nil && n.histories[at].migratesTo != ""
		}
	} else {
		removed := len(was.entries) - len(entries)
		for at, e := range entries {
			switch {
			case at < len(was.entries) && was.entries[at] == e:
				n.histories[at] = was.histories[at]
			case removed > 0 && was.entries[at+removed] == e: // shifted because earlier entries were removed
				n.histories[at] = was.histories[at+removed]
			default:
				n.histories[at] = readResults(e)
			}
		}
	}
	if !mayMigrate {
		return
	}
	for _, h := range n.histories {
		if h != nil && h.migratesTo != "" {
			key := h.ops[ophistory.OpKey(h.rsc, "last", 0)].key
			n.migrations = append(n.migrations, migration{h.rsc, cib.ID(n.element), h.migratesTo, key})
		}
	}
}

// history returns the results of a resource, or nil. The search starts at the index near, because a resource rarely
// moves far between consecutive CIBs.
func (n *nodeSnapshot) history(rsc string, near int) *results {
	near = min(near, len(n.histories))
	for _, half := range [][]*results{n.histories[near:], n.histories[:near]} {
		for _, h := range half {
			if h != nil && h.rsc == rsc {
				return h
			}
		}
	}
	return nil
}

func printElements(parts []*cib.Element) string {
	var b strings.Builder
	for _, part := range parts {
		b.Write(cib.Print(part))
	}
	return b.String()
}

// stateAttributes formats the XML attributes of a node_state that affect scheduling, which excludes the DC's own
// notes. It returns "" for a remote node, whose attributes only reflect action results.
func stateAttributes(state *cib.Element) string {
	if cib.IsRemoteState(state) {
		return ""
	}
	var b strings.Builder
	for _, a := range state.Attr {
		if a.Key != "crm-debug-origin" && a.Key != cib.SwitchOnAttr && a.Key != promotionclaim.StateAttr {
			b.WriteString(a.Key + "=" + a.Value + " ")
		}
	}
	return b.String()
}

// shutdownMarker occurs in nodeSnapshot.state if the node has requested its shutdown.
const shutdownMarker = `name="shutdown"`

func readResults(rsc *cib.Element) *results {
	ops, migratesTo := map[string]opResult{}, ""
	for _, e := range cib.Operations(rsc) {
		op := cib.ReadRawEntry(e)
		migratesTo = cmp.Or(migratesTo, migrationTarget(rsc, &op))
		ops[op.ID] = opResult{
			key:          op.TransitionKey,
			fingerprint:  op.Magic + " " + op.CallID + " " + op.LastChange,
			ok:           op.AsExpected(),
			pending:      op.Pending(),
			probe:        op.Probe(),
			notInstalled: op.Probe() && op.NotInstalled(),
		}
	}
	if len(ops) == 0 {
		return nil
	}
	return &results{cib.ID(rsc), ops, migratesTo}
}

// diff returns the sorted node/resource/operation paths of the results in s that are missing or different in other.
func (s snapshot) diff(other snapshot) (list []string) {
	for id, n := range s.nodes {
		otherNode := other.node(id)
		if n == otherNode {
			continue
		}
		for at, h := range n.histories {
			if h == nil || at < len(otherNode.histories) && otherNode.histories[at] == h {
				continue
			}
			otherResults := otherNode.history(h.rsc, at)
			if h == otherResults {
				continue
			}
			s.listed[id+"/"+h.rsc] = h
			for op, result := range h.ops {
				if otherResults == nil || otherResults.ops[op] != result {
					list = append(list, id+"/"+h.rsc+"/"+op)
				}
			}
		}
	}
	slices.Sort(list)
	return list
}

// changedNodes returns the sorted IDs of the nodes in s whose node_state is missing or may be different in other.
func (s snapshot) changedNodes(other snapshot) (ids []string) {
	for id, n := range s.nodes {
		if n != other.nodes[id] {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// lookup returns the result at a node/resource/operation path.
func (s snapshot) lookup(resultPath string) (result opResult, ok bool) {
	if h := s.results(path.Dir(resultPath)); h != nil {
		result, ok = h.ops[path.Base(resultPath)]
	}
	return result, ok
}

// results returns the history at a node/resource path, or nil.
func (s snapshot) results(instance string) *results {
	if h := s.listed[instance]; h != nil {
		return h
	}
	id, rsc, _ := strings.Cut(instance, "/")
	return s.node(id).history(rsc, 0)
}

// compare processes the differences between the previous snapshot and a new one, in a deterministic order. Results of
// actions in flight confirm those actions. Any other change triggers a new scheduler run.
func (c *Controller) compare(doc *cib.Document, now snapshot) {
	if now.config != c.snapshot.config {
		c.fencing.forgetFailures() // a fence device may have been fixed
		c.addReason(reason{Cause: Cause{Epoch: now.config.Epoch}})
		c.drains.requested = true
		if c.onlyRegistersRemoteNodes(doc, now) {
			c.dirty = true
		} else {
			c.abortTransition("the configuration changed")
		}
	}
	if now.otherStatus != c.snapshot.otherStatus {
		c.abortWithCause(describeTicketChanges(c.snapshot.tickets, now.tickets))
	}
	for _, id := range now.changedNodes(c.snapshot) {
		n, was := now.nodes[id], c.snapshot.node(id)
		if n.remote {
			if !n.connected { // an action disconnected the node, so the transition continues
				// A remote node that has completed its own shutdown may return at any time, so schedule a new
				// connection.
				c.dirty = c.dirty || strings.Contains(was.state, shutdownMarker) && !strings.Contains(n.state, shutdownMarker)
				continue
			}
			switch reconnected := n.membershipID != was.membershipID; {
			case reconnected && !c.probesNode(id):
				c.abortWithCause("remote node " + id + " is connected")
			case reconnected: // schedule again, because resources may prefer the reconnected node
				c.dirty = true
			}
		}
		if was.state != n.state && !c.deferScoreChange(id, was, n) {
			c.drains.noteAttributes(id, was.state, n.state)
			cause := c.stateChange(id, n.state)
			c.addReason(reason{Cause: cause})
			c.abortTransition(cause.Text)
			if m := c.view.node(id); m.Online && n.membershipID != m.membershipID() && n.membershipID != was.membershipID {
				c.abandonOnNode(id)
			}
		}
	}
	for _, resultPath := range now.diff(c.snapshot) {
		if result, _ := now.lookup(resultPath); !result.pending {
			c.handleResult(doc, resultPath, result)
		}
	}
	for _, resultPath := range c.snapshot.diff(now) {
		if _, still := now.lookup(resultPath); still {
			continue
		}
		if len(c.pending) == 0 {
			c.abortWithCause(c.describeRemoval(resultPath))
		}
		if rsc := path.Dir(resultPath); now.results(rsc) == nil {
			c.abandonCleanedUp(rsc)
		}
	}
}

// onlyRegistersRemoteNodes reports whether the only configuration change in doc is the entry that a remote node gets
// on its first connection; see remotenode.RegisterOps. The entry has no effect while the node is connected, so the
// current transition stays valid. Aborting it would run the scheduler once for each new remote node.
func (c *Controller) onlyRegistersRemoteNodes(doc *cib.Document, now snapshot) bool {
	added := cib.AddedRemoteNodes(c.doc, doc)
	return len(added) > 0 && !slices.ContainsFunc(added, func(id string) bool { return !now.node(id).connected })
}

// probesNode reports whether the current transition probes any resource on a node. There are no such probes if the
// node's resource states were known when the transition was planned.
func (c *Controller) probesNode(node string) bool {
	return c.tr != nil && c.tr.Has(func(a *graph.Action) bool { return a.NodeID == node && a.Kind == graph.RscOp && isProbe(a) })
}

// handleResult processes one new history entry in doc. The same result can appear in two entries (last and last_failure), in
// which case the second one no longer matches an action in flight.
func (c *Controller) handleResult(doc *cib.Document, resultPath string, result opResult) {
	if f := c.inFlight[result.key]; f != nil {
		ok := result.ok || f.act.Operation == "notify" // the exit status of a notification is ignored
		if !ok {
			c.addReason(reason{path: resultPath})
			ok, c.dirty = result.notInstalled && c.survivesBan(f, result.key), true
		}
		// Resources may prefer the connected node. Its node_state does not change if an earlier start has already recorded it.
		c.dirty = c.dirty || transition.ManagesConnection(f.act) && f.act.Operation == ophistory.Start
		c.actionDone(result.key, ok)
		return
	}
	if c.cleanedUp[result.key] && result.ok {
		c.deleteStaleResult(doc, resultPath, result)
		return
	}
	if c.tr != nil {
		if key, ok := cib.ParseTransitionKey(result.key); ok && (result.ok || result.notInstalled) && c.tr.OwnsKey(key) {
			return
		}
	}
	c.addReason(reason{path: resultPath})
	c.abortTransition("result at " + resultPath)
	c.abandonProbes(path.Dir(resultPath), result)
	c.abandonDisplaced(path.Dir(resultPath), result)
}

// abortWithCause is like abortTransition, but also records the text as a Cause. It is for changes that have no history
// event of their own.
func (c *Controller) abortWithCause(text string) {
	c.addReason(reason{Cause: Cause{Text: text}})
	c.abortTransition(text)
}

// abortTransition aborts the current transition, requests a new scheduler run, and restarts transition-delay.
func (c *Controller) abortTransition(reason string) {
	c.dirty, c.restartDelay = true, true
	if c.tr != nil {
		c.tr.Abort(reason, transition.Infinity)
	}
}
