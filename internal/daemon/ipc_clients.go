package daemon

import (
	"context"

	"gpcs/internal/api"
	"gpcs/internal/cluster/libcorosync/ipcserver"
)

// executeForClient runs a command that a libcorosync client has requested. The command may stop cluster services and
// close the client's connection, so it runs in a goroutine of the daemon and continues if ctx ends.
func (d *Daemon) executeForClient(ctx context.Context, c api.ClusterCommand) error {
	done := make(chan error, 1)
	d.work.Go(func() { done <- d.Do(d.ctx, c) })
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// disconnectClients closes the libcorosync connections that were waiting for cluster services to start again.
func (d *Daemon) disconnectClients() {
	d.ipcSessions.Disconnect()
	d.ipcSessions = nil
}

// handOverClients passes the libcorosync connections to the next daemon.
func (d *Daemon) handOverClients() {
	if err := d.ipcSessions.HandOver(d.opts.Root); err != nil {
		d.log.Warn("failed to hand over libcorosync clients; they are disconnected", "err", err)
	}
	d.ipcSessions = nil
}

// takeOverClients receives the libcorosync connections of the previous daemon.
func (d *Daemon) takeOverClients() {
	sessions, err := ipcserver.TakeOver(d.opts.Root)
	if err != nil {
		d.log.Warn("failed to take over libcorosync clients; they are disconnected", "err", err)
	} else if sessions != nil {
		d.ipcSessions = sessions
	}
}

// Hold runs the helper process that keeps the sockets of libcorosync clients open while gpcsd restarts.
func Hold(socketCount string) error { return ipcserver.Hold(socketCount) }
