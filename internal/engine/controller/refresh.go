package controller

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// Refresh selects the operation history that a refresh or cleanup removes. An empty field matches everything.
type Refresh struct {
	Resource  string // ID of a primitive, group, clone or bundle, or an ID found only in the history
	Node      string // node name
	Operation string
	Interval  string // in milliseconds, as in the history
	Failed    bool   // select only resources with a failure (cleanup)
}

// Forgotten identifies the history of one resource on one node that a refresh removes.
type Forgotten struct {
	Resource string // ID in the history
	Node     string
}

// Forget returns the resources that a refresh selects, and the operations that remove their history and fail counts.
// The cluster then probes them again. If the named resource or node does not exist, the error wraps cib.ErrNotFound.
//
// History that a probe cannot replace is kept:
//   - A resource that may be active on a disconnected remote node is skipped. Naming that node is an error.
//   - An active resource that is never probed keeps its last result; see mustKeepLastResult.
//   - In a cleanup, so does a resource with a pending change; see awaitsNewParameters.
//   - A resource that may be active on an offline cluster node is skipped.
//
// A remote node can also be lost before its probes; see ophistory.MarkIfActive.
func Forget(doc *cib.Document, now int64, r Refresh) ([]Forgotten, []cib.Op, error) {
	wanted, err := primitives(doc, r.Resource)
	if err != nil {
		return nil, nil, err
	}
	p := refreshPlan{Refresh: r, doc: doc, now: now, wanted: wanted}
	if r.Failed {
		p.unpacked, _ = model.Unpack(doc, now) // a cleanup must work even if the scheduler cannot read the CIB
	}
	p.isUnreachable = fence.UnreachableRemoteFilter(doc, now)
	hasNode := false
	for _, state := range cib.NodeStates(doc) {
		if r.Node != "" && r.Node != cib.NodeName(state) {
			continue
		}
		hasNode = true
		if err := p.addNode(state); err != nil {
			return nil, nil, err
		}
	}
	if r.Node != "" && !hasNode {
		return nil, nil, fmt.Errorf("node '%s': %w", r.Node, cib.ErrNotFound)
	}
	return p.forgotten, p.ops, nil
}

// refreshPlan collects the result of Forget.
type refreshPlan struct {
	Refresh
	doc      *cib.Document
	now      int64
	wanted   map[string]bool // the selected primitives; nil selects all
	unpacked *model.Cluster  // nil unless this is a cleanup
	// isUnreachable reports whether a history may be active on a remote node that no member is connected to.
	isUnreachable func(state, history *cib.Element) bool

	forgotten []Forgotten
	ops       []cib.Op
}

// addNode adds the selected histories in one node_state.
func (p *refreshPlan) addNode(state *cib.Element) error {
	node := cib.NodeName(state)
	var activeOffline []string // the resources that may be active on an offline cluster node, which cannot be probed
	if cib.ControllerOffline(state) && !cib.IsRemoteState(state) {
		activeOffline = leftrunning.InHistory(state)
	}
	for _, history := range cib.Histories(state) {
		rsc := cib.ID(history)
		isWanted := p.wanted == nil || p.wanted[primitiveOf(rsc)]
		switch {
		case !isWanted || !p.matches(history, failCounts(state, primitiveOf(rsc))):
		case slices.Contains(activeOffline, rsc):
		case !p.isUnreachable(state, history):
			p.addHistory(state, history)
		case p.Node != "":
			return fmt.Errorf("no member is connected to node '%s', and '%s' may run there, so its history cannot be "+
				"cleared until the node is reconnected or fenced. Run 'pcs why %[1]s'", node, rsc)
		}
	}
	return nil
}

// addHistory adds the removal of one resource's history and fail counts on one node.
func (p *refreshPlan) addHistory(state, history *cib.Element) {
	node, nodeID := cib.NodeName(state), cib.ID(state)
	primitive := primitiveOf(cib.ID(history))
	p.forgotten = append(p.forgotten, Forgotten{Resource: cib.ID(history), Node: node})
	if mustKeepLastResult(p.doc, p.now, state, history) || awaitsNewParameters(p.unpacked, node, history) {
		p.ops = append(p.ops, forgetAllButLastResult(nodeID, history)...)
	} else {
		p.ops = append(p.ops, ophistory.Erase(p.doc, state, history)...)
	}
	p.ops = append(p.ops, p.forgetFailures(nodeID, primitive, failCounts(state, primitive))...)
}

