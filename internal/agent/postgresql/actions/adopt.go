package actions

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file has the actions that make this node's data the database of a stopped resource.

// recoveryWait is how long one ActionRecover waits for the recovery.
const recoveryWait = 10 * time.Second

func (c Call) isForExistingResource() bool { return c.param(postgresql.ExistingParameter) == "true" }

// readStoppedCluster returns the cluster, provided that no instance of the resource can be running.
func (i *instance) readStoppedCluster(ctx context.Context) (*view, error) {
	v, err := i.readCluster(ctx)
	if err != nil {
		return nil, err
	}
	return v, v.CheckStopped()
}

// inspectForAdoption completes the description of a server whose resource exists. The highest timeline includes that of
// this node's copy of the record, so that the adopted data gets an ID that no earlier primary has used.
func (i *instance) inspectForAdoption(ctx context.Context, found *postgresql.Installation) (err error) {
	s := i.newServer()
	found.HighestTimeline = max(found.HighestTimeline, i.recordCopy().record().Timeline.ID)
	if version := s.DataVersion(); version != "" && version != found.Version {
		// The data belongs to another major version than the programs, which pg_controldata does not always notice.
		found.Kind = postgresql.Incomplete
		found.IsRestored = false
	}
	if found.IsRestored || found.Kind == postgresql.OfStandby {
		found.RecoveryTarget, err = s.Config.RecoveryTarget(ctx)
	}
	return err
}

// recoverData runs ActionRecover, which brings the data to a clean shutdown on a new timeline, and updates found. A
// recovery can outlast any action, so the command repeats this one, and a later call only waits.
func (i *instance) recoverData(ctx context.Context, found *postgresql.Installation) error {
	highestUsedTimeline, err := strconv.ParseUint(i.param(postgresql.TimelineParameter), 10, 32)
	if err != nil {
		return fmt.Errorf("the parameter %s is invalid: %w", postgresql.TimelineParameter, err)
	}
	s := i.newServer()
	if !s.Recovery.IsRunning() {
		if err := i.prepareRecovery(ctx, *found); err != nil {
			return err
		}
		if err := s.Recovery.Begin(ctx, uint32(highestUsedTimeline)); err != nil {
			return err
		}
	}
	isDone, err := s.Recovery.Finish(ctx, recoveryWait, shutdownTime)
	if err != nil {
		return err
	}
	if !isDone {
		found.IsRecovering = true
		found.Progress = s.Recovery.Progress()
		return nil
	}
	*found, err = i.inspect(ctx)
	found.LastCommit = s.Recovery.LastCommit()
	return err
}

// prepareRecovery stops this node's server for ActionRecover, provided that the cluster runs no instance.
func (i *instance) prepareRecovery(ctx context.Context, found postgresql.Installation) error {
	if _, err := i.readStoppedCluster(ctx); err != nil {
		return err
	}
	if _, err := i.prepare(ctx, found); err != nil {
		return err
	}
	// The restore has replaced the data of an interrupted rewind. With that mark, it would still count as incomplete.
	if o, _ := i.origin(); o.IsRewinding && found.IsRestored {
		return i.storeFile(originFile, origin{})
	}
	return nil
}

// adoptData runs ActionAdopt, which records this node as a cleanly stopped primary. That leaves all other data behind,
// so it fails if the database or the recovered data has changed since the command has inspected them.
func (i *instance) adoptData(ctx context.Context, found postgresql.Installation) error {
	v, err := i.readStoppedCluster(ctx)
	if err != nil {
		return err
	}
	control, err := i.server.Data.ReadControl(ctx)
	if err != nil {
		return err
	}
	// The parameters have what the command saw in its earlier steps.
	stored, _ := postgresql.ParseRecord(v.stored) // a damaged record is replaced
	switch {
	case strconv.FormatInt(stored.Generation, 10) != i.param(postgresql.GenerationParameter):
		return errors.New("the database has run since the command began")
	case found.System != i.param(postgresql.SystemParameter),
		fmt.Sprint(found.Timeline) != i.param(postgresql.TimelineParameter):
		return errors.New("the data directory has been replaced since its recovery")
	case found.IsRunning || found.Kind != postgresql.OfPrimary || !control.IsShutDown():
		return errors.New("the server has not shut down cleanly after its recovery")
	}
	next := v.Record.Adopt(i.node(), found.Data(), control.Checkpoint(), time.Now())
	next.Generation++
	if next.ID == "" {
		next.ID = postgresql.NewRecordID(rand.Text())
	}
	next.Nonce, err = i.overwriteNonce(ctx, v)
	if err != nil {
		return err
	}
	if err := i.replaceRecord(ctx, v, next); err != nil {
		return err
	}
	// No other node can be promoted under this record, so this one may start without an absent peer.
	return errors.Join(i.storeFile(recordFile, i.recordCopy().with(next, soleClaim)),
		i.storeFile(originFile, origin{RecordID: next.ID, Overrides: next.Overrides}))
}

// acceptAdoption stores the record of another node's adoption, before this node's data is moved aside. That ends any
// sole claim of this node, under which it could start alone with its old record. The result says which files stay.
func (i *instance) acceptAdoption(ctx context.Context, found postgresql.Installation) (server.Keep, error) {
	v, err := i.readStoppedCluster(ctx)
	if err != nil {
		return server.Keep{}, err
	}
	if !v.Record.HasPrimary() || v.Record.Primary == i.node() {
		return server.Keep{}, errors.New("the record names no other node whose data has been adopted")
	}
	// Without a system identifier, nothing shows that the configuration files are those of this database.
	keep := server.Keep{Configuration: v.Record.KeepsConfiguration(found.Data()) && found.System != ""}
	return keep, i.storeFile(recordFile, i.recordCopy().with(v.Record, noNewClaim))
}

// isRestored reports whether an administrator has restored a backup into the data directory for a recovery. A start as
// a standby would discard its signal file and its target.
func (i *instance) isRestored() bool {
	signal, err := i.host.readFile(filepath.Join(i.server.DataDir, server.RecoverySignal))
	requestsRecovery := err == nil && server.IsSignalOfRestore(signal)
	if !requestsRecovery || i.server.Data.IsStandby() {
		return false
	}
	return i.server.Data.AwaitsFirstStart() || i.recordCopy().Record != ""
}

// restoredData returns the results of identify for a restored backup.
func (i *instance) restoredData() (postgresql.Data, error) {
	return postgresql.Data{Kind: postgresql.Restored}, fmt.Errorf("it is a restored backup that awaits its recovery. "+
		"To make it the database, %s", postgresql.AdoptionAdvice(i.primitive(), i.node()))
}
