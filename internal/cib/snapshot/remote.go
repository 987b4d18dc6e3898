package snapshot

import (
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
)

// remote holds the saved state of a remote or guest node.
type remote struct {
	daemon string       // see remotenode.Daemon
	sets   *cib.Element // the transient_attributes element, or nil
	// marks holds a result of remotenode.Marked for each resource that may be active, by resource ID.
	marks map[string]*cib.Element
	// state is the node_state that was read last, and histories are its resource histories. state is nil if the previous daemon
	// has saved this entry, and no CIB has shown the node since.
	state     *cib.Element
	histories []*cib.Element
}

func parseRemote(saved *cib.Element) *remote {
	r := &remote{daemon: remotenode.DaemonOf(saved), sets: cib.TransientSets(saved), marks: map[string]*cib.Element{}}
	for _, marked := range cib.Histories(saved) {
		r.marks[cib.ID(marked)] = marked
	}
	return r
}

func (r *remote) element(name string) *cib.Element {
	state := cib.NewElement("node_state", "id", name, "uname", name, "remote_node", "true", "daemon", r.daemon)
	if r.sets != nil {
		state.AddChild(r.sets.Copy())
	}
	var marks []*cib.Element
	for _, id := range slices.Sorted(maps.Keys(r.marks)) {
		marks = append(marks, r.marks[id].Copy())
	}
	state.AddChild(cib.NewHistories(name, marks...))
	return state
}

// isRecorded reports whether a node_state, which may be nil, says whether its node is connected.
func isRecorded(state *cib.Element) bool {
	return state != nil && (cib.RecordedUp(state) || cib.RecordedDown(state))
}

// updateRemotes keeps the entry of a node for as long as the CIB does not say whether that node is connected.
func (s *Snapshot) updateRemotes(doc *cib.Document) (isChanged bool) {
	for _, state := range cib.NodeStates(doc) {
		r := s.remotes[cib.ID(state)]
		if r != nil && r.state == state || !cib.IsRemoteState(state) || !isRecorded(state) {
			continue
		}
		if r == nil {
			r = &remote{}
			s.remotes[cib.ID(state)] = r
		}
		isChanged = r.update(state) || isChanged
	}
	return isChanged
}

// update reads a changed node_state. It reads only the histories that have changed, because a large cluster has many.
func (r *remote) update(state *cib.Element) (isChanged bool) {
	histories, changed, inPlace := cib.UpdateHistories(r.histories, state)
	daemon, sets := remotenode.DaemonOf(state), cib.TransientSets(state)
	isChanged = daemon != r.daemon || sets != r.sets
	unread := histories
	if inPlace && r.state != nil {
		unread = nil
		for _, at := range changed {
			unread = append(unread, histories[at])
		}
	} else {
		isChanged, r.marks = isChanged || len(r.marks) > 0, map[string]*cib.Element{}
	}
	for _, history := range unread {
		id, before := cib.ID(history), ""
		if r.marks[id] != nil {
			before = remotenode.MarkedRole(r.marks[id])
		}
		switch role := ophistory.PossibleRole(history); role {
		case before:
			continue
		case "":
			delete(r.marks, id)
		default:
			r.marks[id] = remotenode.Marked(history, role)
		}
		isChanged = true
	}
	r.daemon, r.sets, r.state, r.histories = daemon, sets, state, histories
	return isChanged
}

// DropRemoteAttributes forgets the attributes of remote nodes, because gpcsd has been down for so long that they may be outdated.
func (s *Snapshot) DropRemoteAttributes() {
	for _, r := range s.remotes {
		r.sets = nil
	}
}

// markChanges returns the operations that mark the resources which no probe would find, if the status of their node has been
// lost. They would otherwise start elsewhere unless that node reconnects at once.
func (s *Snapshot) markChanges(doc *cib.Document, now int64) (ops []cib.Op) {
	isConfigured := remotenode.Configured(doc)
	for _, name := range slices.Sorted(maps.Keys(s.remotes)) {
		r := s.remotes[name]
		if r.state != nil || len(r.marks) == 0 || isRecorded(cib.NodeState(doc, name)) || !isConfigured(name) {
			continue
		}
		saved := r.element(name)
		unprobed := slices.DeleteFunc(cib.Histories(saved), func(e *cib.Element) bool { return !ophistory.MayNeverBeProbed(doc, now, saved, e) })
		ops = append(ops, remotenode.RestoreMarks(name, "", unprobed)...)
	}
	return ops
}

// RemoteChanges returns the operations that restore a node's attributes if result is the first connection to it since the status
// was lost, and its daemon has kept running. That is unknown for pacemaker-remoted. The operations must follow those that
// record the result.
func (s *Snapshot) RemoteChanges(doc *cib.Document, result ophistory.Result) []cib.Op {
	name := result.Op.Rsc.ID
	r, state := s.remotes[name], cib.NodeState(doc, name)
	if r == nil || r.state != nil || isRecorded(state) || result.ConnectionChange != ophistory.Rejoined ||
		r.daemon == "" || result.RemoteProgress.Daemon != r.daemon {
		return nil
	}
	var present *cib.Element
	if state != nil {
		present = cib.TransientSets(state)
	}
	return restoreAttributes(r.sets, present, name)
}
