package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/daemon/lifecycle"
)

// A client of Corosync's cfg API can kill a node, which stops cluster services on that node. dlm_controld does this to
// a node whose locks have been reassigned to other nodes.

// kindKill tells a node to stop cluster services as if it had crashed. The payload is a killRequest.
const kindKill = "kill"

type killRequest struct {
	By     string `json:"by"`
	Reason string `json:"reason"`
}

// killNode makes a member, possibly this node, stop cluster services immediately and without a clean departure. The
// other nodes treat it as lost, and the DC fences it.
func (d *Daemon) killNode(ctx context.Context, nodeID uint32, reason string) error {
	i, err := d.running()
	if err != nil {
		return err
	}
	s, k := i.cluster.State(), killRequest{i.node.name, reason}
	for _, m := range s.Members {
		switch {
		case m.ID != nodeID || !m.Online:
		case nodeID == i.node.id:
			return d.killSelf(i, k)
		default:
			i.log.Warn("killing node at the request of a client", "node", m.Name, "reason", reason)
			return i.cluster.SendJSON(ctx, nodeID, kindKill, k)
		}
	}
	return &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("no cluster member has node ID %d", nodeID)}
}

// handleKill handles a kindKill message from another node. The kill stops i, so it runs in a goroutine of the daemon.
func (d *Daemon) handleKill(i *instance, payload []byte) {
	var k killRequest
	if err := json.Unmarshal(payload, &k); err != nil {
		i.log.Error("invalid kill request", "err", err)
		return
	}
	d.work.Go(func() {
		if err := d.killSelf(i, k); err != nil {
			d.log.Error("failed to kill cluster services at the request of another node", "err", err)
		}
		d.units.Changed()
	})
}

// killSelf stops cluster services as a crash would. It releases the virtual IPs first, because other nodes may start
// this node's resources without fencing it.
func (d *Daemon) killSelf(i *instance, k killRequest) error {
	return d.withCommandLock(func() error {
		if d.current() != i {
			return nil
		}
		why := fmt.Sprintf("Cluster services on %s stopped at %s because a client on %s killed the node (%s)",
			i.node.name, time.Now().Format(time.DateTime), k.By, k.Reason)
		i.log.Error(why)
		i.resources.executor.Withdraw()
		return d.killServices(lifecycle.Ended{Phase: lifecycle.Killed,
			Reason: why + ". Its resources may also be running on other nodes. Restart this machine if the cluster has not fenced it"})
	})
}
