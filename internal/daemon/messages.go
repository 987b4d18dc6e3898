package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"gpcs/internal/admin/reboot/rebootd"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster/libcorosync/ipcserver"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/engine/attr/attrd"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/history/recorder"
	"gpcs/internal/status/warnings"
)

// Kinds of messages between the daemons of one cluster.
const (
	kindExecute = "execute" // DC to node: execute an action
	kindRefused = "refused" // node to DC: the action with this transition key was refused
	kindEnded   = "ended"   // node to DC: the actions with these transition keys are complete, and their results are stored
	kindExited  = "exited"  // node to DC: the agents of the actions with these transition keys have exited; results follow
	kindQuery   = "query"   // DC to node: transition keys; respond with kindEnded for any that are not in progress
	kindIdle    = "idle"    // node to DC: respond when there is nothing left to do
	kindIsIdle  = "is-idle" // DC to node: the response to kindIdle
	kindReload  = "reload"  // to all peers: reload corosync.conf and the cluster key

	kindCapacity = "capacity" // node to DC: how many actions the node can run concurrently
)

// errRefused means that a command was issued in a view that is not this node's current view.
var errRefused = errors.New("the membership has changed")

// execute sends an action to the node that must run it. An action for this node is accepted directly.
func (i *instance) execute(ctx context.Context, e controller.Execute) error {
	c := ophistory.Command{View: e.View, Key: e.Key, Action: e.Act, Backlog: e.Backlog}
	if e.Node == i.self {
		if !i.acceptCommand(i.self, c) {
			return errRefused
		}
		return nil
	}
	// The controller may not have seen the latest view change yet. A stalled or partitioned node that is still in the
	// old view would accept the stale command, so refuse it here.
	if i.commandView(i.self) != c.View {
		return errRefused
	}
	return i.cluster.SendJSON(ctx, e.Node, kindExecute, c)
}

// commandView returns the counter of the view in which this node accepts commands from dc, or 0 if it accepts none.
func (i *instance) commandView(dc uint32) uint64 { return i.cluster.CachedState().CommandView(dc) }

// messageHandler processes a message from another node. Handlers run one at a time, in the order in which each sender
// sent its messages, and must not block.
type messageHandler func(from uint32, payload []byte)

// messageHandlers returns the handler for each message kind. All components must have been constructed.
func (i *instance) messageHandlers(d *Daemon) map[string]messageHandler {
	return map[string]messageHandler{
		kindExecute:  i.handleExecute,
		kindRefused:  i.handleRefused,
		kindEnded:    i.handleEnded,
		kindExited:   i.handleExited,
		kindQuery:    i.respondToQuery,
		kindIdle:     i.handleIdleRequest,
		kindIsIdle:   i.handleIdleResponse,
		kindCapacity: i.handleCapacity,
		kindReload:   func(uint32, []byte) { d.reloadInBackground() },
		kindKill:     func(_ uint32, payload []byte) { d.handleKill(i, payload) },

		warnings.Kind:             i.warnings.HandleMessage,
		attrd.KindDampen:          i.attributes.HandleDampen,
		attrd.KindPrivate:         i.attributes.HandlePrivate,
		ipcserver.KindCPG:         i.ipcServer.HandleCPG,
		rebootd.KindQuery:         i.reboots.HandleQuery,
		rebootd.KindHost:          i.reboots.HandleHost,
		recorder.KindRecords:      i.recorder.HandleRecords,
		recorder.KindSyncRequest:  i.recorder.HandleSyncRequest,
		recorder.KindSyncResponse: i.recorder.HandleSyncResponse,
	}
}

// receive dispatches a message from another node. Kinds without a handler go to the fencing service, which defines
// its own kinds.
func (i *instance) receive(from uint32, kind string, payload []byte) {
	if handle, ok := i.handlers[kind]; ok {
		handle(from, payload)
		return
	}
	i.fencing.Receive(from, kind, payload)
}

func (i *instance) handleExecute(from uint32, payload []byte) {
	var c ophistory.Command
	if err := json.Unmarshal(payload, &c); err != nil || c.Action == nil {
		i.log.Error("invalid command from the DC", "node", from, "err", err)
		return
	}
	if !i.acceptCommand(from, c) {
		i.group.Go(func() error {
			_ = i.cluster.Send(i.ctx, from, kindRefused, []byte(c.Key)) // an unreachable DC needs no response
			return nil
		})
	}
}

func (i *instance) handleRefused(_ uint32, key []byte) {
	i.group.Go(func() error {
		i.engine.post(i.ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
			return c.Refused(now, string(key))
		})
		return nil
	})
}

func (i *instance) handleEnded(from uint32, payload []byte) {
	var keys []string
	if err := json.Unmarshal(payload, &keys); err != nil {
		i.log.Error("invalid message about completed actions", "node", from, "err", err)
		return
	}
	i.group.Go(func() error { i.actionsCompleted(i.ctx, keys); return nil })
}

func (i *instance) handleIdleRequest(from uint32, requestID []byte) {
	i.group.Go(func() error {
		if i.engine.waitIdle(i.ctx) == nil {
			_ = i.cluster.Send(i.ctx, from, kindIsIdle, requestID) // on an error, the requester retries
		}
		return nil
	})
}

func (i *instance) handleIdleResponse(_ uint32, requestID []byte) {
	if answered, open := i.idleRequests.LoadAndDelete(string(requestID)); open {
		close(answered.(chan struct{}))
	}
}

func (i *instance) handleCapacity(from uint32, payload []byte) {
	var reported controller.Capacity
	if json.Unmarshal(payload, &reported) == nil {
		i.group.Go(func() error { i.postCapacity(i.ctx, from, reported); return nil })
	}
}

// acceptCommand starts a command from the DC. It returns false if this node refuses the command.
func (i *instance) acceptCommand(from uint32, c ophistory.Command) bool {
	currentView := coordinator.AcceptingView(i.cluster.CachedState().Status, i.cluster.HoldsLease(), from, c.Action.Operation)
	i.mu.Lock()
	op, duty := i.accepted.Accept(c, currentView)
	i.mu.Unlock()
	switch duty {
	case ophistory.Refuse:
		i.log.Warn("command refused: different view or no membership lease", "op", c.Action.Key, "decided_in", c.View, "view", currentView)
		return false
	case ophistory.Release:
		i.evacuator.Release()
	case ophistory.CancelMonitor:
		if op.Node != "" {
			i.router.Cancel(op.Node, op.Rsc.ID, op.CancelTarget(), op.IntervalMS)
			break
		}
		i.executor.Cancel(op.Rsc.ID, op.CancelTarget(), op.IntervalMS)
	case ophistory.Execute:
		i.batcher.begin(time.Now(), c.Key, c.Backlog)
		i.startOperation(membership.Ballot{Counter: c.View, Node: from}, op)
	}
	return true
}
