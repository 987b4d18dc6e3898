package actions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
)

// This file hands the database back to the administrator when its resource is deleted. If the instances were still
// running, their stop does that. Otherwise the command that has deleted the resource runs ActionLeave and
// ActionRelease.

// isDeleted reports whether the resource is no longer configured.
func (v *view) isDeleted() bool { return !isConfigured(v.model, v.Primitive) }

func isConfigured(c *model.Cluster, primitive string) bool {
	return slices.ContainsFunc(postgresql.Resources(c), func(r *model.Resource) bool {
		return r.ConfiguredID() == primitive
	})
}

// releaseOrphan finishes an instance that has outlived its resource. wasPrimary is true if it ran as the primary until
// this action. Only then is its server released: one that was stopped in maintenance mode may have been replaced by
// hand.
func (i *instance) releaseOrphan(ctx context.Context, v *view, wasPrimary bool) {
	err := i.keepReleasedRecord(v.Record)
	isReleased := err == nil && wasPrimary && v.MayReleaseRunning(i.node())
	if isReleased {
		i.deleteNonce(ctx, v, v.Record.Nonce)
		_, err = i.server.Service.Release(ctx)
	}
	if err != nil {
		i.logf("cannot release the database: %v", err) // a stop must not fail
	} else if isReleased {
		i.logf("the resource has been deleted; this server can now be started as a primary outside the cluster")
	}
}

// keepReleasedRecord stores the copy of the record under which no other node is promoted if an earlier CIB brings the
// resource back. It must succeed before the server can acknowledge commits alone.
func (i *instance) keepReleasedRecord(r postgresql.Record) error {
	if !r.HasPrimary() {
		return nil
	}
	return i.storeFile(recordFile, i.recordCopy().with(r.Released(), noNewClaim))
}

// releaseActions has the actions that print a postgresql.Release.
var releaseActions = map[string]func(*instance, context.Context) (postgresql.Release, error){
	postgresql.ActionLeave:        (*instance).leave,
	postgresql.ActionRelease:      (*instance).release,
	postgresql.ActionRecall:       (*instance).recall,
	postgresql.ActionForceRelease: (*instance).forceRelease,
}

// runRelease runs one of the releaseActions, and prints the result.
func (c Call) runRelease(ctx context.Context, params postgresql.Params) error {
	var result postgresql.Release
	i, err := openAsOwner(ctx, c, params)
	if err == nil {
		result, err = releaseActions[c.Action](i, ctx)
	}
	if err != nil {
		result = postgresql.Release{Problem: err.Error()}
	}
	return json.NewEncoder(c.Stdout).Encode(result)
}

// recall returns this node's copy of the record, provided that the server is a stopped copy of that database, and that
// no resource manages it. Without a node name, cluster services are stopped, and the caller has checked the saved CIB.
func (i *instance) recall(ctx context.Context) (result postgresql.Release, err error) {
	record := i.recordCopy().record()
	data, _, dataErr := i.describe(ctx, record)
	switch {
	case i.session != nil:
		return result, errStillManaged(i.primitive())
	case !record.HasPrimary():
		return result, fmt.Errorf("this node has no record of a database with that ID. %s", i.knownDatabases())
	case dataErr != nil:
		return result, dataErr
	case !data.IsUsed() || record.IsForeign(data):
		return result, fmt.Errorf("%s is not a copy of that database. If the resource had pgdata, pass it",
			i.server.DataDir)
	case i.server.Processes.Exist():
		return result, errors.New("its server is running. Stop it first")
	}
	result.Record = record.String()
	if i.node() == "" {
		return result, nil
	}
	v, err := i.readCluster(ctx)
	if err != nil {
		return result, err
	}
	if !v.isDeleted() {
		return result, errStillManaged(i.primitive())
	}
	return result, i.refuseRival(i.configuredRival(ctx, v, data))
}

// forceRelease releases the server without an election.
func (i *instance) forceRelease(ctx context.Context) (postgresql.Release, error) {
	if result, err := i.recall(ctx); err != nil {
		return result, err
	}
	// If an old CIB brings the resource back with another primary, this data must not follow it.
	record := i.recordCopy().record()
	if err := i.markLeftBehind(record); err != nil {
		return postgresql.Release{}, err
	}
	if record.Primary != i.node() {
		if err := i.leaveTimeline(ctx, record); err != nil {
			return postgresql.Release{}, err
		}
	}
	return i.releaseServer(ctx, record)
}

