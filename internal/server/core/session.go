package core

import (
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"path"
	"slices"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// WebUIPath is the URL path of the gpcs web UI.
const WebUIPath = "/gpcs/"

// sessionCookie is the name of the session cookie of both the gpcs web UI and pcs-web-ui. Because of the __Host-
// prefix, browsers accept the cookie only from this host and only over TLS.
const sessionCookie = "__Host-gpcs"

// backgroundPaths are the paths that an open web UI requests without user activity. Requests for them do not reset the
// session's idle timeout.
var backgroundPaths = []string{api.PathEvents, api.PathStatus, api.PathConfig, api.PathHistory, api.PathCommandLines,
	api.PathTimeline, api.PathWhy}

// isBackground reports whether a request has one of backgroundPaths, or was marked by the web UI because its user is inactive.
func isBackground(r *http.Request) bool {
	requested := r.URL.Path
	return r.Header.Get("X-Gpcs-Background") != "" || slices.Contains(backgroundPaths, requested) || slices.Contains(backgroundPaths, path.Dir(requested)+"/{id}")
}

// isCrossOrigin reports whether the browser's headers show that the request comes from another origin.
func isCrossOrigin(r *http.Request) bool {
	asPost := r.WithContext(r.Context())
	asPost.Method = http.MethodPost // Check allows every GET, but cross-origin GETs must be refused too
	return http.NewCrossOriginProtection().Check(asPost) != nil
}

// isFromWebUI reports whether a request was sent by a web UI that this node serves. The request must have the header
// X-Requested-With, which other origins cannot set. The read-only event stream is exempt, because EventSource cannot
// set headers.
func isFromWebUI(r *http.Request) bool {
	return !isCrossOrigin(r) && (r.Header.Get("X-Requested-With") == "XMLHttpRequest" || r.Method == http.MethodGet && r.URL.Path == api.PathEvents)
}

// SessionKey returns the session key from the request's cookie, or "" if there is none.
func SessionKey(r *http.Request) string {
	if cookie, err := r.Cookie(sessionCookie); err == nil {
		return cookie.Value
	}
	return ""
}

// session returns the user of the request's session. It ends the session if the password that opened it would no longer
// be accepted.
func (b *Backend) session(r *http.Request) (user auth.User, ok bool) {
	if !isFromWebUI(r) {
		return auth.User{}, false
	}
	name, ok := b.Sessions.User(SessionKey(r), !isBackground(r))
	if !ok {
		return auth.User{}, false
	}
	user, err := b.Authn.ValidateLogin(r.Context(), name, b.Sessions.Stamp(SessionKey(r)), r.RemoteAddr)
	if err != nil {
		b.Log.Warn("session ended", "user", name, "from", r.RemoteAddr, "err", err)
		b.Sessions.Close(SessionKey(r))
		return auth.User{}, false
	}
	return user, true
}

// OpenSession checks the user's password and sets the cookie of a new session. The error for a failed login does not
// reveal which credential was wrong. It includes the time to wait before the next attempt.
func (b *Backend) OpenSession(w http.ResponseWriter, r *http.Request, user, password string) error {
	if isCrossOrigin(r) {
		return &api.Error{Code: api.CodeDenied, Message: "cross-origin login refused. Log in through this node's web UI"}
	}
	if refusal := b.CheckPassword(r, user, password); refusal != nil {
		message := "wrong user or password, or not a member of " + auth.Group
		if refusal.RetryAfter > 0 {
			message = TooManyAttempts(refusal)
		}
		return &api.Error{Code: api.CodeDenied, Message: message, WaitMS: b.Passwords.Wait(r.RemoteAddr).Milliseconds()}
	}
	stamp, err := b.Authn.LoginStamp(r.Context(), user, r.RemoteAddr)
	if err != nil {
		b.Log.Error("failed to open session", "user", user, "err", err)
		return &api.Error{Code: api.CodeDenied, Message: "cannot check the account. See the gpcsd log"}
	}
	b.Sessions.Close(SessionKey(r)) // the new cookie replaces any previous session
	b.Log.Info("authenticated", "user", user, "from", r.RemoteAddr)
	setSessionCookie(w, b.Sessions.Open(user, stamp), 0)
	return nil
}

// CloseSession ends the session that a request belongs to.
func (b *Backend) CloseSession(w http.ResponseWriter, r *http.Request) {
	if !isCrossOrigin(r) {
		b.Sessions.Close(SessionKey(r))
		setSessionCookie(w, "", -1)
	}
}

func setSessionCookie(w http.ResponseWriter, key string, maxAge int) {
	http.SetCookie(w, &http.Cookie{Name: sessionCookie, Value: key, Path: "/", MaxAge: maxAge, Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode})
}

// RefusalEventInterval is the minimum time between two history events about refused logins. It keeps password guessing
// from filling the history.
const RefusalEventInterval = time.Minute

// refusalCounter counts the refused logins that have not been recorded in the history yet.
type refusalCounter struct {
	mu           sync.Mutex
	lastRecorded time.Time
	pending      int
}

// add counts a refused login. If a history event is due, add returns the number of refusals since the last event and
// resets the count. Otherwise it returns 0.
func (c *refusalCounter) add(now time.Time) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending++
	if !c.lastRecorded.IsZero() && now.Sub(c.lastRecorded) < RefusalEventInterval {
		return 0
	}
	times := c.pending
	c.lastRecorded, c.pending = now, 0
	return times
}

// CheckPassword returns nil if the user may log in. Otherwise it writes the refusal to the log and the history.
// An unknown user name is not recorded, because it may be a password that was typed into the wrong field.
func (b *Backend) CheckPassword(r *http.Request, user, password string) *auth.Refusal {
	err := b.Passwords.Check(r.Context(), user, password, r.RemoteAddr)
	if err == nil {
		return nil
	}
	refusal := &auth.Refusal{Reason: err}
	errors.As(err, &refusal)
	b.Log.Warn("authentication failed", "user", refusal.Account, "from", r.RemoteAddr, "err", err)
	if times := b.refusals.add(b.Now()); times > 0 {
		source, _, err := net.SplitHostPort(r.RemoteAddr)
		if err != nil {
			source = "this node"
		}
		b.Cluster.Refused(refusal.Account, source, times)
	}
	return refusal
}

// RetrySeconds returns the number of seconds that a refused client must wait, rounded up.
func RetrySeconds(refusal *auth.Refusal) int { return int(math.Ceil(refusal.RetryAfter.Seconds())) }

// TooManyAttempts returns the message for a login that was refused by the rate limit without a password check.
func TooManyAttempts(refusal *auth.Refusal) string {
	return fmt.Sprintf("too many failed login attempts from this address, so the password was not checked. Try again in %d s",
		RetrySeconds(refusal))
}
