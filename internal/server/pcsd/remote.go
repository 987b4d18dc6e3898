package pcsd

import (
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"unicode/utf8"

	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// issueLoginToken responds to /remote/auth. Like pcsd, it responds to a wrong password with 200 and an empty body.
func (s *Server) issueLoginToken(w http.ResponseWriter, r *http.Request, user, password string) {
	if refusal := s.CheckPassword(r, user, password); refusal != nil {
		if refusal.RetryAfter > 0 {
			w.Header().Set("Retry-After", strconv.Itoa(core.RetrySeconds(refusal)))
			core.WriteText(w, http.StatusTooManyRequests, core.TooManyAttempts(refusal))
		} else {
			core.WriteText(w, http.StatusOK, "")
		}
		return
	}
	token, err := s.Authn.IssueLoginToken(r.Context(), user, r.RemoteAddr)
	if err != nil {
		s.Log.Error("failed to issue token", "user", user, "err", err)
		core.WriteText(w, http.StatusInternalServerError, "cannot save the token on this node. See the log of gpcsd")
		return
	}
	s.Log.Info("authenticated", "user", user, "from", r.RemoteAddr)
	core.WriteText(w, http.StatusOK, token)
}

// WriteUnreadable responds to a request whose body cannot be read.
func WriteUnreadable(w http.ResponseWriter, err error) {
	if large := core.TooLarge(err); large != "" {
		core.WriteText(w, http.StatusRequestEntityTooLarge, large)
		return
	}
	core.WriteText(w, http.StatusBadRequest, "cannot read the request: "+err.Error())
}

// parseForm parses the request's form. It returns core.ErrNotUTF8 if a field that looks like JSON is not valid UTF-8.
func parseForm(r *http.Request) error {
	if err := r.ParseForm(); err != nil {
		return err
	}
	for _, values := range r.Form {
		for _, v := range values {
			if v != "" && (v[0] == '{' || v[0] == '[') && !utf8.ValidString(v) {
				return core.ErrNotUTF8
			}
		}
	}
	return nil
}

// readJSON reads a JSON request body. It returns nil, nil if the body is not valid JSON.
func readJSON(r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(r.Body)
	switch {
	case core.TooLarge(err) != "":
		return nil, err
	case err != nil || !json.Valid(body):
		return nil, nil
	case !utf8.Valid(body):
		return nil, core.ErrNotUTF8
	}
	return body, nil
}

// Call is a request to a command that takes form parameters.
type Call struct {
	*http.Request
	User auth.User
}

// Response holds the HTTP status and body that a command returns for a Call.
type Response struct {
	Status int // 0 means 200
	Text   string
	JSON   any // if not nil, it is sent instead of Text
}

// WithJSON returns a command that decodes the parameter data_json and passes it to run.
func WithJSON[T any](run func(Call, T) Response) func(Call) Response {
	return func(c Call) Response {
		var data T
		switch {
		case !c.Form.Has("data_json"):
			return Failure("Missing required parameter 'data_json'")
		case json.Unmarshal([]byte(c.Form.Get("data_json")), &data) != nil:
			return Failure("Invalid input data format")
		}
		return run(c, data)
	}
}

// Success returns a response with status 200.
func Success(text string) Response { return Response{Text: text} }

// Failure returns a response with status 400.
func Failure(text string) Response { return Response{Status: http.StatusBadRequest, Text: text} }

// forbidden is the response to a request that a permission or the CIB ACLs deny.
func forbidden(err error) Response {
	return Response{Status: http.StatusForbidden, Text: "Permission denied\n" + err.Error()}
}

// unknownRemoteCommand responds to the requests below /remote that match no command.
func (s *Server) unknownRemoteCommand(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodPost {
		WriteStatusPage(w, http.StatusMethodNotAllowed)
		return
	}
	NotFound(w, r)
}

// FormHandler returns the handler for a command that takes form parameters.
func (s *Server) FormHandler(run func(Call) Response) core.Handler {
	return func(w http.ResponseWriter, r *http.Request, user auth.User) {
		if err := parseForm(r); err != nil {
			WriteUnreadable(w, err)
			return
		}
		resp := run(Call{r, user})
		if resp.Status >= 400 {
			s.Log.Warn("remote command failed", "command", r.URL.Path, "user", user.Name, "from", r.RemoteAddr, "err", resp.Text)
		}
		s.send(w, resp)
	}
}

func (s *Server) send(w http.ResponseWriter, resp Response) {
	if resp.Status == 0 {
		resp.Status = http.StatusOK
	}
	if resp.JSON != nil {
		data, err := json.Marshal(resp.JSON)
		if err != nil {
			s.Log.Error("failed to encode response", "err", err)
			resp.Status = http.StatusInternalServerError
		}
		resp.Text = string(data)
	}
	core.WriteText(w, resp.Status, resp.Text)
}

// WriteStatusPage writes an HTML page that contains only the status, as pcsd's HTTP server does.
func WriteStatusPage(w http.ResponseWriter, status int) {
	line := strconv.Itoa(status) + ": " + http.StatusText(status)
	core.WriteText(w, status, "<html><title>"+line+"</title><body>"+line+"</body></html>")
}

// NotFound responds as pcsd does to an unknown path.
func NotFound(w http.ResponseWriter, _ *http.Request) {
	core.WriteText(w, http.StatusNotFound, "Unknown Request")
}

// login serves /remote/auth. It issues a token to a member of haclient who sends the correct password.
func (s *Server) login(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, core.LoginLimit)
	err := r.ParseForm()
	if core.TooLarge(err) != "" {
		core.WriteText(w, http.StatusBadRequest, core.TooLarge(err))
		return
	}
	if r.Method != http.MethodPost || err != nil || !r.PostForm.Has("username") || !r.PostForm.Has("password") {
		WriteStatusPage(w, http.StatusBadRequest)
		return
	}
	s.issueLoginToken(w, r, r.PostForm.Get("username"), r.PostForm.Get("password"))
}
