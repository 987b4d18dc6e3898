package override

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Current is like Records, but also sets Record.Hold for the overrides that must not end yet.
func Current(doc *cib.Document, now time.Time) []Record {
	records := Records(doc)
	setHolds(doc, records, now)
	return records
}

// Unmanages reports whether the override takes resources out of the cluster's control.
func (r Record) Unmanages() bool {
	return r.Kind == NodeMaintenance || r.Kind == ClusterMaintenance || r.Kind == Unmanage
}

// setHolds sets the field Hold of the records that must not end yet. The records of one change are held together,
// because they end together.
func setHolds(doc *cib.Document, records []Record, now time.Time) {
	byChange := map[int64][]Record{}
	for _, r := range records {
		if r.Unmanages() {
			byChange[r.Change] = append(byChange[r.Change], r)
		}
	}
	if len(byChange) == 0 || len(absentNodes(doc))+len(absentRemoteNodes(doc, now)) == 0 {
		return
	}
	holds := map[int64]string{}
	for change, group := range byChange {
		holds[change] = Hold(doc, Ended(doc, group...), now)
	}
	for i, r := range records {
		if r.Unmanages() {
			records[i].Hold = holds[r.Change]
		}
	}
}

// Hold returns the condition that must be met before the cluster may replace the configuration of doc with that of next
// by itself. It returns "" if there is no reason to wait.
//
// A resource that may be running on an absent node is safe while it is unmanaged there, or while it waits for the
// node's fencing. If a change removed that protection, the cluster would start the resource a second time or fence the
// node, at a time when nobody is watching.
func Hold(doc, next *cib.Document, now time.Time) string {
	absent, absentRemotes := absentNodes(doc), absentRemoteNodes(doc, now)
	if len(absent)+len(absentRemotes) == 0 {
		return ""
	}
	before, beforeErr := model.UnpackConfiguration(doc, now.Unix())
	after, afterErr := model.UnpackConfiguration(next, now.Unix())
	if beforeErr != nil || afterErr != nil {
		return "the CIB can be read. See 'pcs cluster verify'"
	}
	for _, node := range absent {
		name, state := cib.NodeName(node), cib.NodeState(doc, cib.ID(node))
		running := mayBeRunning(before, state)
		managed, exposed := before.ManagedOn(name, running), after.ManagedOn(name, running)
		awaitsFencing := before.Config.Fencing && (state == nil || !cib.ExpectedDown(state) && !cib.RecordedOnline(state))
		if !awaitsFencing || after.Config.Fencing {
			exposed = slices.DeleteFunc(exposed, func(id string) bool { return slices.Contains(managed, id) })
		}
		if len(exposed) > 0 {
			return untilRejoined(name, exposed[0])
		}
	}
	for _, name := range absentRemotes {
		if hold := remoteHold(before, after, name, cib.NodeState(doc, name)); hold != "" {
			return hold
		}
	}
	return ""
}

func untilRejoined(node, resource string) string {
	return fmt.Sprintf("node %s has rejoined, because %s may still be running there", node, resource)
}

// absentNodes returns the entries of the cluster nodes that are down or shutting down, and that may run resources.
func absentNodes(doc *cib.Document) []*cib.Element {
	return slices.DeleteFunc(slices.Clone(cib.Nodes(doc)), func(node *cib.Element) bool {
		state := cib.NodeState(doc, cib.ID(node))
		leaving := slices.ContainsFunc(cib.Transient(state), func(pair *cib.Element) bool { return cib.Name(pair) == "shutdown" })
		return cib.IsRemoteEntry(node) || cib.KnownInactive(state) || state != nil && cib.RecordedOnline(state) && !leaving
	})
}

// mayBeRunning returns the resources that a node's operation history does not show as stopped. A resource without
// history is included, because a refresh or a restart of the cluster deletes the history of an absent node. Fence
// devices and connections to remote nodes are omitted, because they end with the node's cluster services. state may be
// nil.
func mayBeRunning(c *model.Cluster, state *cib.Element) (ids []string) {
	stopped := map[string]bool{} // by the ID of the primitive
	if state != nil {
		for _, history := range cib.Histories(state) {
			id := primitiveID(history)
			others, seen := stopped[id]
			stopped[id] = cib.Stopped(history) && (others || !seen)
		}
	}
	for _, r := range c.All {
		if r.Kind != model.Primitive {
			continue
		}
		inContainer := r.InBundle() && r.Parent.Kind != model.Bundle
		if id := r.ConfiguredID(); r.IsFenceDevice || r.IsRemoteConnection || inContainer {
			stopped[id] = true
		} else if _, seen := stopped[id]; !seen {
			stopped[id] = false
		}
	}
	for _, id := range slices.Sorted(maps.Keys(stopped)) {
		if !stopped[id] {
			ids = append(ids, id)
		}
	}
	return ids
}

// primitiveID returns the ID of a resource history without the number of a clone instance.
func primitiveID(history *cib.Element) string {
	id, _, _ := strings.Cut(cib.ID(history), ":")
	return id
}
