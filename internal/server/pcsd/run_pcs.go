package pcsd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// runPCS runs a command line as root on behalf of a user who cannot read the tokens for other nodes.
func (s *Server) runPCS(w http.ResponseWriter, r *http.Request, user auth.User) {
	if r.Method != http.MethodPost {
		NotFound(w, r)
		return
	}
	formError := parseForm(r)
	if core.TooLarge(formError) != "" {
		WriteUnreadable(w, formError)
		return
	}
	status, data := api.RunPCSError, map[string]any{}
	var command, options []string
	if formError == nil && json.Unmarshal([]byte(cmp.Or(r.Form.Get("command"), "[]")), &command) == nil &&
		json.Unmarshal([]byte(cmp.Or(r.Form.Get("options"), "[]")), &options) == nil {
		status, data = s.runAllowed(r, user, command, options)
	}
	writeJSON(w, http.StatusOK, false, map[string]any{"status": status, "data": data})
}

// runAllowed passes the command line and the user's permissions to gpcs. Only gpcs knows which command the arguments
// resolve to, so gpcs checks the permission that the command requires before running it.
func (s *Server) runAllowed(r *http.Request, user auth.User, command, options []string) (status string, data map[string]any) {
	request := api.RunPCSRequest{Command: command, Options: options, Stdin: []byte(r.Form.Get("stdin"))}
	for _, level := range []auth.Level{auth.None, auth.Read, auth.Write, auth.Full} {
		if s.Allowed(user, level) {
			request.Granted = append(request.Granted, string(level))
		}
	}
	response, err := s.callRunPCS(r.Context(), user, request)
	if err != nil {
		s.Log.Error("failed to run pcs command", "user", user.Name, "err", err)
		return api.RunPCSError, map[string]any{}
	}
	s.Log.Info("pcs command", "command", response.Name, "status", response.Status, "user", user.Name, "from", r.RemoteAddr)
	if response.Status != api.RunPCSOK {
		return response.Status, map[string]any{}
	}
	return response.Status, map[string]any{"stdout": response.Stdout, "stderr": response.Stderr, "code": response.Code}
}

// callRunPCS sends the request on standard input, where other users cannot see a password in it.
func (s *Server) callRunPCS(ctx context.Context, user auth.User, request api.RunPCSRequest) (api.RunPCSResponse, error) {
	var response api.RunPCSResponse
	input, err := json.Marshal(request)
	if err != nil {
		return response, err
	}
	out, err := s.Program(ctx, core.Invocation{User: user, Args: []string{api.RunPCSArgument}, Stdin: string(input)})
	if err != nil {
		return response, err
	}
	if out.Code != 0 {
		return response, fmt.Errorf("gpcs exited with status %d; check that gpcs and gpcsd are the same version", out.Code)
	}
	if err := json.Unmarshal([]byte(out.Stdout), &response); err != nil {
		return response, fmt.Errorf("decode gpcs response: %w", err)
	}
	return response, nil
}

var formatRunPCS = core.RefusalFormat{Denied: func(w http.ResponseWriter, d *core.Denial) {
	writeJSON(w, http.StatusOK, false, map[string]any{"status": "access_denied", "data": map[string]string{"stderr": d.Error()}})
}}
