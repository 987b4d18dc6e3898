package attr

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// Own remembers this node's transient attributes. The DC erases the attributes of a node that it loses, and they are lost if all
// daemons restart. The node's resource agents still rely on them, so the node restores them when it joins. The zero value is
// ready for use.
type Own struct {
	sets *cib.Element // the transient_attributes element that was last seen, or nil
}

// RestoreOwn returns an Own with the attributes that the previous daemon saw last.
func RestoreOwn(sets *cib.Element) Own { return Own{sets: sets} }

// Sets returns the transient_attributes element that was last seen, or nil. The caller must not modify it.
func (o *Own) Sets() *cib.Element { return o.sets }

// HadAccess reports whether the attributes show that the node has been unfenced.
func (o *Own) HadAccess() bool {
	return slices.ContainsFunc(cib.OwnPairs(o.sets, cib.InstanceAttributes), func(pair *cib.Element) bool {
		return cib.Name(pair) == ophistory.UnfencedAttribute || cib.Name(pair) == ophistory.KeptResourcesAttribute
	})
}

// Document processes the newest CIB, and reports whether it shows that this node has joined. membershipID identifies this node's
// current membership. A CIB with a different membership ID is outdated, or comes from a DC that had lost this node.
func (o *Own) Document(doc *cib.Document, node, membershipID string) (hasJoined bool) {
	state := cib.NodeState(doc, node)
	if state == nil || !cib.ControllerOnline(state) || cib.Incarnation(state) != membershipID || ophistory.RecordAwaited(state) {
		return false
	}
	o.sets = cib.TransientSets(state)
	return true
}

// JoinChanges returns the operations that restore the attributes. They must follow the operation record in the same request, so
// that the scheduler never sees a promoted instance without its score. runID is as in ophistory.RunAttribute.
func (o *Own) JoinChanges(doc *cib.Document, node, runID string) []cib.Op {
	state := cib.NodeState(doc, node)
	if o.sets == nil || state == nil || !ophistory.RecordAwaited(state) {
		return nil
	}
	present := cib.TransientSets(state)
	if kept := ophistory.RunOf(state); kept == runID {
		return nil
	} else if kept != "" {
		present = nil // the record deletes them
	}
	if status := missing(o.sets, present, node); status != nil {
		return []cib.Op{{Kind: cib.Modify, XML: string(cib.Print(status))}}
	}
	return nil
}

// missing returns a status section with the attributes that are in before but not in sets, or nil if there are none.
func missing(before, sets *cib.Element, node string) *cib.Element {
	present := map[string]bool{"shutdown": true} // a shutdown request is never restored
	for _, pair := range cib.OwnPairs(sets, cib.InstanceAttributes) {
		present[cib.Name(pair)] = true
	}
	restored := cib.NewElement("transient_attributes", "id", node)
	for _, set := range before.SelectElements("instance_attributes") {
		kept := cib.NewElement("instance_attributes", "id", cib.ID(set))
		for _, pair := range cib.Pairs(set) {
			// A saved verdict may be outdated, and a running check publishes its verdict again by itself.
			name := cib.Name(pair)
			if !present[name] && !strings.HasPrefix(name, "#") && !strings.HasPrefix(name, option.CheckAttributePrefix) {
				kept.AddChild(pair.Copy())
			}
		}
		if len(kept.Child) > 0 {
			restored.AddChild(kept)
		}
	}
	if len(restored.Child) == 0 {
		return nil
	}
	state := cib.NewElement("node_state", "id", node)
	state.AddChild(restored)
	status := cib.NewElement("status")
	status.AddChild(state)
	return status
}

// Private holds the attributes that agents share outside the CIB (attrd_updater --private). Each node owns its
// attributes and sends them to the other nodes. The attributes of a remote node are owned by the member that changed
// them last. The zero value is ready for use.
type Private struct {
	nodes  map[uint32]map[string]string // by node ID and attribute name
	remote map[string]map[string]string // by remote node name and attribute name
	owned  map[string]bool              // remote nodes whose attributes this node owns
}

// Set changes an attribute of a cluster node and returns all attributes of that node. A nil value removes the
// attribute.
func (p *Private) Set(node uint32, name string, value *string) map[string]string {
	all := withValue(p.nodes[node], name, value)
	p.Replace(node, all)
	return all
}

func withValue(old map[string]string, name string, value *string) map[string]string {
	all := maps.Clone(old)
	if all == nil {
		all = map[string]string{}
	}
	if value != nil {
		all[name] = *value
	} else {
		delete(all, name)
	}
	return all
}

// SetRemote changes an attribute of a remote node, and makes this node the owner of the remote node's attributes.
func (p *Private) SetRemote(node, name string, value *string) {
	p.setOwnedRemote(node, withValue(p.remote[node], name, value))
}

// ForgetRemote removes all attributes of a remote node that is connecting or disconnecting.
func (p *Private) ForgetRemote(node string) { p.setOwnedRemote(node, map[string]string{}) }

func (p *Private) setOwnedRemote(node string, all map[string]string) {
	p.ReplaceRemote(map[string]map[string]string{node: all})
	if p.owned == nil {
		p.owned = map[string]bool{}
	}
	p.owned[node] = true
}

// OwnedRemote returns the remote node attributes that this node owns.
func (p *Private) OwnedRemote() map[string]map[string]string {
	all := map[string]map[string]string{}
	for node := range p.owned {
		all[node] = p.remote[node]
	}
	return all
}

// ReplaceRemote replaces the attributes of remote nodes with those received from a peer, which becomes their owner.
func (p *Private) ReplaceRemote(nodes map[string]map[string]string) {
	if p.remote == nil {
		p.remote = map[string]map[string]string{}
	}
	for node, all := range nodes {
		p.remote[node] = all
		delete(p.owned, node)
	}
}

// Remote returns the attributes of all remote nodes. The caller must not modify the result.
func (p *Private) Remote() map[string]map[string]string { return p.remote }

// Replace replaces all attributes of a cluster node.
func (p *Private) Replace(node uint32, all map[string]string) {
	if p.nodes == nil {
		p.nodes = map[uint32]map[string]string{}
	}
	p.nodes[node] = all
}

// Of returns the attributes of a cluster node. The caller must not modify the result.
func (p *Private) Of(node uint32) map[string]string { return p.nodes[node] }

// Set returns the CIB operation that sets a transient attribute. node is a node ID.
func Set(node, name, value string) cib.Op {
	state := cib.NewElement("node_state", "id", node)
	state.AddChild(cib.NewTransient(node, cib.NewTransientPair(node, name, value)))
	return cib.ModifyStatus(state)
}

// Unset returns the CIB operation that removes a transient attribute.
func Unset(node, name string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: cib.TransientPath(node) + "[@name='" + name + "']"}
}
