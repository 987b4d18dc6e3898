package ophistory

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// RunAttribute is the transient attribute that identifies a node's run of cluster services. The ID outlives a restart of
// gpcsd, but not a stop of cluster services or a reboot. The node sets it with its operation record. If the DC keeps the node's
// status across a restart, the attribute tells the next daemon whether that status is its own.
const RunAttribute = "#run"

// IsInternalAttribute reports whether the cluster itself maintains a transient attribute. Agents and administrators set the
// node health attributes, although their names begin with "#" too.
func IsInternalAttribute(name string) bool {
	return strings.HasPrefix(name, "#") && !strings.HasPrefix(name, "#health")
}

// InternalAttributeTest is IsInternalAttribute as an XPath condition on an nvpair.
const InternalAttributeTest = "(starts-with(@name,'#') and not(starts-with(@name,'#health')))"

// RunOf returns the RunAttribute in a node_state, or "". state may be nil.
func RunOf(state *cib.Element) string {
	for _, pair := range cib.Transient(state) {
		if cib.Name(pair) == RunAttribute {
			return cib.PairValue(pair)
		}
	}
	return ""
}

// History is the operation history of one resource according to a node's operation record.
type History struct {
	Rsc graph.Resource
	// Results holds at least one result, oldest first. The first one carries the recovered failure, if there is one.
	Results []Result
	// Monitors holds the keys of the recurring operations that continue.
	Monitors []string
	Agent    Agent
}

// discardChanges returns the operations that delete whatever the DC has kept in state, and the record does not confirm.
func (r *NodeRecord) discardChanges(state *cib.Element, n Node) (ops []cib.Op) {
	remove := func(path string) { ops = append(ops, cib.Op{Kind: cib.Delete, Path: path}) }
	kept := RunOf(state)
	if kept == "" {
		return nil
	}
	if kept != r.Run {
		remove(cib.TransientPath(n.ID) + "[not" + InternalAttributeTest + "]")
	}
	if kept != r.Run || !r.IsPause {
		for _, part := range cib.PathsClearedOnJoin() {
			remove(cib.NodeStatePath(n.ID) + "/" + part)
		}
		return ops
	}
	isResumed := map[string]bool{} // has a key for each resource in the record
	for _, id := range r.Doubtful {
		isResumed[id] = false
	}
	for _, h := range r.Histories {
		isResumed[h.Rsc.ID] = true
	}
	for _, history := range cib.Histories(state) {
		id := cib.ID(history)
		switch resumes, isRecorded := isResumed[id]; {
		case resumes:
		case isRecorded || cib.MayBeActive(history):
			remove(cib.HistoryPath(n.ID, id))
		default:
			for _, e := range cib.Operations(history) {
				if isRecurringEntry(e) { // the DC starts a monitor for the role Stopped again
					remove(cib.OperationPath(n.ID, id, cib.ID(e)))
				}
			}
		}
	}
	return ops
}

// isRecurringEntry reports whether e shows that a recurring operation is running.
func isRecurringEntry(e *cib.Element) bool {
	op := cib.ReadRawEntry(e)
	return op.IntervalMS != "0" && op.ID == op.Key
}

// historyChanges returns the operations that make the CIB match r.Histories. They leave matching entries alone, so a restart
// changes nothing in a status that the DC has kept.
func (r *NodeRecord) historyChanges(state *cib.Element, n Node) (ops []cib.Op) {
	kept := map[string]*cib.Element{}
	if RunOf(state) == r.Run {
		for _, history := range cib.Histories(state) {
			kept[cib.ID(history)] = history
		}
	}
	var added []*cib.Element
	for _, h := range r.Histories {
		entries := h.entries(n)
		if history := kept[h.Rsc.ID]; history != nil {
			var outdated []string
			entries, outdated = h.compare(entries, history)
			for _, id := range outdated {
				ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.OperationPath(n.ID, h.Rsc.ID, id)})
			}
		}
		if len(entries) > 0 {
			added = append(added, resourceElement(h.Results[len(h.Results)-1].Op, entries))
		}
	}
	if len(added) == 0 {
		return ops
	}
	update := cib.NewElement("node_state", "id", n.ID, "uname", n.Name, "crm-debug-origin", origin)
	update.AddChild(cib.NewHistories(n.ID, added...))
	return append(ops, cib.ModifyStatus(update))
}

// entries returns the last entry with each ID that the results have produced.
func (h History) entries(n Node) (entries []*cib.Element) {
	for _, res := range h.Results {
		for _, e := range entriesWithRecovered(n.Name, res, h.Agent) {
			entries = append(slices.DeleteFunc(entries, func(old *cib.Element) bool { return cib.ID(old) == cib.ID(e) }), e)
		}
	}
	return entries
}

// compare returns the wanted entries that history lacks, and the IDs of the entries that must be deleted from it first.
func (h History) compare(wanted []*cib.Element, history *cib.Element) (missing []*cib.Element, outdated []string) {
	present := map[string]*cib.Element{}
	for _, e := range cib.Operations(history) {
		if present[cib.ID(e)] = e; isRecurringEntry(e) && !slices.Contains(h.Monitors, cib.ID(e)) {
			outdated = append(outdated, cib.ID(e))
		}
	}
	for _, e := range wanted {
		old := present[cib.ID(e)]
		switch op := cib.ReadRawEntry(e); {
		case old != nil && isSameResult(old, e):
		case op.Probe() && op.Completed() && op.ExitedActive() && !op.IsLast(): // that copy must not replace a later failure
		default:
			if missing = append(missing, e); old != nil {
				outdated = append(outdated, cib.ID(e))
			}
		}
	}
	return missing, outdated
}

func isSameResult(a, b *cib.Element) bool {
	x, y := cib.ReadRawEntry(a), cib.ReadRawEntry(b)
	return x.CallID == y.CallID && x.Magic == y.Magic && (x.LastChange == y.LastChange || x.Pending())
}
