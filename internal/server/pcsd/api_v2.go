package pcsd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/auth"
	"gpcs/internal/server/core"
	"gpcs/internal/server/library"
)

type errorV2 struct {
	Code    int     `json:"http_code"`
	Error   string  `json:"http_error"`
	Message *string `json:"error_message"`
}

func writeErrorV2(w http.ResponseWriter, code int, message string) {
	f := errorV2{Code: code, Error: http.StatusText(code)}
	if message != "" {
		f.Message = &message
	}
	writeJSON(w, code, false, f)
}

const msgNoTask = "Task with this identifier does not exist."

// apiV2 serves /api/v2/task. The endpoint "create" starts a task, "run" starts a task and waits for it, "result"
// returns a task's status, and "kill" cancels a task.
func (s *Server) apiV2(w http.ResponseWriter, r *http.Request, user auth.User) {
	verb := chi.URLParam(r, "verb")
	method := map[string]string{"create": http.MethodPost, "run": http.MethodPost, "kill": http.MethodPost, "result": http.MethodGet}[verb]
	switch {
	case method == "":
		NotFound(w, r)
		return
	case r.Method != method:
		writeErrorV2(w, http.StatusMethodNotAllowed, "")
		return
	}
	body, code, problem := readBodyV2(r)
	if problem != "" {
		writeErrorV2(w, code, problem)
		return
	}
	if verb == "result" {
		s.taskResult(w, r, user)
		return
	}
	if body == nil {
		writeErrorV2(w, http.StatusBadRequest, "Request body is missing, has wrong format or wrong/missing headers.")
		return
	}
	if verb == "kill" {
		s.taskKill(w, user, body)
		return
	}
	s.taskStart(w, r, user, body, verb == "run")
}

// readBodyV2 returns the request body, or nil if the content type is not JSON. If the body is invalid, it returns the
// HTTP status and the error message for the response.
func readBodyV2(r *http.Request) (body []byte, status int, problem string) {
	if r.Header.Get("Content-Type") != "application/json" {
		return nil, 0, ""
	}
	body, err := readJSON(r)
	switch {
	case core.TooLarge(err) != "":
		return nil, http.StatusRequestEntityTooLarge, core.TooLarge(err)
	case err != nil:
		return nil, http.StatusBadRequest, "Malformed JSON data: " + err.Error()
	case body == nil:
		return nil, http.StatusBadRequest, "Malformed JSON data."
	}
	return body, 0, ""
}

func (s *Server) taskResult(w http.ResponseWriter, r *http.Request, user auth.User) {
	if !r.URL.Query().Has("task_ident") {
		writeErrorV2(w, http.StatusBadRequest, `URL argument "task_ident" is missing.`)
		return
	}
	dto, ok := s.Tasks.Find(user, r.URL.Query().Get("task_ident"))
	if !ok {
		writeErrorV2(w, http.StatusNotFound, msgNoTask)
		return
	}
	writeJSON(w, http.StatusOK, true, dto)
}

func (s *Server) taskKill(w http.ResponseWriter, user auth.User, body []byte) {
	var request struct {
		Ident string `json:"task_ident"`
	}
	if problem := decodeStrict(body, &request, "task_ident"); problem != "" {
		writeErrorV2(w, http.StatusBadRequest, problem)
		return
	}
	if !s.Tasks.Kill(user, request.Ident) {
		writeErrorV2(w, http.StatusNotFound, msgNoTask)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusOK)
}

