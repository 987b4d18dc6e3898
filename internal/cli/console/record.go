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
// stops and starts are the nodes that leave or join the cluster. A command with several actions has one record.
//
// The record is sent first, because the action may stop this node. If cluster services do not run here yet, it is sent
// afterwards. The action runs even if the command cannot be recorded.
func (c *Call) recorded(ctx context.Context, stops, starts []string, action func() error) error {
	if c.HistoryLine == "" {
		return action()
	}
	if c.record == nil {
		c.record = &pendingRecord{began: time.Now(),
			CommandRecord: api.CommandRecord{User: UserName(), Command: c.HistoryLine, Invocation: c.Invocation, Stops: stops, Starts: starts}}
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

// localNodeEffect returns this node's name in stops if the command stops the node, or in starts if it starts the node.
func (c *Call) localNodeEffect(ctx context.Context, request api.ClusterCommand) (stops, starts []string) {
	stopping := request.Do == "stop" || request.Do == "kill" || request.Do == "destroy"
	if c.record != nil || c.HistoryLine == "" || request.Component == api.Qdevice || !stopping && request.Do != "start" {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	state, err := c.LocalState(ctx)
	switch {
	case err != nil || state.Node == "":
		return nil, nil
	case stopping:
		return []string{state.Node}, nil
	}
	return nil, []string{state.Node}
}