// leaveTimeline promotes a standby without clients, and shuts it down again. If it wrote on the primary's timeline
// instead, a later first start could take the primary's data for a prefix of its own.
func (i *instance) leaveTimeline(ctx context.Context, r postgresql.Record) error {
	if data, err := i.identify(ctx); err != nil || data.Kind != postgresql.OfStandby {
		return err
	}
	s := i.newServer()
	if target, err := s.Config.RecoveryTarget(ctx); err != nil {
		return err
	} else if target != "" {
		return fmt.Errorf("its configuration has %s, which would discard later commits. Remove that setting", target)
	}
	if err := s.Recovery.Begin(ctx, r.Timeline.ID); err != nil {
		return err
	}
	for {
		isDone, err := s.Recovery.Finish(ctx, recoveryWait, shutdownTime)
		if isDone || err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
	}
}

// knownDatabases returns a sentence that names the resources of which this node has a record.
func (i *instance) knownDatabases() string {
	files, _ := fs.Glob(os.DirFS(filepath.Dir(i.server.Dir)), "*/"+recordFile) // the pattern is valid
	if len(files) == 0 {
		return "If the resource had system_user, pass it"
	}
	var ids []string
	for _, file := range files {
		ids = append(ids, filepath.Dir(file))
	}
	return "Use one of these IDs: " + strings.Join(ids, ", ")
}

// releaseServer lets the stopped server start outside the cluster, as a primary whose commits wait for no standby.
func (i *instance) releaseServer(ctx context.Context, r postgresql.Record) (result postgresql.Release, err error) {
	if err := i.keepReleasedRecord(r); err != nil {
		return result, err
	}
	result.StartCommand = i.server.Service.StartCommand()
	result.Notes, err = i.server.Service.Release(ctx)
	return result, err
}

func errStillManaged(primitive string) error {
	return fmt.Errorf("the cluster still manages '%s'", primitive)
}

// leave runs ActionLeave on a node that is not the recorded primary. It returns the node's record and report, which the
// command passes on to the primary's election. It also gives up the node's right to succeed that primary.
func (i *instance) leave(ctx context.Context) (result postgresql.Release, err error) {
	v, err := i.readDeletedClusterWithReport(ctx)
	if err != nil {
		return result, err
	}
	result = postgresql.Release{Record: v.Record.String(), Status: v.me.Status.String()}
	return result, i.keepReleasedRecord(v.Record)
}

// release runs ActionRelease on the recorded primary. It releases the server only if that would win an election, so
// that the administrator is not handed a database that lacks commits. It does not start the server.
func (i *instance) release(ctx context.Context) (result postgresql.Release, err error) {
	v, err := i.readDeletedClusterWithReport(ctx)
	if err != nil {
		return result, err
	}
	if i.server.Processes.Exist() {
		return result, errors.New("its server has been started outside the cluster")
	}
	i.consultWitness(ctx, v)
	// All instances are stopped, so their reports are final without a seal.
	if err := i.unsealedElection(v).CheckRelease(); err != nil {
		return result, err
	}
	i.deleteNonce(ctx, v, v.Record.Nonce)
	return i.releaseServer(ctx, v.Record)
}

// readDeletedClusterWithReport adds the status that this node's instance would publish to the result of
// readDeletedCluster. It fails if another resource has taken over the data directory.
func (i *instance) readDeletedClusterWithReport(ctx context.Context) (*view, error) {
	v, err := i.readDeletedCluster(ctx)
	if err != nil {
		return nil, err
	}
	data, _, _ := i.describe(ctx, v.Record) // the kind shows an error
	if err := i.refuseRival(i.configuredRival(ctx, v, data)); err != nil {
		return nil, err
	}
	v.me.Status = postgresql.Status{
		State:            postgresql.Waiting,
		Data:             data,
		HasCurrentRecord: i.hasSavedMembership(ctx, v),
	}
	return v, nil
}

// readDeletedCluster returns the cluster of a deleted resource. The CIB no longer has its record or any report, so the
// command passes them in a parameter. A later copy of the record on any node takes precedence. It fails if the resource
// is configured again or still has an instance here, because the cluster then decides about the server.
func (i *instance) readDeletedCluster(ctx context.Context) (*view, error) {
	var deletion postgresql.Deletion
	if err := json.Unmarshal([]byte(i.param(postgresql.DeletionParameter)), &deletion); err != nil {
		return nil, fmt.Errorf("the parameter %s is invalid: %w", postgresql.DeletionParameter, err)
	}
	last, err := postgresql.ParseRecord(deletion.Record)
	if err != nil || !last.HasPrimary() {
		return nil, fmt.Errorf("the record %q names no primary", deletion.Record)
	}
	v, err := i.readCluster(ctx)
	switch {
	case err != nil:
		return nil, err
	case !v.isDeleted() || i.session != nil:
		return nil, errStillManaged(i.primitive())
	}
	v.SetDeletion(last.Latest(i.recordCopy().Record), deletion.Others)
	return v, nil
}
