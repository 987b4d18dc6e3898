package actions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
)

// This file hands the database back to the administrator when its resource is deleted. If the instances were still running,
// their stop does that. Otherwise the command that has deleted the resource runs ActionLeave and ActionRelease.

// isDeleted reports whether the resource is no longer configured.
func (v *view) isDeleted() bool {
	return !slices.ContainsFunc(postgresql.Resources(v.model), func(r *model.Resource) bool { return r.ConfiguredID() == v.Primitive })
}

// releaseOrphan finishes an instance that has outlived its resource. wasPrimary is true if it ran as the primary until this
// action. A server that was stopped in maintenance mode may have been replaced by hand.
func (i *instance) releaseOrphan(ctx context.Context, v *view, wasPrimary bool) {
	err := i.keepReleasedRecord(v.Record)
	if err == nil && wasPrimary && v.MayReleaseRunning(i.node()) {
		if _, err = i.server.Release(ctx); err == nil {
			i.logf("the resource has been deleted; this server can now be started as a primary outside the cluster")
		}
	}
	if err != nil {
		i.logf("cannot release the database: %v", err) // a stop must not fail
	}
}

func (i *instance) keepReleasedRecord(r postgresql.Record) error {
	if !r.HasPrimary() {
		return nil
	}
	return i.storeFile(recordFile, i.recordCopy().with(r.Released(), false))
}

// runRelease runs ActionLeave or ActionRelease, and prints the result.
func (c Call) runRelease(ctx context.Context, params postgresql.Params) error {
	var result postgresql.Release
	i, err := openInstance(ctx, c, params)
	if err == nil {
		err = i.server.AssumeOwner()
	}
	if err == nil {
		result, err = i.release(ctx)
	}
	if err != nil {
		result = postgresql.Release{Problem: err.Error()}
	}
	return json.NewEncoder(c.Stdout).Encode(result)
}

func (i *instance) release(ctx context.Context) (result postgresql.Release, err error) {
	v, err := i.readDeletedCluster(ctx)
	if err != nil {
		return result, err
	}
	data, _, _ := i.describe(ctx, v.Record) // the kind shows an error
	if err := i.refuseRival(i.configuredRival(ctx, v, data)); err != nil {
		return result, err
	}
	v.me.Status = postgresql.Status{State: postgresql.Waiting, Data: data, HasCurrentRecord: i.hasSavedMembership(ctx, v)}
	if i.Action == postgresql.ActionLeave {
		return postgresql.Release{Record: v.Record.String(), Status: v.me.Status.String()}, i.keepReleasedRecord(v.Record)
	}
	if i.server.HasProcesses() {
		return result, errors.New("its server has been started outside the cluster")
	}
	if err := i.election(v, false).CheckRelease(); err != nil {
		return result, err
	}
	if err := i.keepReleasedRecord(v.Record); err != nil {
		return result, err
	}
	result.StartCommand = i.server.StartCommand()
	result.Notes, err = i.server.Release(ctx)
	return result, err
}

// readDeletedCluster returns the cluster with the latest record, provided that the resource is gone and has no instance here.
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
		return nil, fmt.Errorf("the cluster still manages '%s'", i.primitive())
	}
	v.SetDeletion(last.Latest(i.recordCopy().Record), deletion.Others)
	return v, nil
}
