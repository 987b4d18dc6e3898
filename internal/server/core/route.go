package core

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"

	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// Route is one row of the route table. It declares who may call a handler; see Protect.
type Route struct {
	Methods []string // nil means every method
	Pattern string
	// Need is the pcsd permission that the caller must have, or Public, Optional or PerCommand.
	Need auth.Level
	// Scope is the narrowest token scope that may call the route. The default is auth.ScopeAll.
	Scope auth.Scope
	// Session is true if a web UI session may call the route. Browsers send cookies to all ports of a host, so it must
	// be false if a GET request changes anything. Protect masks the secrets of the CIB in the response to a session.
	// Session must be false if the response contains other secrets, such as tokens.
	Session bool
	// Format is how the route reports a refusal. The zero value is the format of /remote.
	Format RefusalFormat
	Handle Handler
}

// Handler serves a request from a caller who has passed the checks of the route.
type Handler func(http.ResponseWriter, *http.Request, auth.User)

// Values of Route.Need other than pcsd's permissions.
const (
	// Public routes do not authenticate. The handler gets the zero User.
	Public auth.Level = "public"
	// Optional routes accept every caller. The handler gets the zero User if the caller is not authenticated.
	Optional auth.Level = "optional"
	// PerCommand routes accept every authenticated user. The handler checks the permission that the command declares.
	PerCommand auth.Level = "per command"
)

// admission is stored in the context of a request that has passed the checks of its route.
type admission struct {
	route *Route
	user  auth.User
}

type admissionKey struct{}

// Protect returns the HTTP handler of a route. Every request is authenticated and authorized here.
func (b *Backend) Protect(rt Route) http.HandlerFunc {
	if rt.Need == "" {
		panic("route " + rt.Pattern + " declares no permission")
	}
	if rt.Format.Unauthenticated == nil {
		rt.Format.Unauthenticated = WriteUnauthenticated
	}
	if rt.Format.Denied == nil {
		rt.Format.Denied = writeDenied
	}
	return func(w http.ResponseWriter, r *http.Request) {
		user, err := b.admit(r, &rt)
		var denied *Denial
		switch {
		case err == nil:
			b.maskingForSessions(&rt)(w, r.WithContext(context.WithValue(r.Context(), admissionKey{}, admission{&rt, user})), user)
		case errors.As(err, &denied):
			rt.Format.Denied(w, denied)
		default:
			rt.Format.Unauthenticated(w)
		}
	}
}

// admit returns the caller of a request, or an error if the caller may not use the route.
func (b *Backend) admit(r *http.Request, rt *Route) (auth.User, error) {
	if rt.Need == Public {
		return auth.User{}, nil
	}
	user, err := b.authenticate(r, rt)
	if err == nil {
		holdConn(r, user)
	}
	switch {
	case rt.Need == Optional && err != nil:
		return auth.User{}, nil
	case rt.Need == Optional, err != nil:
		return user, err
	case rt.Need != PerCommand:
		return user, b.Authorize(user, rt.Need)
	}
	// A handler can report that a command is denied, but not why. If the permissions cannot be read, refuse the
	// request here, so that the client learns the cause.
	var denied *Denial
	if errors.As(b.Authorize(user, auth.Read), &denied) && denied.reason != "" {
		return user, denied
	}
	return user, nil
}

// StillAdmitted repeats the checks for a long-running request. It also reports false if the caller's groups have
// changed, because the handler applies the CIB ACLs with the old groups.
func (b *Backend) StillAdmitted(r *http.Request) bool {
	a, ok := r.Context().Value(admissionKey{}).(admission)
	if !ok {
		return false
	}
	user, err := b.admit(r, a.route)
	return err == nil && reflect.DeepEqual(user, a.user)
}

// Denial is the error for an authenticated caller who is not allowed to perform an operation.
type Denial struct {
	user   string
	reason string // empty if the user merely lacks the permission
}

// Error returns the reason of the denial.
func (d *Denial) Error() string {
	if d.reason != "" {
		return d.reason
	}
	return "user " + d.user + " does not have permission for this operation"
}

// Unwrap returns the denial as an error of the native API.
func (d *Denial) Unwrap() error { return &api.Error{Code: api.CodeDenied, Message: d.Error()} }

// Authorize returns a *Denial unless the user has the pcsd permission need on this node.
func (b *Backend) Authorize(user auth.User, need auth.Level) error {
	if user.Name == "" {
		return &Denial{reason: "the caller is not authenticated"}
	}
	ok, err := auth.Allowed(b.Root, user, need)
	if err != nil {
		b.Log.Error("failed to read permissions; only root and hacluster have access", "err", err)
		return &Denial{user: user.Name, reason: fmt.Sprintf("cannot read the permissions on this node: %s. "+
			"Only root and hacluster have access until %s is corrected", ReasonOf(err), b.Root.PcsSettings())}
	}
	if !ok {
		return &Denial{user: user.Name}
	}
	return nil
}

// Allowed reports whether Authorize succeeds.
func (b *Backend) Allowed(user auth.User, need auth.Level) bool {
	return b.Authorize(user, need) == nil
}

// Values of Route.Methods.
var (
	MethodGet     = []string{http.MethodGet}
	MethodPost    = []string{http.MethodPost}
	MethodDelete  = []string{http.MethodDelete}
	MethodGetPost = []string{http.MethodGet, http.MethodPost}
)

// IgnoringUser adapts a handler that does not need the caller.
func IgnoringUser(h http.HandlerFunc) Handler {
	return func(w http.ResponseWriter, r *http.Request, _ auth.User) { h(w, r) }
}

// RefusalFormat writes refusals in the format that the clients of an API parse. A nil function stands for
// the format of /remote.
type RefusalFormat struct {
	Unauthenticated func(http.ResponseWriter)
	Denied          func(http.ResponseWriter, *Denial)
}

// UnauthenticatedBody is the body of pcsd's response to a request without valid credentials.
const UnauthenticatedBody = `{"notauthorized":"true"}`

// WriteUnauthenticated responds as pcsd does to a request without valid credentials.
func WriteUnauthenticated(w http.ResponseWriter) {
	WriteText(w, http.StatusUnauthorized, UnauthenticatedBody)
}

func writeDenied(w http.ResponseWriter, d *Denial) {
	body := "Permission denied"
	if d.reason != "" {
		body += "\n" + d.reason
	}
	WriteText(w, http.StatusForbidden, body)
}
