package ophistory

import (
	"slices"

	"gpcs/internal/cib"
)

// recordAwaited is the transient attribute with which the DC requests a joining node's operation record. The DC deletes
// the node's history, unless only the daemon has restarted, and sets the attribute to the node's membership ID. The node then
// submits its record and removes the attribute in one request.
const recordAwaited = "#record-awaited"

// resultsAwaited is like recordAwaited, but a new DC sets it on the members that keep their history. Such a member may
// have executed commands from the previous DC that are not in the CIB yet. The member removes the attribute after it
// has submitted its queued results.
const resultsAwaited = "#results-awaited"

// UnfencedAttribute is the transient attribute of a node that has been unfenced since it joined.
const UnfencedAttribute = "#node-unfenced"

// KeptResourcesAttribute is the transient attribute of a node that should still have access to its storage, for example because it
// has joined with active resources. It is set only if the cluster may unfence nodes.
const KeptResourcesAttribute = "#kept-resources"

// UnfencingDueAttribute is the transient attribute of a node that may have active resources, and must be unfenced again. The
// scheduler does that only while no resource that requires unfencing is active there. Its value is one of the constants below.
const UnfencingDueAttribute = "#unfencing-due"

const (
	// DueNow makes the scheduler stop those resources first, because the node's access is outdated.
	DueNow = "now"
	// DueWhenIdle lets them run, because the device has confirmed the node's access.
	DueWhenIdle = "idle"
)

// NodeRecord holds the entries of a node's operation record that the DC could not discover with probes.
type NodeRecord struct {
	Life    string   // the node's membership ID, as set in the DC's request
	Results []Result // failures and pending operations; oldest first for each resource
	// Run is the value for RunAttribute. It is "" unless the node is joining.
	Run string
	// IsPause is true if only the daemon has restarted, and the node has kept its lease. Histories then holds the resources that
	// need no probe, and Doubtful the other resources in the operation record.
	IsPause   bool
	Histories []History
	Doubtful  []string
	// Update is true if the record responds to AwaitResults. It then holds only pending operations.
	Update bool
	// KeptResources makes the function KeptResources true for the node.
	KeptResources bool
}

// AwaitRecord returns the transient attribute by which the DC requests the operation record of a joining node.
func AwaitRecord(nodeID, life string) *cib.Element {
	return cib.NewTransientPair(nodeID, recordAwaited, life)
}

// AwaitResults returns the transient attribute by which a new DC requests the queued results of a member.
func AwaitResults(nodeID, life string) *cib.Element {
	return cib.NewTransientPair(nodeID, resultsAwaited, life)
}

// RecordAwaited reports whether the DC is waiting for the operation record of the node with this node_state.
func RecordAwaited(state *cib.Element) bool { return awaited(state, recordAwaited) }

// ResultsAwaited reports whether the DC is waiting for the queued results of the node with this node_state.
func ResultsAwaited(state *cib.Element) bool { return awaited(state, resultsAwaited) }

// KeptResources reports whether the node with this node_state has joined with active resources. Another partition may have
// cut them off from their storage.
func KeptResources(state *cib.Element) bool {
	return slices.ContainsFunc(cib.Transient(state), func(pair *cib.Element) bool { return cib.Name(pair) == KeptResourcesAttribute })
}

// MarkKeptResources returns the operation that makes KeptResources true for a node.
func MarkKeptResources(nodeID string) cib.Op {
	return setTransient(nodeID, cib.NewTransient(nodeID, cib.NewTransientPair(nodeID, KeptResourcesAttribute, "true")))
}

func setTransient(nodeID string, attrs *cib.Element) cib.Op {
	state := cib.NewElement("node_state", "id", nodeID)
	state.AddChild(attrs)
	return cib.ModifyStatus(state)
}

func awaited(state *cib.Element, name string) bool {
	return slices.ContainsFunc(cib.Transient(state), func(pair *cib.Element) bool {
		return cib.Value(pair, "name") == name && cib.Value(pair, "value") == cib.Value(state, "incarnation")
	})
}

// changes returns the operations that write the record to the CIB. A daemon may have exited before it could
// report a failure. A fail count of INFINITY is therefore set again. Other counts stay, because an increase cannot be repeated.
//
// A probe that the node has begun by itself replaces the resource's history. It would otherwise overwrite only the last
// action, such as a demotion, and an older monitor would then decide the role.
func (r *NodeRecord) changes(doc *cib.Document, n Node, agent func(Op) Agent) (ops []cib.Op) {
	if state := cib.NodeState(doc, n.ID); r.Run != "" {
		ops = slices.Concat(r.discardChanges(state, n), r.historyChanges(state, n),
			[]cib.Op{setTransient(n.ID, cib.NewTransient(n.ID, cib.NewTransientPair(n.ID, RunAttribute, r.Run)))})
	}
	for _, res := range r.Results {
		if key, ok := cib.ParseTransitionKey(res.Op.TransitionKey); ok && key.UUID == cib.NoTransition && res.Op.Probe() && !r.Update {
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(n.ID, res.Op.Rsc.ID)})
		}
	}
	results := slices.Clone(r.Results)
	for _, res := range results {
		if entries := Record(n.Name, res, agent(res.Op)); len(entries) > 0 {
			ops = append(ops, cib.ModifyStatus(nodeState(n, res.Op, entries)))
		}
	}
	for _, h := range r.Histories {
		results = append(results, h.Results...)
	}
	for _, res := range results {
		if endedAt := res.RunAt + res.ExecMS/1000; isFinalFailure(doc, res, endedAt) {
			attrs, _ := failureAttributes(doc, n, res, endedAt)
			ops = append(ops, setTransient(n.ID, attrs))
		}
	}
	if r.KeptResources {
		ops = append(ops, MarkKeptResources(n.ID))
	}
	name := recordAwaited
	if r.Update {
		name = resultsAwaited
	}
	return append(ops, cib.Op{Kind: cib.Delete,
		Path: cib.TransientPath(n.ID) + "[@name='" + name + "' and @value='" + r.Life + "']"})
}

// HasRecord reports whether a batch of results contains a node's operation record.
func HasRecord(batch []Result) bool {
	return slices.ContainsFunc(batch, func(r Result) bool { return r.Record != nil })
}

// HasPending reports whether the CIB shows an operation without a result on any node that is in the cluster.
func HasPending(doc *cib.Document) bool {
	return slices.ContainsFunc(cib.NodeStates(doc), func(state *cib.Element) bool {
		return cib.Value(state, "in_ccm") != "false" &&
			state.FindElement("lrm/lrm_resources/lrm_resource/lrm_rsc_op[@op-status='-1']") != nil
	})
}
