package attr

import (
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
)

// Remote remembers the transient attributes of remote and guest nodes. They exist only in the status section, which is lost
// if the daemons of all members restart together. The zero value is ready for use.
type Remote struct {
	nodes map[string]remoteAttributes // by node name
}

type remoteAttributes struct {
	daemon string       // see remotenode.Daemon
	sets   *cib.Element // the transient_attributes element
	// isInherited is true if the previous daemon has saved the attributes, and no CIB has shown the node since.
	isInherited bool
}

// RestoreRemote returns the Remote whose method Saved has returned saved.
func RestoreRemote(saved *cib.Element) Remote {
	r := Remote{nodes: map[string]remoteAttributes{}}
	for _, node := range saved.ChildElements() {
		if sets := cib.TransientSets(node); sets != nil {
			r.nodes[cib.ID(node)] = remoteAttributes{remotenode.DaemonOf(node), sets, true}
		}
	}
	return r
}

// Saved returns the attributes as XML for the next daemon.
func (r *Remote) Saved() *cib.Element {
	saved := cib.NewElement("remote_attributes")
	for _, name := range slices.Sorted(maps.Keys(r.nodes)) {
		node := cib.NewElement("node_state", "id", name, "daemon", r.nodes[name].daemon)
		node.AddChild(r.nodes[name].sets.Copy())
		saved.AddChild(node)
	}
	return saved
}

// Document processes the newest CIB, and reports whether the result of Saved may have changed. It keeps the attributes of a
// node as long as the CIB does not say whether that node is connected.
func (r *Remote) Document(doc *cib.Document) (changed bool) {
	for _, state := range cib.NodeStates(doc) {
		if !cib.IsRemoteState(state) || !cib.RecordedUp(state) && !cib.RecordedDown(state) {
			continue
		}
		name, sets := cib.ID(state), cib.TransientSets(state)
		if r.nodes[name].sets == sets {
			continue
		}
		if changed = true; sets == nil {
			delete(r.nodes, name)
			continue
		}
		if r.nodes == nil {
			r.nodes = map[string]remoteAttributes{}
		}
		r.nodes[name] = remoteAttributes{remotenode.DaemonOf(state), sets, false}
	}
	return changed
}

// Changes returns the operations that restore a node's attributes if result is the first connection to it since the status
// was lost, and its daemon has kept running. That is unknown for pacemaker-remoted. The operations must follow those that
// record the result.
func (r *Remote) Changes(doc *cib.Document, result ophistory.Result) []cib.Op {
	name := result.Op.Rsc.ID
	saved := r.nodes[name]
	if !saved.isInherited || result.ConnectionChange != ophistory.Rejoined || saved.daemon == "" || result.RemoteProgress.Daemon != saved.daemon {
		return nil
	}
	var present *cib.Element
	if state := cib.NodeState(doc, name); state != nil {
		if cib.RecordedUp(state) || cib.RecordedDown(state) {
			return nil
		}
		present = cib.TransientSets(state)
	}
	if status := missing(saved.sets, present, name); status != nil {
		return []cib.Op{{Kind: cib.Modify, XML: string(cib.Print(status))}}
	}
	return nil
}
