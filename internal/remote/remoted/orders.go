package remoted

import (
	"context"
	"strconv"
	"time"

	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/alert"
	"gpcs/internal/engine/executor"
	"gpcs/internal/remote/wire"
)

// queuedExecutor combines an executor with the queue of its results, to implement orders.Executor.
type queuedExecutor struct {
	*executor.Executor
	*queue.Queue[ophistory.Result]
}

// handleMessage handles a message from a client. The caller must hold h.mu.
func (h *Host) handleMessage(c *client, m *cib.Element) {
	if c.refused {
		return
	}
	switch wire.Attr(m, wire.Op) {
	case wire.Register:
		h.register(c, m)
	case wire.AlertExec:
		h.opts.Alerts.Exec(readAlert(wire.Data(m)))
		c.send(wire.Reply(m, 0))
	case wire.Forward:
		h.handleForwarded(c, m)
		c.send(wire.Reply(m, 0))
	case wire.Check:
		h.checkWatchdog(c, m)
	case wire.Exec:
		// Reject operations from a superseded cluster connection. They were delayed by a network outage, their sender
		// may be dead, and the cluster has since made new decisions.
		if c.provider && h.cluster() != c {
			c.send(wire.Reply(m, wire.Unsupported))
			return
		}
		h.orders.Handle(m, c.send)
	default:
		h.orders.Handle(m, c.send)
	}
}

// register handles a client's registration, after which the client receives notifications. The caller must hold h.mu.
func (h *Host) register(c *client, m *cib.Element) {
	if major, err := strconv.ParseFloat(wire.Attr(m, wire.Version), 64); err != nil || major < 1 {
		c.send(wire.Reply(m, wire.OtherProtocol, wire.Version, wire.Protocol))
		return
	}
	if h.hasRegisteredClient() { // its loss may not have been noticed
		h.exec.SnapshotMonitors()
	}
	c.registered, c.provider = true, wire.Attr(m, "lrmd_is_ipc_provider") == "true"
	attrs := []string{"lrmd_clientid", c.id, wire.Version, wire.Protocol, wire.Uptime, strconv.Itoa(int(time.Since(h.startedAt).Seconds()))}
	attrs = append(attrs, wire.RemoteProgress, ophistory.RemoteProgress{Daemon: h.id, Call: h.orders.LastCall()}.String())
	if active := h.exec.ActiveResources(); len(active) > 0 {
		attrs = append(attrs, wire.RemoteActive, ophistory.FormatRemoteActive(active))
	}
	if h.opts.StartState != "" {
		attrs = append(attrs, wire.StartState, h.opts.StartState)
	}
	c.send(wire.Reply(m, 0, attrs...))
	if c.provider && h.opts.SelfFence != nil {
		requestWatchdogCheck(c)
	}
}

// readAlert returns the agent and the environment of an alert request.
func readAlert(data *cib.Element) (t alert.Target, env []string) {
	for _, a := range wire.ReadAttrs(data) {
		env = append(env, a.Name+"="+a.Value)
	}
	return alert.Target{Alert: wire.Attr(data, "lrmd_alert_id"), Path: wire.Attr(data, "lrmd_alert_path"),
		Timeout: time.Duration(wire.Int(data, wire.Timeout)) * time.Millisecond}, env
}

// report sends the executor's results to the clients as they arrive, until ctx ends.
func (h *Host) report(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.exec.Ready():
			h.mu.Lock()
			h.orders.Flush()
			h.mu.Unlock()
		}
	}
}
