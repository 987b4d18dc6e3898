// Package leftrunning stores which resources may still run on a cluster node that has left without stopping them, because
// they were unmanaged or in maintenance.
//
// The operation history says the same, but a restart of cluster services discards it. These records are saved with the
// configuration, and only gpcsd can change them. A node writes its own record before it disarms its watchdog, and removes
// it once it has rejoined and the watchdog is in effect again. It keeps the part about a guest node until that guest has been
// probed. The DC removes the record of a node that has been fenced.
package leftrunning

import (
	"fmt"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/jobrecord"
)

const (
	// Tag is the tag of the status element that holds the records.
	Tag = "left_running"

	recordTag   = "departure"
	resourceTag = "kept_resource"
	path        = "/cib/status/" + Tag
)

// Record lists the resources that one node has left running.
type Record struct {
	NodeID, Node string
	// Stamp differs between two records of a node, so that a delayed removal cannot delete the later record.
	Stamp string
	// IsLost is true if the DC of a cluster without fencing has written the record, for a node that went offline
	// without writing one. That node may be off, so the record ends when its resources are managed again.
	IsLost bool
	// IsRearmed is true if the node has rejoined with its watchdog in effect, and keeps the record only for its guest nodes.
	IsRearmed bool
	Resources []Resource
}

// Resource is a resource that may be active. The agent is empty if it is unknown.
type Resource struct {
	ID                    string // as in the operation history
	Class, Provider, Type string
	IsPromoted            bool
	Guest                 string // the guest node in which the resource runs, or "" for the node itself
}

// IDs returns the IDs of the resources on the node itself.
func (r Record) IDs() (ids []string) {
	for _, rsc := range r.In("") {
		ids = append(ids, rsc.ID)
	}
	return ids
}

// In returns the resources in a guest node, or those on the node itself if guest is empty.
func (r Record) In(guest string) []Resource {
	return slices.DeleteFunc(slices.Clone(r.Resources), func(rsc Resource) bool { return rsc.Guest != guest })
}

// Stored returns all records, including those that no longer apply. If a node has been renamed or renumbered, its record
// has the current name and ID.
func Stored(doc *cib.Document) (records []Record) {
	list := jobrecord.Find(doc, Tag)
	if list == nil {
		return nil
	}
	for e := range list.SelectElementsSeq(recordTag) {
		r := Record{NodeID: cib.Value(e, "node-id"), Node: cib.Value(e, "node"), Stamp: cib.Value(e, "stamp"),
			IsLost: cib.Value(e, "lost") == "true", IsRearmed: cib.Value(e, "rearmed") == "true"}
		if node := r.entry(doc); node != nil {
			r.NodeID, r.Node = cib.ID(node), cib.NodeName(node)
		}
		for k := range e.SelectElementsSeq(resourceTag) {
			r.Resources = append(r.Resources, Resource{ID: cib.Value(k, "resource"), Class: cib.Value(k, "class"),
				Provider: cib.Value(k, "provider"), Type: cib.Value(k, "type"), IsPromoted: cib.Value(k, "promoted") == "true",
				Guest: cib.Value(k, "guest")})
		}
		records = append(records, r)
	}
	return records
}

// entry returns the element of the nodes section to which r belongs, or nil.
func (r Record) entry(doc *cib.Document) (found *cib.Element) {
	for _, node := range cib.Nodes(doc) {
		if cib.NodeName(node) == r.Node {
			return node
		}
		if cib.ID(node) == r.NodeID {
			found = node
		}
	}
	return found
}

// IsConfigured reports whether the record's node has an entry in the nodes section.
func (r Record) IsConfigured(doc *cib.Document) bool { return r.entry(doc) != nil }

// IsFenced reports whether the record's node has been fenced, or confirmed to be off, since it was last a member.
func (r Record) IsFenced(doc *cib.Document) bool {
	state := cib.NodeState(doc, r.NodeID)
	return cib.KnownInactive(state) && state.SelectAttr("fenced") != nil &&
		cib.FencedIncarnation(state) == cib.Incarnation(state)
}

