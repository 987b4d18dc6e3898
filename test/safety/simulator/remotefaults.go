package simulator

import (
	"slices"
	"strings"

	"gpcs/test/safety/oracle"
)

// remoteFails injects a fault into a remote node, or into the cluster node that holds its connection.
func (w *world) remoteFails(s *step) {
	h, router := s.h, s.h.router()
	switch fault := s.oneOf("fault", "power", "power", "daemon", "daemon", "pause", "reset", "router-power", "router-daemon"); {
	case fault == "power" && h.remote.launcher == "":
		w.powerCycle(h, s.between("for", token/2, 8*token))
	case fault == "power", fault == "daemon" && strings.HasPrefix(h.name, "box"): // the daemon is a container's main process
		if h.parent != nil {
			w.fault(oracle.Loss, 0, w.lossOf(h))
			h.parent.machine.setActive(h.remote.launcher, false)
		}
	case fault == "daemon":
		d := s.between("for", 0, 2*grace)
		w.fault(oracle.Loss, d, w.lossOf(h))
		h.restartDaemon(d)
	case fault == "pause":
		w.pause(h, s.between("for", token/4, 12*token))
	case fault == "reset":
		w.resetRemoteConns(h)
	case router == nil:
	case fault == "router-power":
		w.powerCycle(router, s.between("for", token/2, 8*token))
	default:
		w.restart(router, s.between("for", 0, 2*grace))
	}
}

// partitionRemote blocks the traffic between a remote node and some cluster nodes, or all by default. A guest shares the network
// of its host.
func (w *world) partitionRemote(s *step) {
	d, peers := s.between("for", token, 16*token), s.nodesOrAll("nodes", 3)
	at := w.machines()[s.h.networkIndex()]
	w.logf("FAULT %s is unreachable from %v for %v", at.name, namesOf(peers), d)
	switch others := slices.DeleteFunc(slices.Clone(peers), func(h *host) bool { return h == at }); {
	case at.isRemote() && len(others) == len(w.hosts), !at.isRemote() && len(others) == len(w.hosts)-1:
		w.silence(d, w.silenceOf(at))
	default:
		for _, peer := range others {
			w.silence(d, w.silenceOf(at, peer))
		}
	}
	w.blockBetween(s, at, peers, d)
}

// resetRemoteConns resets the connections to a remote node.
func (w *world) resetRemoteConns(h *host) {
	if h.remoted == nil {
		return
	}
	w.logf("FAULT connections to %s are reset", h.name)
	w.fault(oracle.Loss, 0, w.lossOf(h))
	for _, c := range h.remoted.clients {
		for e := range c.conn.pipes {
			c.conn.push(e, frame{kind: frameEnd})
		}
	}
}
