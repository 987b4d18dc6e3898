package client

import (
	"context"
	"net/http"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
)

// InspectDatabase describes a PostgreSQL server on the node.
func (t *Target) InspectDatabase(ctx context.Context, r api.DatabaseRequest) (found postgresql.Installation, err error) {
	err = t.call(ctx, http.MethodPost, api.PathDatabaseInspect, api.DatabaseInspectTimeout, r, &found)
	return found, err
}

// CheckpointDatabase makes the primary on the node write a checkpoint, and waits for it.
func (t *Target) CheckpointDatabase(ctx context.Context, r api.DatabaseRequest) error {
	var found postgresql.Installation
	return t.call(ctx, http.MethodPost, api.PathDatabaseCheckpoint, api.DatabaseInspectTimeout, r, &found)
}

// PrepareDatabase stops a PostgreSQL server that the cluster does not manage, and keeps it from starting at boot.
func (t *Target) PrepareDatabase(ctx context.Context, r api.DatabaseRequest) (found postgresql.Installation, err error) {
	err = t.call(ctx, http.MethodPost, api.PathDatabasePrepare, api.DatabasePrepareTimeout, r, &found)
	return found, err
}

// ReleaseRequest selects the PostgreSQL server that a deleted resource with these parameters has managed.
type ReleaseRequest struct {
	Resource string `json:"resource"`
	PGData   string `json:"pgdata,omitempty"`
	BinDir   string `json:"bindir,omitempty"`
	User     string `json:"system_user,omitempty"`
	// Step is postgresql.ActionLeave or ActionRelease.
	Step     string              `json:"step"`
	Deletion postgresql.Deletion `json:"deletion"`
}

// ReleaseDatabase runs one step on the server of a deleted resource.
func (t *Target) ReleaseDatabase(ctx context.Context, r ReleaseRequest) (result postgresql.Release, err error) {
	err = t.call(ctx, http.MethodPost, api.PathDatabaseRelease, api.DatabaseInspectTimeout, r, &result)
	return result, err
}
