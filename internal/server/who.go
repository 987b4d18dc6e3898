package server

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/auth"
	"gpcs/internal/client"
)

// peerKey finds the kernel's word on who holds the other end of the local socket.
type peerKey struct{}

// withPeer keeps the user id behind a connection on the local socket.
func withPeer(ctx context.Context, c net.Conn) context.Context {
	u, ok := c.(*net.UnixConn)
	if !ok {
		return ctx
	}
	raw, err := u.SyscallConn()
	if err != nil {
		return ctx
	}
	var cred *unix.Ucred
	var credErr error
	err = raw.Control(func(fd uintptr) {
		cred, credErr = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	})
	if err != nil || credErr != nil {
		return ctx
	}
	return context.WithValue(ctx, peerKey{}, cred.Uid)
}

// errUnauthenticated is returned for a request without valid credentials.
var errUnauthenticated = errors.New("not authenticated")

// authenticate returns the caller of a request. It tries the peer of the local socket, then a token, and then a session
// if the route accepts sessions.
func (s *Server) authenticate(r *http.Request, rt *route) (auth.User, error) {
	if uid, local := r.Context().Value(peerKey{}).(uint32); local {
		if uid == 0 {
			return onBehalfOf(r, auth.User{Name: auth.Superuser, Groups: []string{auth.Group}})
		}
		name, groups, err := auth.UserByID(s.Root, uid)
		if user := (auth.User{Name: name, Groups: groups}); err == nil && slices.Contains(groups, auth.Group) {
			if user.Super() {
				return onBehalfOf(r, user)
			}
			return user, nil // Pacemaker also ignores CIB_user in the environment of an unprivileged user
		}
	}
	credential, err := s.authn.Authenticate(r.Context(), token(r))
	switch {
	case err == nil && !credential.Scope.Covers(cmp.Or(rt.scope, auth.ScopeAll)):
		return auth.User{}, &denial{reason: "the token's scope " + string(credential.Scope) + " does not include this request"}
	case err == nil:
		return onBehalfOf(r, credential.User)
	case !errors.Is(err, auth.ErrUnknownToken):
		s.Log.Warn("token refused", "from", r.RemoteAddr, "err", err)
	}
	if rt.session {
		if user, ok := s.session(r); ok {
			return user, nil
		}
	}
	return auth.User{}, errUnauthenticated
}

// token is the one that a request brings: in pcs's cookie, or as a bearer token
// as monitoring systems send it.
func token(r *http.Request) string {
	if cookie, err := r.Cookie("token"); err == nil {
		return cookie.Value
	}
	bearer, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return bearer
}

// onBehalfOf returns the user that a request from sender acts as. A superuser can name any user in the cookies.
// Other senders act as themselves, and are refused if they would thereby lend their permissions to another user.
func onBehalfOf(r *http.Request, sender auth.User) (auth.User, error) {
	named, err := client.CallerFromHeader(r.Header)
	switch {
	case err != nil:
		return auth.User{}, &denial{user: sender.Name, reason: "cannot determine on whose behalf the request was sent: " + err.Error()}
	case named == nil, named.Name == sender.Name, named.Super() && !sender.Super():
		return sender, nil
	case !sender.Super():
		return auth.User{}, &denial{user: sender.Name, reason: "the token of user " + sender.Name + " cannot act on behalf of " +
			"another user. Run 'pcs host auth' as hacluster on the node that sent the request"}
	}
	return *named, nil
}

// guard sets pcsd's headers, bounds the body and logs the request: never its
// query, body or cookies, which hold secrets.
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := s.Now()
		h := w.Header()
		h.Set("Strict-Transport-Security", "max-age=63072000")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "SAMEORIGIN")
		h.Set("Content-Security-Policy", "frame-ancestors 'self'; default-src 'self'")
		h.Set("X-Xss-Protection", "1; mode=block")
		h.Set("Cache-Control", "no-store, no-cache")
		h.Set("Pragma", "no-cache")
		h.Set("Referrer-Policy", "no-referrer")
		r.Body = http.MaxBytesReader(w, deadlined(w, r.Body), maxBody(r.URL.Path))
		seen := &statusWriter{ResponseWriter: w}
		next.ServeHTTP(seen, r)
		s.Log.Debug("request", "method", r.Method, "path", r.URL.Path, "from", r.RemoteAddr,
			"status", seen.status, "took", s.Now().Sub(start).Round(time.Millisecond))
	})
}

// deadlined bounds the time in which a body must arrive. The bound ends with
// the body: carrying the request out may take longer.
func deadlined(w http.ResponseWriter, body io.ReadCloser) io.ReadCloser {
	if body == nil || body == http.NoBody {
		return body
	}
	c := http.NewResponseController(w)
	_ = c.SetReadDeadline(time.Now().Add(bodyTimeout)) // tests have no connection
	return &boundedBody{ReadCloser: body, controller: c}
}

type boundedBody struct {
	io.ReadCloser
	controller *http.ResponseController
}

// Read lifts the deadline once the body is complete. After any other error the deadline must stay, because net/http
// goes on to read the rest of the body.
func (b *boundedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err == io.EOF {
		_ = b.controller.SetReadDeadline(time.Time{})
	}
	return n, err
}

type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the connection.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
