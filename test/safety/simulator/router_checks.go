package simulator

import (
	"slices"

	"gpcs/internal/cluster/quorum"
)

// router returns the cluster node that connected to this remote node most recently, or nil. Earlier connections may
// still be listed, because the remote node does not always notice that a cluster node has died.
func (h *host) router() *host {
	if h.remoted == nil || len(h.remoted.clients) == 0 {
		return nil
	}
	return h.remoted.clients[len(h.remoted.clients)-1].conn.ends[0].program().h
}

// checkRouterFailover crashes or partitions the cluster node that holds the connection to a remote node. Another
// cluster node must connect in time.
func (w *world) checkRouterFailover() {
	for _, h := range w.remotes {
		old := h.router()
		if h.remote.launcher != "" || w.violation != nil || old == nil {
			continue
		}
		others := slices.DeleteFunc(slices.Clone(w.conf.nodes), func(id uint32) bool { return id == old.id })
		if !w.conf.votes.IsQuorum(others, quorum.Memory{}, false) {
			continue
		}
		f := nodeFaults[0]
		if w.chance(2) {
			f = nodeFaults[2]
		}
		w.logf("FAULT %s of %s, which is connected to %s", f.name, old.name, h.name)
		repair := f.do(w, old)
		taken := func() bool { now := h.router(); return now != nil && now != old }
		if !w.runUntil(w.now+recoveryLimit+fencingAllowance, taken) && w.violation == nil {
			w.fail("%v after %s of %s, no other node has connected to %s", recoveryLimit+fencingAllowance, f.name, old.name, h.name)
		}
		w.runUntil(w.now+2*token, nil)
		repair()
		w.awaitRest()
	}
}
