package transition

import (
	"slices"

	"gpcs/internal/cib/graph"
)

// A lost node may have held hundreds of connections to remote nodes. Opening them again takes CPU time on all members,
// so a connection that no other resource depends on is postponed until the recovering resources have started.

// changesResource reports whether a changes the state of a resource other than a remote node connection.
func changesResource(a *graph.Action) bool {
	return a.Kind == graph.RscOp && a.Operation != "monitor" && !ManagesConnection(a)
}

// opensConnection reports whether a begins to connect a remote node or to move its connection.
func opensConnection(a *graph.Action) bool {
	return ManagesConnection(a) && (a.Operation == "start" || a.Operation == "migrate_to")
}

// findPostponable returns the indices of the synapses that open a connection whose only dependents, direct or indirect,
// are monitors and other connections.
func (t *Transition) findPostponable() map[int]bool {
	postponable := map[int]bool{}
	var todo []*graph.Synapse
	for i, s := range t.synapses {
		if len(s.Actions) == 1 && opensConnection(s.Actions[0]) {
			postponable[i] = true
		}
	}
	if len(postponable) == 0 {
		return nil
	}
	for _, s := range t.synapses {
		if slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return a.Kind == graph.Cluster || changesResource(a) }) {
			todo = append(todo, s)
		}
	}
	awaited := map[*graph.Synapse]bool{}
	for ; len(todo) > 0; todo = todo[1:] {
		for _, in := range todo[0].Inputs {
			if s := t.synapseOf[in]; s != nil && !awaited[s] {
				awaited[s], todo = true, append(todo, s)
			}
		}
	}
	for i := range postponable {
		if awaited[t.synapses[i]] {
			delete(postponable, i)
		}
	}
	return postponable
}

// resumePostponed moves the postponed synapses to the ready list, unless they have to wait longer.
func (t *Transition) resumePostponed() {
	if t.aborted == "" && t.load.PostponeConnections && t.load.changes > 0 {
		return
	}
	for _, i := range t.postponed {
		delete(t.postponable, i)
	}
	t.ready, t.postponed = append(t.ready, t.postponed...), nil
}

// Postponed reports whether a connection is ready to start but waits for other resources; see
// Load.PostponeConnections.
func (t *Transition) Postponed() bool { return len(t.postponed) > 0 }
