package rest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"gpcs/internal/admin/database"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/cib/value"
	"gpcs/internal/server/core"
)

// DatabaseRoutes returns the routes that the creation, adoption, switchover and deletion of a database call on a node.
// They run programs that the request selects, so they need the same rights as the creation of any resource.
func (s *Server) DatabaseRoutes() []core.Route {
	return []core.Route{
		{Methods: core.MethodPost, Pattern: api.PathDatabaseInspect, Need: auth.Write, Format: formatNative,
			Handle: s.native(jsonHandler(s.inspectDatabase))},
		{Methods: core.MethodPost, Pattern: api.PathDatabaseCheckpoint, Need: auth.Write, Format: formatNative,
			Handle: s.native(jsonHandler(s.checkpointDatabase))},
		{Methods: core.MethodPost, Pattern: api.PathDatabasePrepare, Need: auth.Write, Format: formatNative,
			Handle: s.native(jsonHandler(s.prepareDatabase))},
		{Methods: core.MethodPost, Pattern: api.PathDatabaseRelease, Need: auth.Write, Format: formatNative,
			Handle: s.native(jsonHandler(s.releaseDatabase))},
	}
}

var errOnlyForPreparation = &api.Error{Code: api.CodeInvalid, Message: "step or move_aside applies only to a preparation"}

func (s *Server) inspectDatabase(r *http.Request, user auth.User, request api.DatabaseRequest) (any, error) {
	if request.MoveAside || request.Step != "" {
		return nil, errOnlyForPreparation
	}
	ctx, cancel := context.WithTimeout(r.Context(), api.DatabaseInspectTimeout)
	defer cancel()
	return s.runDatabaseAction[postgresql.Installation](ctx, user, request, postgresql.ActionInspect)
}

func (s *Server) checkpointDatabase(r *http.Request, user auth.User, request api.DatabaseRequest) (any, error) {
	if request.MoveAside || request.Step != "" {
		return nil, errOnlyForPreparation
	}
	ctx, cancel := context.WithTimeout(r.Context(), api.DatabaseInspectTimeout)
	defer cancel()
	found, err := s.runDatabaseAction[postgresql.Installation](ctx, user, request, postgresql.ActionCheckpoint)
	if err == nil && found.Problem != "" {
		err = &api.Error{Code: api.CodeConflict, Message: found.Problem}
	}
	return found, err
}

// prepareDatabase continues if the client disconnects, so that no directory is left half moved.
func (s *Server) prepareDatabase(r *http.Request, user auth.User, request api.DatabaseRequest) (any, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), api.DatabasePrepareTimeout)
	defer cancel()
	action := postgresql.ActionPrepare
	switch isStep := request.Step == postgresql.ActionRecover || request.Step == postgresql.ActionAdopt; {
	case isStep && request.Existing && !request.MoveAside:
		action = request.Step
	case request.Step != "":
		return nil, &api.Error{Code: api.CodeInvalid, Message: "step must be recover or adopt. It needs existing, and excludes move_aside"}
	case request.MoveAside:
		action = postgresql.ActionMoveAside
	}
	s.Log.Info("PostgreSQL preparation request", "action", action, "resource", request.Resource, "user", user.Name)
	found, err := s.runDatabaseAction[postgresql.Installation](ctx, user, request, action)
	if err == nil && found.Problem != "" {
		err = &api.Error{Code: api.CodeConflict, Message: found.Problem}
	}
	return found, err
}

// releaseDatabase continues if the client disconnects, so that no configuration is left half changed.
func (s *Server) releaseDatabase(r *http.Request, user auth.User, request client.ReleaseRequest) (any, error) {
	if request.Step != postgresql.ActionLeave && request.Step != postgresql.ActionRelease {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "step must be leave or release"}
	}
	deletion, err := json.Marshal(request.Deletion)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), api.DatabaseInspectTimeout)
	defer cancel()
	s.Log.Info("PostgreSQL release request", "action", request.Step, "resource", request.Resource, "user", user.Name)
	server := api.DatabaseRequest{Resource: request.Resource, PGData: request.PGData, BinDir: request.BinDir, User: request.User}
	result, err := s.runDatabaseAction[postgresql.Release](ctx, user, server, request.Step,
		value.Attr{Name: postgresql.DeletionParameter, Value: string(deletion)})
	if err == nil && result.Problem != "" {
		err = &api.Error{Code: api.CodeConflict, Message: result.Problem}
	}
	return result, err
}

// runDatabaseAction runs an action of the agent with further parameters, and decodes its output.
func (s *Server) runDatabaseAction[Output any](ctx context.Context, user auth.User, r api.DatabaseRequest, action string,
	more ...value.Attr) (found Output, err error) {
	if err := s.RequireWholeCIB(ctx, user); err != nil {
		return found, err
	}
	if !database.IsValidID(r.Resource) {
		return found, &api.Error{Code: api.CodeInvalid, Message: "resource must be a valid resource ID"}
	}
	if err := (postgresql.Params{PGData: r.PGData, BinDir: r.BinDir}).CheckPaths(); err != nil {
		return found, &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	instance := catalog.Instance{ID: r.Resource, Node: s.Cluster.State().Node, Agent: database.AgentName,
		Params: []value.Attr{{Name: "pgdata", Value: r.PGData}, {Name: "bindir", Value: r.BinDir},
			{Name: "system_user", Value: r.User}, {Name: postgresql.SystemParameter, Value: r.System},
			{Name: postgresql.ExistingParameter, Value: fmt.Sprint(r.Existing)}, {Name: postgresql.TimelineParameter, Value: fmt.Sprint(r.Timeline)},
			{Name: postgresql.GenerationParameter, Value: fmt.Sprint(r.Generation)}}}
	instance.Params = append(instance.Params, more...)
	err = s.databaseSlots.run(ctx, func() error {
		out, err := catalog.Finder{Root: s.Root}.Output(ctx, instance, action)
		if err != nil {
			return err
		}
		return json.Unmarshal(out, &found)
	})
	return found, err
}
