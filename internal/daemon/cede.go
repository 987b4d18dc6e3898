package daemon

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/daemon/evacuation"
)

// The wait for the records of databases includes a promotion on the peer. The shorter limit keeps a stop within the
// timeout of corosync.service, which stops after pacemaker.service has used the longer one.
const (
	recordTimeout      = 2 * time.Minute
	shortRecordTimeout = 10 * time.Second
)

// awaitRecords keeps an evacuated node in a pair until the peer's databases can commit alone.
func (d *Daemon) awaitRecords(ctx context.Context, c api.ClusterCommand) {
	i := d.current()
	if i == nil {
		return
	}
	timeout := recordTimeout
	if c.Component == "corosync" {
		timeout = shortRecordTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if pending := evacuation.AwaitRecords(ctx, i.cluster, i.node.name, i.control.dc.WaitIdle); len(pending) > 0 {
		d.log.Warn("databases have not recorded this departure; they need the witness to continue", "databases", pending)
	}
}

// cedeVote lets the peer keep quorum after this node has left a pair without its witness. If that fails, it returns an
// error and the node must stay, unless mustLeave is true. The caller must hold d.commands.
func (d *Daemon) cedeVote(i *instance, mustLeave bool) error {
	if !i.cluster.CachedState().CanCede || evacuation.IsPeerDone(i.cluster.Document(), i.node.name, time.Now()) {
		return nil
	}
	err := i.cluster.CedeVote(d.ctx)
	switch {
	case d.ctx.Err() != nil: // the other nodes expect the next daemon
		return evacuation.ErrInterrupted
	case err == nil:
		return nil
	case mustLeave:
		d.log.Warn("failed to cede this node's vote; the other node loses quorum", "err", err)
		return nil
	}
	i.cluster.KeepVote()
	return fmt.Errorf("%s has stopped its resources, but stays in the cluster: %s (%w). Check the disk of %[1]s or restore the "+
		"quorum device, and try again. Use --force to stop anyway, or run 'pcs cluster start' to cancel", i.node.name,
		api.VoteNotCeded, err)
}
