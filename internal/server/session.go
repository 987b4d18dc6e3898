package server

import (
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// pagePath is where our own page is.
const pagePath = "/gpcs/"

// sessionCookie is what a browser keeps of a login, for our page and for pcs-web-ui. The prefix
// has browsers take it from this host alone, over TLS.
const sessionCookie = "__Host-gpcs"

// byItself are paths that an open page asks for while nobody sits before it.
var byItself = []string{api.PathEvents, api.PathStatus, api.PathConfig, api.PathHistory}

// foreign tells whether a browser says that a request comes from another page than ours.
func foreign(r *http.Request) bool {
	asked := r.WithContext(r.Context())
	asked.Method = http.MethodPost // a GET that is not ours is refused as well
	return http.NewCrossOriginProtection().Check(asked) != nil
}

// ours tells whether a request that brings a cookie was made by a page of ours: others cannot
// set the header. An EventSource cannot either; it is only read.
func ours(r *http.Request) bool {
	return !foreign(r) && (r.Header.Get("X-Requested-With") == "XMLHttpRequest" || r.Method == http.MethodGet && r.URL.Path == api.PathEvents)
}

// sessionKey is the one that a request brings, "" where there is none.
func sessionKey(r *http.Request) string {
	if cookie, err := r.Cookie(sessionCookie); err == nil {
		return cookie.Value
	}
	return ""
}

// session returns the user of the request's session. It ends the session if the user could no longer log in
// with the same password.
func (s *Server) session(r *http.Request) (user auth.User, ok bool) {
	if !ours(r) {
		return auth.User{}, false
	}
	name, ok := s.sessions.User(sessionKey(r), !slices.Contains(byItself, r.URL.Path))
	if !ok {
		return auth.User{}, false
	}
	user, err := s.authn.ValidateLogin(r.Context(), name, s.sessions.Stamp(sessionKey(r)))
	if err != nil {
		s.Log.Warn("session ended", "user", name, "from", r.RemoteAddr, "err", err)
		s.sessions.Close(sessionKey(r))
		return auth.User{}, false
	}
	return user, true
}

// openSession lets a browser in whose user's password is right. The error is the same whatever
// was wrong, and says how long the next try has to wait.
func (s *Server) openSession(w http.ResponseWriter, r *http.Request, user, password string) error {
	if foreign(r) {
		return &api.Error{Code: api.CodeDenied, Message: "this login comes from another page than that of this node"}
	}
	if refusal := s.checkPassword(r, user, password); refusal != nil {
		message := "wrong user or password, or not a member of " + auth.Group
		if refusal.RetryAfter > 0 {
			message = tooManyAttempts(refusal)
		}
		return &api.Error{Code: api.CodeDenied, Message: message, WaitMS: s.Passwords.Wait(r.RemoteAddr).Milliseconds()}
	}
	stamp, err := s.authn.LoginStamp(r.Context(), user)
	if err != nil {
		s.Log.Error("failed to open session", "user", user, "err", err)
		return &api.Error{Code: api.CodeDenied, Message: "cannot check the account. See the log of gpcsd"}
	}
	s.sessions.Close(sessionKey(r)) // the browser forgets it
	s.Log.Info("authenticated", "user", user, "from", r.RemoteAddr)
	setSession(w, s.sessions.Open(user, stamp), 0)
	return nil
}

// closeSession ends the session that a request belongs to.
func (s *Server) closeSession(w http.ResponseWriter, r *http.Request) {
	if !foreign(r) {
		s.sessions.Close(sessionKey(r))
		setSession(w, "", -1)
	}
}

func setSession(w http.ResponseWriter, key string, age int) {
	http.SetCookie(w, &http.Cookie{Name: sessionCookie, Value: key, Path: "/", MaxAge: age, Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode})
}

// getSession says who asks, and to everybody where: the login shows it.
func (s *Server) getSession(w http.ResponseWriter, r *http.Request) {
	user, _ := s.who(r)
	s.describe(w, user)
}

func (s *Server) describe(w http.ResponseWriter, user auth.User) {
	state := s.Cluster.State()
	said := api.Session{User: user.Name, May: []string{}, Node: state.Node, Cluster: state.ClusterName}
	for _, level := range []auth.Level{auth.Read, auth.Write, auth.Grant, auth.Full} {
		if user.Name != "" && s.allowed(user, level) {
			said.May = append(said.May, string(level))
		}
	}
	answerJSON(w, http.StatusOK, said)
}

func (s *Server) postSession(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, loginLimit)
	var login api.Login
	if err := decode(r, &login); err != nil {
		s.answerError(w, r, err)
		return
	}
	if err := s.openSession(w, r, login.User, login.Password); err != nil {
		answerJSON(w, http.StatusUnauthorized, err)
		return
	}
	user, err := auth.LookUp(s.Root, login.User)
	if err != nil {
		s.answerError(w, r, err)
		return
	}
	s.describe(w, user)
}

