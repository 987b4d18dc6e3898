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

// PrepareDatabase stops a PostgreSQL server that the cluster does not manage, and keeps it from starting at boot.
func (t *Target) PrepareDatabase(ctx context.Context, r api.DatabaseRequest) (found postgresql.Installation, err error) {
	err = t.call(ctx, http.MethodPost, api.PathDatabasePrepare, api.DatabasePrepareTimeout, r, &found)
	return found, err
}
