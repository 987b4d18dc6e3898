package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"

	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// route is one row of the route table. It declares who may call a handler; see protect.
type route struct {
	methods []string // nil means every method
	pattern string
	// need is the pcsd permission that the caller must have, or public, optional or perCommand.
	need auth.Level
	// scope is the narrowest token scope that may call the route. The default is auth.ScopeAll.
	scope auth.Scope
	// session is true if a web UI session may call the route. Browsers send cookies to all ports of a host, so it must
	// be false if a GET request changes anything, or if the response contains secrets.
	session bool
	format  refusalFormat
	handle  handler
}

// handler serves a request from a caller who has passed the checks of the route.
type handler func(http.ResponseWriter, *http.Request, auth.User)

// Values of route.need other than pcsd's permissions.
const (
	// public routes do not authenticate. The handler gets the zero User.
	public auth.Level = "public"
	// optional routes accept everybody. The handler gets the zero User if the caller is unknown.
	optional auth.Level = "optional"
	// perCommand routes accept every authenticated user. The handler checks the permission that the command declares.
	perCommand auth.Level = "per command"
)

// admission is stored in the context of a request that has passed the checks of its route.
type admission struct {
	route *route
	user  auth.User
}

type admissionKey struct{}

// protect returns the HTTP handler of a route. Every request is authenticated and authorized here.
func (s *Server) protect(rt route) http.HandlerFunc {
	if rt.need == "" {
		panic("route " + rt.pattern + " declares no permission")
	}
	return func(w http.ResponseWriter, r *http.Request) {
		user, err := s.admit(r, &rt)
		var denied *denial
		switch {
		case err == nil:
			rt.handle(w, r.WithContext(context.WithValue(r.Context(), admissionKey{}, admission{&rt, user})), user)
		case errors.As(err, &denied):
			rt.format.writeDenied(w, denied)
		default:
			rt.format.writeUnauthenticated(w)
		}
	}
}

// admit returns the caller of a request, or an error if the caller may not use the route.
func (s *Server) admit(r *http.Request, rt *route) (auth.User, error) {
	if rt.need == public {
		return auth.User{}, nil
	}
	user, err := s.authenticate(r, rt)
	if err == nil {
		holdConn(r, user)
	}
	switch {
	case rt.need == optional && err != nil:
		return auth.User{}, nil
	case rt.need == optional, err != nil:
		return user, err
	case rt.need != perCommand:
		return user, s.authorize(user, rt.need)
	}
	// The handlers can report only that a command is denied. Report unreadable permissions here, with the cause.
	var denied *denial
	if errors.As(s.authorize(user, auth.Read), &denied) && denied.reason != "" {
		return user, denied
	}
	return user, nil
}

// who returns the caller that protect has admitted. ok is false for an anonymous request to a route that accepts those.
func (s *Server) who(r *http.Request) (user auth.User, ok bool) {
	a, _ := r.Context().Value(admissionKey{}).(admission)
	return a.user, a.user.Name != ""
}

// stillAdmitted repeats the checks for a long-running request. It also reports false if the caller's groups have
// changed, because the handler applies the CIB ACLs with the old groups.
func (s *Server) stillAdmitted(r *http.Request) bool {
	a, ok := r.Context().Value(admissionKey{}).(admission)
	if !ok {
		return false
	}
	user, err := s.admit(r, a.route)
	return err == nil && reflect.DeepEqual(user, a.user)
}

// denial is the error for an authenticated caller who may not do something.
type denial struct {
	user   string
	reason string // empty if the user merely lacks the permission
}

func (d *denial) Error() string {
	if d.reason != "" {
		return d.reason
	}
	return "user " + d.user + " has no permission for this"
}

// Unwrap returns the denial as an error of the native API.
func (d *denial) Unwrap() error { return &api.Error{Code: api.CodeDenied, Message: d.Error()} }

// authorize returns a *denial unless the user has a pcsd permission on this node.
func (s *Server) authorize(user auth.User, need auth.Level) error {
	if user.Name == "" {
		return &denial{reason: "the caller is not known"}
	}
	ok, err := auth.Allowed(s.Root, user, need)
	if err != nil {
		s.Log.Error("failed to read permissions; only root and hacluster have access", "err", err)
		return &denial{user: user.Name, reason: fmt.Sprintf("cannot read the permissions on this node: %s. "+
			"Only root and hacluster have access until %s is corrected", reasonOf(err), s.Root.PcsSettings())}
	}
	if !ok {
		return &denial{user: user.Name}
	}
	return nil
}

// allowed reports whether authorize succeeds.
func (s *Server) allowed(user auth.User, need auth.Level) bool { return s.authorize(user, need) == nil }

// refusalFormat selects how a route reports that a caller is refused. Each API has the format that its clients parse.
type refusalFormat int

const (
	formatPcsd refusalFormat = iota
	formatNative
	formatV1
	formatV2
	formatRunPCS
)

func (f refusalFormat) writeUnauthenticated(w http.ResponseWriter) {
	const body = `{"notauthorized":"true"}`
	switch f {
	case formatV2:
		refuseV2(w, http.StatusUnauthorized, "")
	case formatNative:
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = w.Write([]byte(body)) // a client that has disconnected needs no response
	default:
		text(w, http.StatusUnauthorized, body)
	}
}

func (f refusalFormat) writeDenied(w http.ResponseWriter, d *denial) {
	switch f {
	case formatPcsd:
		body := "Permission denied"
		if d.reason != "" {
			body += "\n" + d.reason
		}
		text(w, http.StatusForbidden, body)
	case formatNative:
		answerJSON(w, http.StatusForbidden, d.Unwrap())
	case formatV1:
		jsonText(w, http.StatusOK, false, faultV1("permission_denied", d.Error()))
	case formatV2:
		refuseV2(w, http.StatusForbidden, d.Error())
	case formatRunPCS:
		jsonText(w, http.StatusOK, false, map[string]any{"status": "access_denied", "data": map[string]string{"stderr": d.Error()}})
	}
}
