package actions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file inspects and takes over a server that the cluster does not manage yet.

// newServer returns the real server with all of its parts, including those that the model in the tests lacks.
func (i *instance) newServer() *server.Server {
	options := server.Options{Layout: i.server.Layout, Owner: i.server.Owner, Resource: i.primitive(), Root: i.Root}
	return server.New(options)
}

func (c Call) isPreparation() bool {
	return slices.Contains([]string{postgresql.ActionInspect, postgresql.ActionPrepare, postgresql.ActionMoveAside,
		postgresql.ActionRecover, postgresql.ActionAdopt, postgresql.ActionCheckpoint}, c.Action)
}

// runPreparation runs one of the actions that print a postgresql.Installation.
func (c Call) runPreparation(ctx context.Context, params postgresql.Params) error {
	var found postgresql.Installation
	i, err := openAsOwner(ctx, c, params)
	if err == nil && c.Action != postgresql.ActionCheckpoint {
		found, err = i.inspect(ctx)
	}
	switch {
	case err != nil || c.Action == postgresql.ActionInspect:
	case c.Action == postgresql.ActionCheckpoint && !i.isRunningPrimary():
		err = errors.New("the cluster does not run the primary on this node")
	case c.Action == postgresql.ActionCheckpoint:
		err = i.server.SQL.Checkpoint(ctx)
	case c.Action == postgresql.ActionRecover:
		err = i.recoverData(ctx, &found)
	case c.Action == postgresql.ActionAdopt:
		err = i.adoptData(ctx, found)
	default:
		found.MovedTo, err = i.prepare(ctx, found)
	}
	if err != nil {
		found.Problem = err.Error()
	}
	return json.NewEncoder(c.Stdout).Encode(found)
}

// inspect describes the server. The error says why the agent could not take it over.
func (i *instance) inspect(ctx context.Context) (found postgresql.Installation, err error) {
	s := i.newServer()
	if i.session != nil {
		found.IsManaged = true
		if i.Action == postgresql.ActionInspect {
			found.SizeBytes, found.UnloggedBytes = s.Data.Sizes()
			found.RestartObstacle = s.PreparedLimit.RestartObstacle(ctx)
			if err := s.Config.CheckRestart(ctx); err != nil {
				found.RestartObstacle = "PostgreSQL would not start again on " + i.node() + ": " + err.Error()
			}
		}
		return found, i.refuseRival(i.primitive())
	}
	isUnused := s.SQL.RunsUnused(ctx)
	data, _, _ := i.describe(ctx, postgresql.Record{}) // the kind shows an error
	if isUnused {
		data.Kind = postgresql.Unused
	} else if data.Kind == postgresql.Restored {
		data.Kind = postgresql.Incomplete
	}
	v, err := i.readCluster(ctx)
	if err == nil {
		err = i.refuseRival(i.configuredRival(ctx, v, data))
	}
	if err != nil {
		return found, err
	}
	found = postgresql.Installation{ConfigDir: s.ConfigDir, DataDir: s.DataDir, Kind: data.Kind, System: data.System,
		Timeline: data.Timeline.ID, TimelineBegin: uint64(data.Timeline.Begin), Ancestors: data.Ancestors,
		End: uint64(data.End), IsRunning: s.Processes.IsRunning(), Upstream: s.SQL.DescribeUpstream(ctx),
		Unit: s.Service.ActiveUnit(), StartedBy: s.Service.StartedBy(ctx)}
	found.SizeBytes, found.UnloggedBytes = s.Data.Sizes()
	found.Slots = s.Slots.ConsumerNames()
	if i.Action == postgresql.ActionInspect {
		own, _ := i.peer(postgresql.Record{}, i.node()) // without an address, the link is not checked
		found.Reachability = s.Access.PredictReachability(ctx, own.Host)
	}
	if control, err := s.Data.ReadControl(ctx); err == nil {
		found.Checkpoint, found.HasMinimalWAL = control["Time of latest checkpoint"], control.HasMinimalWAL()
		found.HighestTimeline, found.IsRecovering = s.Data.HighestTimeline(control), s.Recovery.IsRunning()
		found.KeepsUnlogged = i.wouldKeepUnlogged(ctx, found, control)
		// An interrupted rewind leaves a backup label too.
		found.IsRestored = i.isRestored() || (s.Data.IsRestored() && i.checkFinished() == nil)
		if found.IsRestored {
			found.System = control["Database system identifier"]
		}
	}
	if err := s.Mover.CheckRenamable(); err != nil {
		found.Immovable = err.Error()
	}
	found.Version, err = s.Version(ctx)
	if err == nil && i.isForExistingResource() {
		err = i.inspectForAdoption(ctx, &found)
	}
	if err != nil || !found.Data().IsDatabase() || found.IsRecovering {
		return found, err
	}
	if err := s.Config.CheckStart(ctx); err != nil || !found.IsRunning || s.Sessions.Ping(ctx) != server.Accepting {
		return found, err
	}
	found.Databases, err = s.SQL.Databases(ctx)
	if err != nil {
		return found, fmt.Errorf("the user %s must be able to log in through the local socket: %w", i.params.User, err)
	}
	return found, s.Access.CheckRules(ctx)
}

// prepare disables and stops the server. For ActionMoveAside, it returns the new name of the data directory.
func (i *instance) prepare(ctx context.Context, found postgresql.Installation) (movedTo string, err error) {
	movesAside := i.Action == postgresql.ActionMoveAside
	if movesAside && found.System != i.param(postgresql.SystemParameter) {
		return "", errors.New("the data directory has been replaced since it was inspected")
	}
	var keep server.Keep
	if i.isForExistingResource() && i.Action != postgresql.ActionRecover {
		keep, err = i.acceptAdoption(ctx, found)
		if err != nil {
			return "", err
		}
	}
	if err := i.newServer().Service.Disable(ctx); err != nil {
		return "", err
	}
	if err := i.server.Service.Stop(ctx, shutdownTime); err != nil || !movesAside {
		return "", err
	}
	if err := i.server.Stash.Save(ctx, keep); err != nil {
		return "", err
	}
	movedTo, _, err = i.moveAside()
	return movedTo, err
}

// adoptService does the work of prepare on a node that has not held the database yet, such as one that was added later.
func (i *instance) adoptService(ctx context.Context, r postgresql.Record) {
	if o, _ := i.origin(); o.RecordID != "" && o.RecordID == r.ID {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, i.timeout()/3)
	defer cancel()
	if err := i.newServer().Service.Disable(ctx); err != nil {
		i.logf("cannot keep PostgreSQL from starting at boot: %v", err)
	}
}