func (s *Server) deleteSession(w http.ResponseWriter, r *http.Request) {
	s.closeSession(w, r)
	answerJSON(w, http.StatusOK, struct{}{})
}

// refusalPause is the least time between two events of refused logins: who guesses must not
// fill the history.
const refusalPause = time.Minute

// refusals counts logins that were refused and are in no event.
type refusals struct {
	mu     sync.Mutex
	said   time.Time
	unsaid int
}

// one more; it returns how many there were where that is to be said.
func (c *refusals) one(now time.Time) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unsaid++
	if !c.said.IsZero() && now.Sub(c.said) < refusalPause {
		return 0
	}
	times := c.unsaid
	c.said, c.unsaid = now, 0
	return times
}

// checkPassword returns nil if the user may log in. Otherwise it writes the refusal to the log and the history.
// A name that is not an account is left out of both, because it may be a password in the wrong field.
func (s *Server) checkPassword(r *http.Request, user, password string) *auth.Refusal {
	err := s.Passwords.Check(r.Context(), user, password, r.RemoteAddr)
	if err == nil {
		return nil
	}
	refusal := &auth.Refusal{Reason: err}
	errors.As(err, &refusal)
	s.Log.Warn("authentication failed", "user", refusal.Account, "from", r.RemoteAddr, "err", err)
	if times := s.refusals.one(s.Now()); times > 0 {
		source, _, err := net.SplitHostPort(r.RemoteAddr)
		if err != nil {
			source = "this node"
		}
		s.Cluster.Refused(refusal.Account, source, times)
	}
	return refusal
}

func retrySeconds(refusal *auth.Refusal) int { return int(math.Ceil(refusal.RetryAfter.Seconds())) }

func tooManyAttempts(refusal *auth.Refusal) string {
	return fmt.Sprintf("too many failed login attempts from this address, so the password was not checked. Try again in %d s",
		retrySeconds(refusal))
}

// issueLoginToken responds to /remote/auth. Like pcsd, it responds to a wrong password with 200 and an empty body.
func (s *Server) issueLoginToken(w http.ResponseWriter, r *http.Request, user, password string) {
	if refusal := s.checkPassword(r, user, password); refusal != nil {
		if refusal.RetryAfter > 0 {
			w.Header().Set("Retry-After", strconv.Itoa(retrySeconds(refusal)))
			text(w, http.StatusTooManyRequests, tooManyAttempts(refusal))
		} else {
			text(w, http.StatusOK, "")
		}
		return
	}
	token, err := s.authn.IssueLoginToken(r.Context(), user, r.RemoteAddr)
	if err != nil {
		s.Log.Error("failed to issue token", "user", user, "err", err)
		text(w, http.StatusInternalServerError, "the token cannot be saved on this node: see the log of gpcsd")
		return
	}
	s.Log.Info("authenticated", "user", user, "from", r.RemoteAddr)
	text(w, http.StatusOK, token)
}
