package rest

import (
	"errors"
	"fmt"
	"net/http"

	"gpcs/internal/admin/command/accesscmd"
	"gpcs/internal/admin/shell"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

func (s *Server) getPermissions(w http.ResponseWriter, _ *http.Request, user auth.User) error {
	list, err := auth.Permissions(s.Root)
	if err != nil {
		return fmt.Errorf("cannot read the permissions: %s", core.ReasonOf(err))
	}
	out := api.Permissions{Entries: []auth.Permission{}, User: user.Name, Groups: append([]string{}, user.Groups...)}
	for _, p := range list {
		p.Allow = append([]string{}, p.Allow...) // never null
		out.Entries = append(out.Entries, p)
	}
	writeJSON(w, http.StatusOK, out)
	return nil
}

func (s *Server) setPermission(r *http.Request, user auth.User, change api.PermissionChange) (any, error) {
	request := accesscmd.SetPermission{Permission: change.Permission}
	if err := request.Validate(); err != nil {
		return nil, &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	record := api.CommandRecord{Client: "pcs", User: author(user, change.User), Reason: change.Reason,
		Command: "pcs " + shell.Join(request.Args())}
	err, sendErr := s.ChangePermissions(r.Context(), user, record, func(list []auth.Permission) []auth.Permission {
		return auth.WithPermission(list, change.Permission)
	})
	switch {
	case errors.As(err, new(*core.Denial)):
		return nil, err
	case errors.Is(err, auth.ErrNeedsFull):
		return nil, &api.Error{Code: api.CodeDenied, Message: err.Error()}
	case err != nil:
		return nil, &api.Error{Code: api.CodeConflict, Message: "cannot save the permissions: " + core.ReasonOf(err)}
	}
	s.Log.Info("permissions changed", "user", user.Name, "from", r.RemoteAddr)
	var result api.PermissionChangeResult
	if sendErr != nil {
		result.Warning = fmt.Sprintf("Some nodes still have the old permissions: %v. They receive the change when they are reachable", sendErr)
	}
	return result, nil
}
