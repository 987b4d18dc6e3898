package simulator

import "strings"

// remoteFaults are the faults of remote nodes. They occur in addition to the general faults.
var remoteFaults = []fault{
	{"remote power", 8, 0, (*world).remoteDies},
	{"remote daemon", 8, 0, func(w *world, h *host) {
		if strings.HasPrefix(h.name, "box") { // the daemon is the container's main process
			w.remoteDies(h)
			return
		}
		w.restart(h, w.between(0, 2*grace))
	}},
	{"remote cut", 10, 0, (*world).partitionRemote},
	{"remote stall", 3, 0, func(w *world, h *host) { h.stall(w.between(token/4, 12*token)) }},
	{"remote reset", 5, 0, (*world).resetRemoteConns},
	{"remote agent", 4, 0, (*world).agentFails},
	{"router", 8, 0, (*world).routerDies},
}

// remoteDies power-cycles a physical remote node, or kills a guest or container.
func (w *world) remoteDies(h *host) {
	switch {
	case h.remote.launcher == "":
		w.powerCycle(h)
	case h.parent != nil:
		w.logf("FAULT %s dies", h.name)
		h.parent.machine.setActive(h.remote.launcher, false)
	}
}

// partitionRemote blocks the traffic between a remote node and some or all cluster nodes, in one or both directions.
func (w *world) partitionRemote(h *host) {
	d, all, directions := w.between(token, 16*token), !w.chance(3), w.rnd.IntN(3)
	w.logf("FAULT %s is unreachable for %v (from all nodes: %v, directions: %d)", h.name, d, all, directions)
	at := w.machines()[h.networkIndex()]
	for _, member := range w.hosts {
		if !all && w.chance(2) {
			continue
		}
		if directions != 1 {
			w.block(at, member, d)
		}
		if directions != 2 {
			w.block(member, at, d)
		}
	}
}

// resetRemoteConns resets the connections to a remote node.
func (w *world) resetRemoteConns(h *host) {
	if h.remoted == nil {
		return
	}
	w.logf("FAULT connections to %s are reset", h.name)
	for _, c := range h.remoted.clients {
		for e := range c.conn.pipes {
			c.conn.push(e, frame{kind: frameEnd})
		}
	}
}

// routerDies power-cycles the cluster node that holds the connection to a remote node, or restarts its daemon.
func (w *world) routerDies(h *host) {
	router := h.router()
	if router == nil {
		return
	}
	w.logf("FAULT %s dies while it holds the connection to %s", router.name, h.name)
	if w.chance(2) {
		w.powerCycle(router)
	} else {
		w.restart(router, w.between(0, 2*grace))
	}
}
