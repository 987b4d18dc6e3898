package remotenode

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// RegisterOps returns the operations that add a remote node to the nodes section, or nil if it is already there. The
// entry outlives the status section. It records that the node was once connected, and so may be running resources even
// while it is unreachable. Pacemaker creates such an entry for nodes with permanent attributes.
func RegisterOps(doc *cib.Document, node string) []cib.Op {
	if doc == nil || Registered(doc, node) {
		return nil
	}
	nodes := cib.NewElement("nodes")
	nodes.AddChild(nodeEntry(node))
	return []cib.Op{{Kind: cib.Modify, XML: string(cib.Print(nodes))}}
}

// KeepOps returns the operations that restore the entries of remote nodes which a change from before to after has
// removed, although their connections are still configured. A pushed or restored configuration often lacks them.
// Without its entry, an unreachable node would count as never connected, and its resources would start elsewhere.
func KeepOps(before, after *cib.Document) (ops []cib.Op) {
	removed := map[string]bool{}
	for _, e := range cib.Nodes(before) {
		if cib.IsRemoteEntry(e) {
			removed[cib.ID(e)] = true
		}
	}
	for _, e := range cib.Nodes(after) {
		delete(removed, cib.ID(e))
	}
	if len(removed) == 0 {
		return nil
	}
	for _, use := range Find(after) {
		if use.Kind == Link && removed[use.Resource] {
			ops = append(ops, RegisterOps(after, use.Resource)...)
		}
	}
	return ops
}

func nodeEntry(node string) *cib.Element {
	return cib.NewElement("node", "id", node, "type", "remote", "uname", node)
}

// RegisterInherited adds the remote nodes of a CIB that Pacemaker has run to the nodes section, because Pacemaker may
// have left resources running on them. It skips nodes whose connection is disabled. If it adds any node, it increments
// the epoch. It returns the names of the added nodes.
func RegisterInherited(doc *cib.Document) (added []string) {
	if !option.Read(doc, 0).WrittenByPacemaker() {
		return nil
	}
	reader := option.NewReader(doc)
	for _, use := range Find(doc) {
		if use.Kind != Link || Registered(doc, use.Resource) {
			continue
		}
		if role := reader.Inherited(use.element, cib.MetaAttributes, noRule).Get("target-role"); !strings.EqualFold(role, "Stopped") {
			doc.Section("nodes").AddChild(nodeEntry(use.Resource))
			added = append(added, use.Resource)
		}
	}
	if len(added) > 0 {
		v := doc.Version()
		v.Epoch, v.NumUpdates = v.Epoch+1, 0
		doc.SetVersion(v)
	}
	return added
}

// noRule treats every rule as false, so that only unconditional settings apply.
func noRule(*cib.Element) bool { return false }

// Registered reports whether the nodes section has an entry for a node; see RegisterOps.
func Registered(doc *cib.Document, node string) bool {
	return slices.ContainsFunc(cib.Nodes(doc), func(e *cib.Element) bool { return cib.ID(e) == node })
}