// Absent returns the records of the nodes that have neither rejoined nor been fenced.
func Absent(doc *cib.Document) []Record {
	return slices.DeleteFunc(Stored(doc), func(r Record) bool {
		state := cib.NodeState(doc, r.NodeID)
		return state != nil && cib.RecordedOnline(state) || r.IsFenced(doc) || !r.IsConfigured(doc)
	})
}

// Rejoined returns the records of the nodes that are online again.
func Rejoined(doc *cib.Document) []Record {
	return slices.DeleteFunc(Stored(doc), func(r Record) bool {
		state := cib.NodeState(doc, r.NodeID)
		return state == nil || !cib.RecordedOnline(state)
	})
}

// Of returns the stored records of a node.
func Of(doc *cib.Document, node string) []Record {
	return slices.DeleteFunc(Stored(doc), func(r Record) bool { return r.Node != node })
}

// IsDisarmed reports whether a node may be running resources while neither its watchdog nor a message on an SBD disk would
// reset it.
func IsDisarmed(doc *cib.Document, node string) bool {
	if slices.ContainsFunc(Of(doc, node), func(r Record) bool { return !r.IsLost && !r.IsRearmed && !r.IsFenced(doc) }) {
		return true
	}
	state := cib.NodeStateByName(doc, node) // a forced stop continues if the record cannot be stored
	return state != nil && cib.ControllerOffline(state) && cib.ExpectedDown(state) && len(InHistory(state)) > 0
}

// InHistory returns the resources that may be active according to a node_state, and that outlive cluster services.
func InHistory(state *cib.Element) (ids []string) {
	for _, history := range cib.Histories(state) {
		isConnection := cib.Value(history, "provider") == "pacemaker" && cib.Value(history, "type") == "remote"
		if cib.MayBeActive(history) && cib.Value(history, "class") != "stonith" && !isConnection {
			ids = append(ids, cib.ID(history))
		}
	}
	return ids
}

// Replace returns the operations that remove the records in old and add those in added. They increment the epoch, so that
// the change is saved to disk. The request must be automatic; see Guard.
func Replace(old []Record, added ...Record) (ops []cib.Op) {
	if len(old)+len(added) == 0 {
		return nil
	}
	for _, r := range old {
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: fmt.Sprintf("%s/%s[@stamp='%s']", path, recordTag, cib.SafeID(r.Stamp))})
	}
	if len(added) == 0 {
		return append(ops, cib.Op{Kind: cib.Delete, Path: path + "[not(" + recordTag + ")]"}, cib.NewEpoch())
	}
	list := cib.NewElement(Tag, "id", "gpcs:left-running") // the colon prevents a clash with configuration IDs
	for _, r := range added {
		list.AddChild(r.element())
	}
	return append(ops, cib.ModifyStatus(list), cib.NewEpoch())
}

func (r Record) element() *cib.Element {
	id := "gpcs:departure:" + r.Stamp
	e := cib.NewElement(recordTag, "id", id, "node", r.Node, "node-id", r.NodeID, "stamp", r.Stamp)
	if r.IsLost {
		e.CreateAttr("lost", "true")
	}
	if r.IsRearmed {
		e.CreateAttr("rearmed", "true")
	}
	for i, rsc := range r.Resources {
		k := cib.NewElement(resourceTag, "id", fmt.Sprint(id, ":", i), "resource", rsc.ID, "class", rsc.Class,
			"provider", rsc.Provider, "type", rsc.Type)
		if rsc.IsPromoted {
			k.CreateAttr("promoted", "true")
		}
		if rsc.Guest != "" {
			k.CreateAttr("guest", rsc.Guest)
		}
		e.AddChild(k)
	}
	return e
}

// Drop removes the records of a node from doc itself, for a simulation.
func Drop(doc *cib.Document, node string) {
	for _, r := range Of(doc, node) {
		list := jobrecord.Find(doc, Tag)
		for _, e := range list.SelectElements(recordTag) {
			if cib.Value(e, "stamp") == r.Stamp {
				list.RemoveChild(e)
			}
		}
	}
}

// Guard discards the changes that a client's request has made to the records, for example by replacing the whole CIB with
// an older file. The request has derived d from old.
func Guard(d, old *cib.Document) { jobrecord.Guard(d, old, Tag, nil) }
