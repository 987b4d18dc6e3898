package actions

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// demote shuts the primary down, which sends its last WAL to the standbys. It then records the shutdown, and reports
// its data for the election. The shutdown needs no cluster, so it also works without quorum.
func (i *instance) demote(ctx context.Context) error {
	wasRunningPrimary := i.isRunningPrimary()
	if i.isRunningStandby() {
		return nil
	}
	if wasRunningPrimary {
		i.pausePgBouncers(ctx)
		i.disconnectAbsentStandbys(ctx)
	}
	if err := i.shutDownForDemotion(ctx); err != nil || i.session == nil {
		return err
	}
	if err := i.updateSession(func(s *session) { s.IsPrimary = false }); err != nil {
		return err
	}
	control, controlErr := i.server.Data.ReadControl(ctx)
	// Whoever starts the server from here on must not get a second primary.
	if err := i.server.Data.MarkStandby(); err != nil {
		i.logf("%v", err) // the next start tries again
	}
	v, err := i.syncCluster(ctx)
	if err != nil {
		return i.tolerate(err)
	}
	if v.isDeleted() {
		i.releaseOrphan(ctx, v, wasRunningPrimary)
		return i.leaveServerStopped()
	}
	var recordErr error
	// After a crash, the last checkpoint is not the end of the WAL.
	isShutDown := controlErr == nil && control.IsShutDown()
	// The position proves something only if this server has been the recorded primary until now. A running primary has,
	// even if the result of its last write of the record is unknown.
	wasRecordedPrimary := i.isRecordedPrimary(v) || (wasRunningPrimary && v.Record.Primary == i.node())
	if isShutDown && wasRecordedPrimary && v.Quorate {
		recordErr = i.recordShutdown(ctx, v, control)
	}
	// As a standby, the server can pass its last WAL on to the successor, and then follow it. A start would empty its
	// unlogged tables, so it stays stopped if it may resume with them.
	if wasRunningPrimary && !i.isAboutToStop() && !i.keepsUnlogged(ctx, v.Record) {
		if err := i.restartAsStandby(ctx); err != nil {
			i.logf("%v", err) // the next notification or monitor tries again, and reports the result
		}
	} else if err := i.leaveServerStopped(); err != nil {
		return err
	}
	data, _, _ := i.describe(ctx, v.Record) // the kind shows an error
	status := postgresql.Status{State: postgresql.Waiting, Data: data}
	return i.tolerate(errors.Join(recordErr, i.publish(ctx, v, status)))
}

// shutDownForDemotion is like shutDown, but soon gives up on processes that hang in a failed disk. The stop that follows waits for
// them again, and only its failure gets the node fenced.
func (i *instance) shutDownForDemotion(ctx context.Context) error {
	const killTime = 15 * time.Second
	if i.hasFailedDisk() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, killTime)
		defer cancel()
	}
	return i.shutDown(ctx)
}

// recordShutdown stores the position of the last WAL record after a clean shutdown. Any node that has that record can
// then take over without this one.
func (i *instance) recordShutdown(ctx context.Context, v *view, control server.Control) error {
	next := v.Record
	next.Final = control.Checkpoint()
	return i.writeRecord(ctx, v, next)
}

// isRunningStandby reports whether the instance is started but not promoted, and its server is running as a standby.
func (i *instance) isRunningStandby() bool {
	isUnpromoted := i.session != nil && !i.session.IsPrimary
	return isUnpromoted && i.server.Data.IsStandby() && i.server.Processes.IsRunning()
}

// isRunningPrimary reports whether the cluster has promoted this instance, and its server is running.
func (i *instance) isRunningPrimary() bool {
	return i.isPromoted() && i.server.Processes.IsRunning()
}

// isAboutToStop reports whether the current transition has yet to stop this instance. In a restart, the later
// actions have the same list of nodes.
func (i *instance) isAboutToStop() bool {
	isBeforeStop := i.Action == "demote" || i.meta("notify_operation") == "demote"
	return isBeforeStop && slices.Contains(strings.Fields(i.meta("notify_stop_uname")), i.node())
}

// disconnectAbsentStandbys ends the connections of the nodes whose instances do not follow this primary, such as lost
// nodes. A shutdown waits until each connection has received the last WAL, and clients cannot write in that time.
func (i *instance) disconnectAbsentStandbys(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	v, err := i.readCluster(ctx)
	if err != nil { // any standby may need the last WAL
		return
	}
	var present []string
	for _, n := range v.Nodes {
		if n.Status.State == postgresql.Streaming || n.Status.State == postgresql.Connecting {
			present = append(present, n.Name)
		}
	}
	i.leaveWorkToSuccessor(v)
	_ = i.server.SQL.DisconnectAllBut(ctx, present) // the shutdown then takes longer
}

// restartAsStandby starts the server that this action has shut down as the primary. Its WAL is the database's, so the
// next primary's commits need not wait for a comparison.
func (i *instance) restartAsStandby(ctx context.Context) error {
	if err := i.startStandby(ctx); err != nil {
		return err
	}
	return i.updateSession(func(s *session) { s.MustCompareWAL = false })
}
