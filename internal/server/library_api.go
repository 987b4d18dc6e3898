package server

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
	"gpcs/internal/server/library"
)

// answerV1 is the shape of API v1; it is sent with status 200 whatever it says.
type answerV1 struct {
	Status  string           `json:"status"`
	Message *string          `json:"status_msg"`
	Reports []library.Report `json:"report_list"`
	Data    any              `json:"data"`
}

func faultV1(status, message string) answerV1 {
	return answerV1{Status: status, Message: &message, Reports: []library.Report{}}
}

const badJSON = "Input is not valid JSON object"

// jsonText answers with a value; what is no success is called HTML, as pcsd does.
func jsonText(w http.ResponseWriter, status int, good bool, v any) {
	data, err := json.Marshal(v)
	if err != nil { // never: these are plain values
		status, data = http.StatusInternalServerError, nil
	}
	if !good {
		text(w, status, string(data))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(data) // a client that went away needs no answer
}

// apiV1 carries out a command and answers when it is done.
func (s *Server) apiV1(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodPost {
		jsonText(w, http.StatusMethodNotAllowed, false, answerV1{Status: "exception", Reports: []library.Report{}})
		return
	}
	user, ok := s.who(r)
	if !ok {
		s.notAuthorized(w)
		return
	}
	s.commandV1(w, r, user, chi.URLParam(r, "*"))
}

// commandV1 carries out the command of a path of API v1 for a user.
func (s *Server) commandV1(w http.ResponseWriter, r *http.Request, user auth.User, path string) {
	body, err := readJSON(r)
	if err != nil {
		unread(w, err)
		return
	}
	if body == nil {
		jsonText(w, http.StatusOK, false, faultV1("input_error", badJSON))
		return
	}
	command, known := library.FindV1(path)
	if !known {
		jsonText(w, http.StatusOK, false, faultV1("unknown_cmd", "Unknown command '"+path+"'"))
		return
	}
	var params map[string]json.RawMessage
	_ = json.Unmarshal(body, &params) // what is no object has no parameters
	a, good := s.runV1(r.Context(), user, command, params)
	if !good {
		text(w, http.StatusOK, `{"notauthorized": "true"}`)
		return
	}
	jsonText(w, http.StatusOK, true, a)
}

// runV1 is good unless the user may not.
func (s *Server) runV1(ctx context.Context, u auth.User, c library.Command, params map[string]json.RawMessage) (a answerV1, good bool) {
	done := s.library.Run(ctx, s.libraryCaller(u), c, library.Call{Params: params})
	if _, denied := done.Error(library.CodeNotAuthorized); denied {
		return a, false
	}
	a = answerV1{Status: "exception", Reports: done.Reports, Data: done.Result}
	switch done.Finish {
	case library.Success:
		a.Status = "success"
	case library.Fail:
		a.Status = "error"
	}
	return a, true
}

type faultV2 struct {
	Code    int     `json:"http_code"`
	Error   string  `json:"http_error"`
	Message *string `json:"error_message"`
}

func refuseV2(w http.ResponseWriter, code int, message string) {
	f := faultV2{Code: code, Error: http.StatusText(code)}
	if message != "" {
		f.Message = &message
	}
	jsonText(w, code, false, f)
}

const noTask = "Task with this identifier does not exist."

// apiV2 is about tasks: create begins one, run waits for its end, result shows
// it and kill ends it.
func (s *Server) apiV2(w http.ResponseWriter, r *http.Request) {
	verb := chi.URLParam(r, "verb")
	method := map[string]string{"create": http.MethodPost, "run": http.MethodPost, "kill": http.MethodPost, "result": http.MethodGet}[verb]
	switch {
	case method == "":
		s.notFound(w, r)
		return
	case r.Method != method:
		refuseV2(w, http.StatusMethodNotAllowed, "")
		return
	}
	user, ok := s.who(r)
	if !ok {
		refuseV2(w, http.StatusUnauthorized, "")
		return
	}
	body, code, fault := bodyV2(r)
	if fault != "" {
		refuseV2(w, code, fault)
		return
	}
	if verb == "result" {
		s.taskResult(w, r, user)
		return
	}
	if body == nil {
		refuseV2(w, http.StatusBadRequest, "Request body is missing, has wrong format or wrong/missing headers.")
		return
	}
	if verb == "kill" {
		s.taskKill(w, user, body)
		return
	}
	s.taskStart(w, r, user, body, verb == "run")
}

// bodyV2 is the body of a request, nil where it is not said to be JSON. What is
// wrong with it comes with the status to answer.
func bodyV2(r *http.Request) (body []byte, status int, fault string) {
	if r.Header.Get("Content-Type") != "application/json" {
		return nil, 0, ""
	}
	body, err := readJSON(r)
	switch {
	case tooLarge(err) != "":
		return nil, http.StatusRequestEntityTooLarge, tooLarge(err)
	case err != nil:
		return nil, http.StatusBadRequest, "Malformed JSON data: " + err.Error()
	case body == nil:
		return nil, http.StatusBadRequest, "Malformed JSON data."
	}
	return body, 0, ""
}

func (s *Server) taskResult(w http.ResponseWriter, r *http.Request, user auth.User) {
	if !r.URL.Query().Has("task_ident") {
		refuseV2(w, http.StatusBadRequest, `URL argument "task_ident" is missing.`)
		return
	}
	dto, ok := s.tasks.find(user, r.URL.Query().Get("task_ident"))
	if !ok {
		refuseV2(w, http.StatusNotFound, noTask)
		return
	}
	jsonText(w, http.StatusOK, true, dto)
}

func (s *Server) taskKill(w http.ResponseWriter, user auth.User, body []byte) {
	var request struct {
		Ident string `json:"task_ident"`
	}
	if fault := strictly(body, &request, "task_ident"); fault != "" {
		refuseV2(w, http.StatusBadRequest, fault)
		return
	}
	if !s.tasks.kill(user, request.Ident) {
		refuseV2(w, http.StatusNotFound, noTask)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusOK)
}

func (s *Server) taskStart(w http.ResponseWriter, r *http.Request, user auth.User, body []byte, wait bool) {
	command, params, fault := readCommand(body)
	if name := command.Options.User; fault == "" && user.Super() && name != nil && *name == "" {
		fault = malformed // a lost user name must not give the task hacluster's permissions
	}
	if fault != "" {
		refuseV2(w, http.StatusBadRequest, fault)
		return
	}
	as := effective(user, command.Options)
	k, ok := s.tasks.start(user, command, s.Now(), func(ctx context.Context, tell func(library.Report)) library.Outcome {
		c, known := library.Find(command.Name)
		if !known {
			return library.UnknownCommand(command.Name)
		}
		call := library.Call{Params: params, Progress: tell}
		if t := command.Options.Timeout; t != nil {
			call.RequestTimeout = time.Duration(min(max(0, *t), math.MaxInt32)) * time.Second
		}
		return s.library.Run(ctx, s.libraryCaller(as), c, call)
	})
	switch {
	case !ok:
		refuseV2(w, http.StatusServiceUnavailable, "too many tasks are under way")
		return
	case !wait:
		jsonText(w, http.StatusOK, true, map[string]string{"task_ident": k.dto.Ident})
		return
	}
	select {
	case <-k.done:
	case <-r.Context().Done(): // nobody waits for the answer; the task goes on
		return
	}
	dto, _ := s.tasks.find(user, k.dto.Ident)
	jsonText(w, http.StatusOK, true, dto)
}

func readCommand(body []byte) (c commandDTO, params map[string]json.RawMessage, fault string) {
	if fault = strictly(body, &c, "command_name", "params", "options"); fault != "" {
		return c, nil, fault
	}
	var raw struct {
		Params  map[string]json.RawMessage `json:"params"`
		Options json.RawMessage            `json:"options"`
	}
	if json.Unmarshal(body, &raw) != nil || raw.Params == nil {
		return c, nil, malformed
	}
	if fault = strictly(raw.Options, &c.Options, "request_timeout?", "effective_username?", "effective_groups?"); fault != "" {
		return c, nil, fault
	}
	if u := c.Options.User; u != nil && strings.ContainsFunc(*u, unicode.IsControl) {
		return c, nil, malformed
	}
	c.Params = library.MaskParams("", c.Params) // the task shows them
	return c, raw.Params, ""
}

const malformed = "Malformed request body."

// strictly reads an object that has these keys and no others; those with "?"
// may be left out. It returns what is wrong, in pcsd's words.
func strictly(body []byte, into any, keys ...string) string {
	var given map[string]json.RawMessage
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("[")) {
		given = map[string]json.RawMessage{} // as pcsd takes one
	} else if json.Unmarshal(body, &given) != nil || given == nil {
		return malformed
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
	var wrong *json.UnmarshalTypeError
	if err := json.Unmarshal(body, into); errors.As(err, &wrong) {
		return malformed
	}
	return ""
}

// effective is the user that hacluster wants to be for a task.
func effective(user auth.User, o optionsDTO) auth.User {
	if !user.Super() || o.User == nil || *o.User == auth.Superuser {
		return user
	}
	lesser := auth.User{Name: *o.User}
	if o.Groups != nil {
		lesser.Groups = *o.Groups
	}
	return lesser
}