// primitives returns the IDs of the primitives in a resource. If id is empty, it returns nil, which selects all.
func primitives(doc *cib.Document, id string) (map[string]bool, error) {
	if id == "" {
		return nil, nil
	}
	ids := map[string]bool{}
	for _, primitive := range cib.PrimitiveIDs(doc, id) {
		ids[primitive] = true
	}
	if len(ids) == 0 && (inHistory(doc, id) || isImplicit(doc, id)) {
		ids[id] = true
	}
	if len(ids) == 0 {
		return nil, fmt.Errorf("resource '%s': %w", id, cib.ErrNotFound)
	}
	return ids, nil
}

// inHistory reports whether any node has history for a resource. Bundle containers, guest connections and deleted
// resources have history but are not in the configuration.
func inHistory(doc *cib.Document, id string) bool {
	return slices.ContainsFunc(cib.NodeStates(doc), func(state *cib.Element) bool {
		return slices.ContainsFunc(cib.Histories(state), func(rsc *cib.Element) bool { return cib.ID(rsc) == id })
	})
}

// isImplicit reports whether id names a resource that the cluster derives from the configuration, such as the IP
// address of a bundle. Such a resource has no history until it has been probed.
func isImplicit(doc *cib.Document, id string) bool {
	c, err := model.Unpack(doc.Copy(), unknownTime)
	return err == nil && c.Resource(id) != nil
}

// failCounts returns the names of a resource's fail count attributes in a node_state.
func failCounts(state *cib.Element, rsc string) []string {
	var names []string
	for _, nv := range cib.Transient(state) {
		if name := cib.Name(nv); strings.HasPrefix(name, "fail-count-"+rsc+"#") {
			names = append(names, name)
		}
	}
	return names
}

// SelectsFailCount reports whether r selects the attribute fail-count-RESOURCE#OPERATION_INTERVAL.
func (r Refresh) SelectsFailCount(name string) bool {
	if r.Operation == "" {
		return true
	}
	_, key, _ := strings.Cut(name, "#")
	operation := strings.TrimRight(key, "0123456789")
	interval := key[len(operation):]
	return operation == r.Operation+"_" && (r.Interval == "" || interval == r.Interval)
}

// forgetFailures returns the operations that delete the selected fail counts of a resource and their timestamps.
func (r Refresh) forgetFailures(nodeID, rsc string, failCounts []string) []cib.Op {
	if r.Operation == "" {
		return ForgetFailures(nodeID, rsc)
	}
	var ops []cib.Op
	for _, name := range failCounts {
		if r.SelectsFailCount(name) {
			lastFailure := "last-failure-" + strings.TrimPrefix(name, "fail-count-")
			path := fmt.Sprintf("%s[@name='%s' or @name='%s']", cib.TransientPath(nodeID), name, lastFailure)
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: path})
		}
	}
	return ops
}

// matches reports whether r selects the history of a resource that has the given fail count attributes. A plain refresh
// selects every history. A cleanup, or a refresh of one operation, needs a matching fail count or entry, so that other
// resources are not probed again. Either is enough: a fail count without an entry still counts towards
// migration-threshold, and the status still shows an entry without a fail count.
func (r Refresh) matches(history *cib.Element, failCounts []string) bool {
	if !r.Failed && r.Operation == "" {
		return true
	}
	if slices.ContainsFunc(failCounts, r.SelectsFailCount) {
		return true
	}
	return slices.ContainsFunc(cib.OperationsWithRecovered(history), r.selectsEntry)
}

// selectsEntry reports whether r selects an entry of a resource's history.
func (r Refresh) selectsEntry(e *cib.Element) bool {
	op := cib.ReadRawEntry(e)
	switch {
	case r.Operation != "" && op.Task != r.Operation:
		return false
	case r.Interval != "" && op.IntervalMS != r.Interval:
		return false
	case r.Failed:
		return strings.Contains(op.ID, "_last_failure_") && !probeFoundActive(&op)
	}
	return true
}

// probeFoundActive reports whether op is a probe that found the resource active. The history stores that as a
// last_failure entry, but it is not a failure.
func probeFoundActive(op *cib.RawEntry) bool {
	return op.Probe() && op.Completed() && op.ExitedActive()
}

// ForgetFailures returns the operations that remove a resource's fail counts
// on a node.
func ForgetFailures(nodeID, rsc string) []cib.Op {
	path := fmt.Sprintf("%s[starts-with(@name,'fail-count-%s#') or starts-with(@name,'last-failure-%s#')]",
		cib.TransientPath(nodeID), rsc, rsc)
	return []cib.Op{{Kind: cib.Delete, Path: path}}
}
