package controller

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/timerrun"
	"gpcs/internal/cib/unconfirmed"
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

// snapshotOf summarizes doc. It reuses the unchanged parts of last, which may be the zero snapshot.
func snapshotOf(doc *cib.Document, last snapshot) snapshot {
	v := doc.Version()
	s := snapshot{
		config:  cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch},
		nodes:   make(map[string]*nodeSnapshot, len(last.nodes)),
		listed:  map[string]*results{},
		tickets: cib.TicketStates(doc),
	}
	status := doc.Find("status")
	if status == nil {
		return s
	}
	for _, e := range status.ChildElements() {
		switch e.Tag {
		case "node_state":
			id := cib.ID(e)
			if was := last.node(id); was.element == e {
				s.nodes[id] = was
			} else {
				s.nodes[id] = readNodeSnapshot(e, was)
			}
		case fence.HistoryTag, unconfirmed.Tag, rebootjob.Tag, drilljob.Tag, cib.NewNodesTag, notification.Tag,
			dbrecord.PositionsTag, timerrun.Tag: // irrelevant to scheduling
		default:
			s.otherStatus += string(cib.Print(e))
		}
	}
	return s
}

// unknownNode is the snapshot of a node that has no node_state.
var unknownNode = &nodeSnapshot{}

// node returns the snapshot of the node with the given ID. It never returns nil.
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
	if slices.Equal(n.parts, was.parts) {
		n.printed = was.printed
	} else {
		n.printed = printElements(n.parts)
	}
	n.state = n.printed + stateAttributes(state)
	n.readHistories(was)
	return n
}

// readHistories sets entries, histories and migrations. It parses only the histories that have changed.
func (n *nodeSnapshot) readHistories(was *nodeSnapshot) {
	entries, changed, isInPlace := cib.UpdateHistories(was.entries, n.element)
	n.entries = entries
	n.histories = make([]*results, len(entries))
	if !isInPlace {
		n.readMovedHistories(was)
		n.findMigrations()
		return
	}
	// This is the usual case, in which the work should depend only on the changed entries.
	copy(n.histories, was.histories)
	mayHaveMigrations := len(was.migrations) > 0
	for _, at := range changed {
		n.histories[at] = readResults(entries[at])
		if n.histories[at].isMigrating() {
			mayHaveMigrations = true
		}
	}
	if mayHaveMigrations {
		n.findMigrations()
	}
}

// readMovedHistories sets histories if entries have been added or removed.
func (n *nodeSnapshot) readMovedHistories(was *nodeSnapshot) {
	removed := len(was.entries) - len(n.entries)
	for at, e := range n.entries {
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

// findMigrations sets migrations from histories.
func (n *nodeSnapshot) findMigrations() {
	for _, h := range n.histories {
		if h.isMigrating() {
			key := h.ops[ophistory.OpKey(h.rsc, "last", 0)].key
			n.migrations = append(n.migrations, migration{h.rsc, cib.ID(n.element), h.migratesTo, key})
		}
	}
}

// isMigrating reports whether the latest operation in a history is migrate_to. h may be nil.
func (h *results) isMigrating() bool { return h != nil && h.migratesTo != "" }

// history returns the results of a resource, or nil.
func (n *nodeSnapshot) history(rsc string) *results { return n.historyNear(rsc, 0) }

// historyNear is like history, but starts its search at the index near, because a resource rarely moves far between
// consecutive CIBs.
func (n *nodeSnapshot) historyNear(rsc string, near int) *results {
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

// wantsShutdown reports whether the node has requested its shutdown.
func (n *nodeSnapshot) wantsShutdown() bool { return strings.Contains(n.state, `name="shutdown"`) }

// readResults summarizes an lrm_resource element. It returns nil if the element has no operations.
func readResults(rsc *cib.Element) *results {
	ops := map[string]opResult{}
	migratesTo := ""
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
			isShared := at < len(otherNode.histories) && otherNode.histories[at] == h
			if h == nil || isShared {
				continue
			}
			otherResults := otherNode.historyNear(h.rsc, at)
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
	return s.node(id).history(rsc)
}
