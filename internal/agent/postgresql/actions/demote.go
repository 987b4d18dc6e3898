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

// demote shuts the primary down, which sends its last WAL to the standbys, and starts it as a standby; see
// keepsUnlogged for the exception. The shutdown needs no cluster, so it also works without quorum.
func (i *instance) demote(ctx context.Context) error {
	wasHealthy := i.isRunningPrimary()
	if i.isRunningStandby() {
		return nil
	}
	if wasHealthy {
		i.disconnectAbsentStandbys(ctx)
	}
	if err := i.shutDown(ctx); err != nil || i.session == nil {
		return err
	}
	if err := i.updateSession(func(s *session) { s.IsPrimary = false }); err != nil {
		return err
	}
	control, controlErr := i.server.Data.ReadControl(ctx)
	if err := i.server.Data.MarkStandby(); err != nil {
		i.logf("%v", err) // the next start tries again
	}
	v, err := i.syncCluster(ctx)
	if err != nil {
		return i.tolerate(err)
	}
	if v.isDeleted() {
		i.releaseOrphan(ctx, v, wasHealthy)
		return i.leaveServerStopped()
	}
	var recordErr error
	if controlErr == nil && control.IsShutDown() {
		recordErr = i.recordShutdown(ctx, v, control)
	}
	if wasHealthy && !i.isAboutToStop() && !i.keepsUnlogged(ctx, v.Record) {
		if err := i.startStandby(ctx); err != nil {
			i.logf("%v", err) // the next notification or monitor tries again, and reports the result
		}
	} else if err := i.leaveServerStopped(); err != nil {
		return err
	}
	data, _, _ := i.describe(ctx, v.Record) // the kind shows an error
	status := postgresql.Status{State: postgresql.Waiting, Data: data}
	return i.tolerate(errors.Join(recordErr, i.publish(ctx, v, status)))
}

// recordShutdown stores the position of the last WAL record after a clean shutdown. Any node that has that record can
// then take over without this one. Under a record that this instance has not written, the position would prove nothing.
func (i *instance) recordShutdown(ctx context.Context, v *view, control server.Control) error {
	if !v.Quorate || !i.isRecordedPrimary(v) {
		return nil
	}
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

// disconnectAbsentStandbys ends the connections for which a shutdown would wait in vain.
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
