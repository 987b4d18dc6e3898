package console

import (
	"context"
	"time"

	"gpcs/internal/api"
)

// recordTimeout is the timeout for recording a command in the history.
const recordTimeout = 2 * time.Second

// pendingRecord is the history record of a command that does something other than edit the CIB configuration.
type pendingRecord struct {
	api.CommandRecord
	began  time.Time
	stored bool
}

// recorded runs an action other than a CIB edit, such as stopping a node, and records the command in the history.
// effect names the nodes that leave or join the cluster. A command with several actions has one record.
//
// The record is sent first, because the action may stop this node. If cluster services do not run here yet, it is sent
// afterwards. The action runs even if the command cannot be recorded.
func (c *Call) recorded(ctx context.Context, effect api.CommandRecord, action func() error) error {
	if c.HistoryLine == "" {
		return action()
	}
	if c.record == nil {
		effect.User, effect.Command, effect.Invocation = UserName(), c.HistoryLine, c.Invocation
		c.record = &pendingRecord{began: time.Now(), CommandRecord: effect}
		c.sendRecord(ctx)
	}
	err := action()
	if r := c.record; err != nil || !r.stored {
		r.Failed, r.ElapsedMS = err != nil, min(time.Since(r.began).Milliseconds(), api.MaxElapsedMS)
		c.sendRecord(context.WithoutCancel(ctx))
	}
	return err
}

func (c *Call) sendRecord(ctx context.Context) {
	daemon, err := c.Local()
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	used := c.reasonUsed
	c.record.Reason = c.Reason()
	if daemon.RecordCommand(ctx, c.record.CommandRecord) == nil {
		c.record.stored = true
	} else {
		c.reasonUsed = used
	}
}

// localNodeEffect returns this node's name in Stops if the command stops the node, or in Starts if it starts the node.
func (c *Call) localNodeEffect(ctx context.Context, request api.ClusterCommand) api.CommandRecord {
	stopping := request.Do == "stop" || request.Do == "kill" || request.Do == "destroy"
	if c.record != nil || c.HistoryLine == "" || request.Component == api.Qdevice || !stopping && request.Do != "start" {
		return api.CommandRecord{}
	}
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	state, err := c.LocalState(ctx)
	switch {
	case err != nil || state.Node == "":
		return api.CommandRecord{}
	case stopping:
		return api.CommandRecord{Stops: []string{state.Node}, IsOrderly: request.Do == "stop"}
	}
	return api.CommandRecord{Starts: []string{state.Node}}
}
