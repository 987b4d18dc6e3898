package rest

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/runner"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/server/core"
)

// FileRoutes returns the routes that "pcs resource files" calls on each node.
func (s *Server) FileRoutes() []core.Route {
	return []core.Route{
		{Methods: core.MethodPost, Pattern: api.PathFilesRead, Need: auth.Full, Format: formatNative, Handle: s.native(jsonHandler(s.readFiles))},
		{Methods: core.MethodPost, Pattern: api.PathFilesChange, Need: auth.Full, Format: formatNative, Handle: s.native(jsonHandler(s.changeFiles))},
	}
}

var runName = lazyregexp.Of(`^[0-9a-z][0-9a-z-]{0,63}$`)

func (s *Server) readFiles(r *http.Request, user auth.User, request api.FileRequest) (any, error) {
	if !request.Action.IsReadOnly() {
		return nil, &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("%q is not an action that only reads", request.Action)}
	}
	return s.runFileRequest(r.Context(), user, request)
}

// changeFiles continues if the client disconnects, so that no installation is left half done.
func (s *Server) changeFiles(r *http.Request, user auth.User, request api.FileRequest) (any, error) {
	if request.Action.IsReadOnly() || !runName().MatchString(request.Run) {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "the request needs an action that changes something, and a valid run"}
	}
	if err := s.RequireWholeCIB(r.Context(), user); err != nil {
		return nil, err
	}
	done, err := s.fileLease.Hold(request.Run, s.Now)
	if err != nil {
		return nil, &api.Error{Code: api.CodeConflict, Message: err.Error()}
	}
	defer done(request.Action == api.FilesRelease)
	switch request.Action {
	case api.FilesReserve, api.FilesRelease:
		return api.FileResponse{}, nil
	case api.FilesInstall, api.FilesRestore, api.FilesRollBack, api.FilesReload:
		s.Log.Info("request to change files", "action", request.Action, "resource", request.Resource, "run", request.Run, "user", user.Name)
		if s.FilesChanged != nil {
			defer s.FilesChanged()
		}
	}
	// A rollback waits for the installation that the user has interrupted. runner.StallTimeout ends one that hangs.
	s.fileChange.Lock()
	defer s.fileChange.Unlock()
	return s.runFileRequest(context.WithoutCancel(r.Context()), user, request)
}

func (s *Server) runFileRequest(ctx context.Context, user auth.User, request api.FileRequest) (any, error) {
	node, err := s.localNode(ctx, user, true)
	var sets []files.Set
	if err == nil && node.CIB != nil {
		sets, err = runner.Sets(node.CIB, node.Name)
	}
	if err != nil {
		return nil, err
	}
	if sets = slices.DeleteFunc(sets, func(set files.Set) bool { return set.Resource != request.Resource }); len(sets) == 0 {
		return nil, &api.Error{Code: api.CodeConflict,
			Message: fmt.Sprintf("the CIB of this node gives %q no files. Start cluster services there", request.Resource)}
	}
	if _, err := s.Cluster.Document(ctx, true); core.NotRunning(err) {
		sets[0].IsActive = files.IsLeftRunning(node.CIB, node.Name, request.Resource)
	}
	result, err := s.FileWorker(ctx, runner.Job{Sets: sets, Request: &request})
	if err != nil {
		return nil, &api.Error{Code: api.CodeConflict, Message: err.Error()}
	}
	return result.Response, nil
}

// summarizeFiles starts to summarize the files of all resources. The function that it returns waits for the result.
func (s *Server) summarizeFiles(ctx context.Context, node nodefacts.Node) (wait func() []api.FileSummary) {
	const limit = 5 * time.Second
	result := make(chan []api.FileSummary, 1)
	var sets []files.Set
	if node.CIB != nil {
		sets, _ = runner.Sets(node.CIB, node.Name) // the doctor reports a CIB that cannot be read
	}
	go func() {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		result <- s.FileWorker.Summarize(ctx, sets)
	}()
	return func() []api.FileSummary { return <-result }
}
