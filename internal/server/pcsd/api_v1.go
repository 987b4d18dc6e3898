package pcsd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
	"gpcs/internal/server/library"
)

// legacyReport is a report in the format that preceded API v1.
type legacyReport struct {
	Severity string         `json:"severity"`
	Code     string         `json:"code"`
	Info     map[string]any `json:"info"`
	Force    *string        `json:"forceable"`
	Text     string         `json:"report_text"`
}

// legacyV1 returns a /remote command that runs the named API v1 command and responds in the older format.
func (s *Server) legacyV1(name string) func(Call) Response {
	return func(c Call) Response {
		data := c.Form.Get("data_json")
		var params map[string]json.RawMessage
		if !json.Valid([]byte(data)) {
			return Response{JSON: ErrorV1("input_error", BadJSON)}
		}
		_ = json.Unmarshal([]byte(data), &params) // JSON that is not an object means no parameters
		command, _ := library.FindV1(command.PathV1(name))
		resp, authorized := s.RunV1(c.Context(), c.User, command, params)
		if !authorized {
			return Response{Status: 403, Text: "Permission denied"}
		}
		reports := []legacyReport{}
		for _, r := range resp.Reports {
			reports = append(reports, legacyReport{r.Severity.Level, r.Message.Code, r.Message.Payload, r.Severity.ForceCode, r.Message.Message})
		}
		return Response{JSON: map[string]any{"status": resp.Status, "status_msg": resp.Message, "report_list": reports, "data": resp.Data}}
	}
}

// ResponseV1 is the body of an API v1 response. It is sent with HTTP status 200 even if the command failed.
type ResponseV1 struct {
	Status  string           `json:"status"`
	Message *string          `json:"status_msg"`
	Reports []library.Report `json:"report_list"`
	Data    any              `json:"data"`
}

// ErrorV1 returns an API v1 response without reports.
func ErrorV1(status, message string) ResponseV1 {
	return ResponseV1{Status: status, Message: &message, Reports: []library.Report{}}
}

// BadJSON is the message of API v1 for a body that is not JSON.
const BadJSON = "Input is not valid JSON object"

// writeJSON writes v as JSON. Like pcsd, it labels the body as text/html unless success is true.
func writeJSON(w http.ResponseWriter, status int, success bool, v any) {
	data, err := json.Marshal(v)
	if err != nil { // unreachable: all callers pass encodable values
		status, data = http.StatusInternalServerError, nil
	}
	if !success {
		core.WriteText(w, status, string(data))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(data) // the client may have disconnected
}

// apiV1 serves /api/v1. It responds when the command has finished.
func (s *Server) apiV1(w http.ResponseWriter, r *http.Request, user auth.User) {
	if r.Method != http.MethodGet && r.Method != http.MethodPost {
		writeJSON(w, http.StatusMethodNotAllowed, false, ResponseV1{Status: "exception", Reports: []library.Report{}})
		return
	}
	s.ServeCommandV1(w, r, user, chi.URLParam(r, "*"))
}

// ServeCommandV1 runs the API v1 command with the given path on behalf of user, and writes the response.
func (s *Server) ServeCommandV1(w http.ResponseWriter, r *http.Request, user auth.User, path string) {
	body, err := readJSON(r)
	if err != nil {
		WriteUnreadable(w, err)
		return
	}
	if body == nil {
		writeJSON(w, http.StatusOK, false, ErrorV1("input_error", BadJSON))
		return
	}
	command, known := library.FindV1(path)
	if !known {
		writeJSON(w, http.StatusOK, false, ErrorV1("unknown_cmd", "Unknown command '"+path+"'"))
		return
	}
	if problem := checkQuery(r, command); problem != "" {
		writeJSON(w, http.StatusOK, false, ErrorV1("input_error", problem))
		return
	}
	var params map[string]json.RawMessage
	_ = json.Unmarshal(body, &params) // JSON that is not an object means no parameters
	resp, authorized := s.RunV1(r.Context(), user, command, params)
	if !authorized {
		core.WriteText(w, http.StatusOK, `{"notauthorized": "true"}`)
		return
	}
	writeJSON(w, http.StatusOK, true, resp)
}

// checkQuery returns the error message for a change whose URL has an unknown parameter.
func checkQuery(r *http.Request, c library.Command) string {
	if name, found := core.UnknownQueryParameter(r); found && c.Need != auth.Read && c.Need != auth.None {
		return fmt.Sprintf("Request URL contains the unexpected argument %q, so nothing was done.", name)
	}
	return ""
}

// RunV1 runs a command on behalf of u and returns its API v1 response. authorized is false if u may not run the
// command.
func (s *Server) RunV1(ctx context.Context, u auth.User, c library.Command, params map[string]json.RawMessage) (resp ResponseV1, authorized bool) {
	outcome := s.Library.Run(ctx, s.LibraryCaller(u), c, library.Call{Params: params, FromSession: core.IsMasked(ctx)})
	if _, denied := outcome.Error(library.CodeNotAuthorized); denied {
		return resp, false
	}
	resp = ResponseV1{Status: "exception", Reports: outcome.Reports, Data: outcome.Result}
	switch outcome.Finish {
	case library.Success:
		resp.Status = "success"
	case library.Fail:
		resp.Status = "error"
	}
	return resp, true
}

// FormatV1 reports refusals as API v1 does.
var FormatV1 = core.RefusalFormat{Denied: func(w http.ResponseWriter, d *core.Denial) {
	writeJSON(w, http.StatusOK, false, ErrorV1("permission_denied", d.Error()))
}}