func (s *Server) taskStart(w http.ResponseWriter, r *http.Request, user auth.User, body []byte, wait bool) {
	command, params, problem := readCommand(body)
	if name := command.Options.User; problem == "" && user.Super() && name != nil && *name == "" {
		problem = msgMalformed // an empty user name must not give the task hacluster's permissions
	}
	if c, known := library.Find(command.Name); problem == "" && known {
		problem = checkQuery(r, c)
	}
	if problem != "" {
		writeErrorV2(w, http.StatusBadRequest, problem)
		return
	}
	as := effectiveUser(user, command.Options)
	task, ok := s.Tasks.Start(user, command, s.Now(), func(ctx context.Context, progress func(library.Report)) library.Outcome {
		c, known := library.Find(command.Name)
		if !known {
			return library.UnknownCommand(command.Name)
		}
		call := library.Call{Params: params, Progress: progress}
		if t := command.Options.Timeout; t != nil {
			call.RequestTimeout = time.Duration(min(max(0, *t), math.MaxInt32)) * time.Second
		}
		return s.Library.Run(ctx, s.LibraryCaller(as), c, call)
	})
	switch {
	case !ok:
		writeErrorV2(w, http.StatusServiceUnavailable, "too many tasks are in progress")
		return
	case !wait:
		writeJSON(w, http.StatusOK, true, map[string]string{"task_ident": task.ID()})
		return
	}
	select {
	case <-task.Done():
	case <-r.Context().Done(): // the client has disconnected, but the task continues
		return
	}
	dto, _ := s.Tasks.Find(user, task.ID())
	writeJSON(w, http.StatusOK, true, dto)
}

func readCommand(body []byte) (c library.TaskCommand, params map[string]json.RawMessage, problem string) {
	if problem = decodeStrict(body, &c, "command_name", "params", "options"); problem != "" {
		return c, nil, problem
	}
	var raw struct {
		Params  map[string]json.RawMessage `json:"params"`
		Options json.RawMessage            `json:"options"`
	}
	if json.Unmarshal(body, &raw) != nil || raw.Params == nil {
		return c, nil, msgMalformed
	}
	if problem = decodeStrict(raw.Options, &c.Options, "request_timeout?", "effective_username?", "effective_groups?"); problem != "" {
		return c, nil, problem
	}
	if u := c.Options.User; u != nil && strings.ContainsFunc(*u, unicode.IsControl) {
		return c, nil, msgMalformed
	}
	c.Params = library.MaskParams("", c.Params) // task results echo the parameters
	return c, raw.Params, ""
}

const msgMalformed = "Malformed request body."

// decodeStrict decodes a JSON object that must have exactly the given keys. A key that ends in "?" is optional. It
// returns pcsd's error message, or "" on success.
func decodeStrict(body []byte, into any, keys ...string) string {
	var given map[string]json.RawMessage
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("[")) {
		given = map[string]json.RawMessage{} // pcsd treats an array as an empty object
	} else if json.Unmarshal(body, &given) != nil || given == nil {
		return msgMalformed
	}
	unexpected := slices.DeleteFunc(slices.Sorted(maps.Keys(given)), func(key string) bool {
		return slices.Contains(keys, key) || slices.Contains(keys, key+"?")
	})
	if len(unexpected) > 0 {
		return "Request body contains unexpected keys: " + strings.Join(unexpected, ", ") + "."
	}
	for _, key := range keys {
		if _, ok := given[key]; !ok && !strings.HasSuffix(key, "?") {
			return `Required key "` + key + `" is missing in request body.`
		}
	}
	var typeErr *json.UnmarshalTypeError
	if err := json.Unmarshal(body, into); errors.As(err, &typeErr) {
		return msgMalformed
	}
	return ""
}

// effectiveUser returns the user as whom a task runs. Only a superuser can name another user in the options.
func effectiveUser(user auth.User, o library.TaskOptions) auth.User {
	if !user.Super() || o.User == nil || *o.User == auth.Superuser {
		return user
	}
	named := auth.User{Name: *o.User}
	if o.Groups != nil {
		named.Groups = *o.Groups
	}
	return named
}

var formatV2 = core.RefusalFormat{
	Unauthenticated: func(w http.ResponseWriter) { writeErrorV2(w, http.StatusUnauthorized, "") },
	Denied:          func(w http.ResponseWriter, d *core.Denial) { writeErrorV2(w, http.StatusForbidden, d.Error()) },
}
