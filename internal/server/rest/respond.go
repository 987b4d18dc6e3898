package rest

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib/txn"
	"gpcs/internal/server/core"
)

// native returns the handler for an endpoint of the native API, which reports errors as JSON.
func (s *Server) native(h func(http.ResponseWriter, *http.Request, auth.User) error) core.Handler {
	return func(w http.ResponseWriter, r *http.Request, user auth.User) {
		if err := h(w, r, user); err != nil {
			s.writeError(w, r, err)
		}
	}
}

func (s *Server) writeError(w http.ResponseWriter, r *http.Request, err error) {
	var e *api.Error
	switch {
	case errors.As(err, &e):
	case api.CIBErrorCode(err) != "":
		e = &api.Error{Code: api.CIBErrorCode(err), Message: err.Error(), MayBeApplied: errors.Is(err, txn.ErrMayBeApplied)}
	case core.TooLarge(err) != "":
		e = &api.Error{Code: api.CodeInvalid, Message: core.TooLarge(err)}
	case errors.Is(err, context.DeadlineExceeded):
		e = &api.Error{Code: api.CodeTimeout, Message: "the request timed out"}
	default:
		e = &api.Error{Code: api.CodeInternal, Message: err.Error()}
		s.Log.Error("request failed", "path", r.URL.Path, "err", err)
	}
	writeJSON(w, statusOf(e.Code), e)
}

func statusOf(code string) int {
	switch code {
	case api.CodeConflict, api.CodeExists, api.CodeOlder:
		return http.StatusConflict
	case api.CodeNotFound:
		return http.StatusNotFound
	case api.CodeNoQuorum, api.CodeNotRunning, api.CodeBusy:
		return http.StatusServiceUnavailable
	case api.CodeInvalid:
		return http.StatusBadRequest
	case api.CodeDenied:
		return http.StatusForbidden
	case api.CodeTimeout:
		return http.StatusGatewayTimeout
	}
	return http.StatusInternalServerError
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(data) // the client may have disconnected
}

var formatNative = core.RefusalFormat{
	Unauthenticated: func(w http.ResponseWriter) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = w.Write([]byte(core.UnauthenticatedBody)) // the client may have disconnected
	},
	Denied: func(w http.ResponseWriter, d *core.Denial) { writeJSON(w, http.StatusForbidden, d.Unwrap()) },
}
