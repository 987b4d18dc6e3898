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
	var unpacked *model.Cluster
	if r.Failed {
		unpacked, _ = model.Unpack(doc, now) // a cleanup must work even if the scheduler cannot read the CIB
	}
	var gone []Forgotten
	var ops []cib.Op
	found, unseen := r.Node == "", fence.UnreachableRemoteFilter(doc, now)
	for _, state := range cib.NodeStates(doc) {
		node := cib.NodeName(state)
		if r.Node != "" && r.Node != node {
			continue
		}
		found = true
		id := cib.ID(state)
		var unprobed []string
		if cib.ControllerOffline(state) && !cib.IsRemoteState(state) {
			unprobed = leftrunning.InHistory(state)
		}
		for _, rsc := range cib.Histories(state) {
			name := cib.ID(rsc)
			base, _, _ := strings.Cut(name, ":")
			if (wanted != nil && !wanted[base]) || !r.matches(rsc, failCounts(state, base)) {
				continue
			}
			if slices.Contains(unprobed, name) {
				continue
			}
			if unseen(state, rsc) {
				if r.Node == "" {
					continue
				}
				return nil, nil, fmt.Errorf("no member is connected to node '%s', and '%s' may run there, so its history cannot be "+
					"cleared until the node is reconnected or fenced. "+
					"Run 'pcs why %[1]s'", node, name)
			}
			gone = append(gone, Forgotten{Resource: name, Node: node})
			if mustKeepLastResult(doc, now, state, rsc) || awaitsNewParameters(unpacked, node, rsc) {
				ops = append(ops, forgetAllButLastResult(id, rsc)...)
			} else {
				ops = append(ops, ophistory.Erase(doc, state, rsc)...)
			}
			ops = append(ops, r.forgetFailures(id, base, failCounts(state, base))...)
		}
	}
	if !found {
		return nil, nil, fmt.Errorf("node '%s': %w", r.Node, cib.ErrNotFound)
	}
	return gone, ops, nil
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
	c, err := model.Unpack(doc.Copy(), 0)
	return err == nil && c.Resource(id) != nil
}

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
	_, key, _ := strings.Cut(name, "#")
	operation := strings.TrimRight(key, "0123456789")
	return r.Operation == "" || operation == r.Operation+"_" && (r.Interval == "" || key[len(operation):] == r.Interval)
}

// forgetFailures returns the operations that delete the selected fail counts of a resource and their timestamps.
func (r Refresh) forgetFailures(nodeID, rsc string, failCounts []string) []cib.Op {
	if r.Operation == "" {
		return ForgetFailures(nodeID, rsc)
	}
	var ops []cib.Op
	for _, name := range failCounts {
		if r.SelectsFailCount(name) {
			path := fmt.Sprintf("%s[@name='%s' or @name='last-failure-%s']", cib.TransientPath(nodeID), name, strings.TrimPrefix(name, "fail-count-"))
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: path})
		}
	}
	return ops
}

func (r Refresh) matches(rsc *cib.Element, failCounts []string) bool {
	if !r.Failed && r.Operation == "" {
		return true
	}
	if slices.ContainsFunc(failCounts, r.SelectsFailCount) {
		return true
	}
	return slices.ContainsFunc(cib.OperationsWithRecovered(rsc), func(e *cib.Element) bool {
		op := cib.ReadRawEntry(e)
		return (r.Operation == "" || op.Task == r.Operation) && (r.Interval == "" || op.IntervalMS == r.Interval) &&
			(!r.Failed || strings.Contains(op.ID, "_last_failure_") && !probeFoundActive(&op))
	})
}

// probeFoundActive reports whether op is a probe that found the resource active. The history stores that as a
// last_failure entry, but it is not a failure.
func probeFoundActive(op *cib.RawEntry) bool {
	return op.Probe() && op.Completed() && op.ExitedActive()
}
