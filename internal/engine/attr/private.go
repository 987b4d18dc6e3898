package attr

import (
	"maps"

	"gpcs/internal/cib"
)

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
