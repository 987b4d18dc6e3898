package core

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"net"
	"net/http"
	"slices"
	"strings"

	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
)

// peerKey is the context key for the machine.Peer at the other end of the local socket.
type peerKey struct{}

// withPeer returns ctx with the peer (SO_PEERCRED) if c is a Unix socket connection, and ctx unchanged otherwise.
func withPeer(ctx context.Context, c net.Conn) context.Context {
	if peer, ok := machine.PeerOf(c); ok {
		return context.WithValue(ctx, peerKey{}, peer)
	}
	return ctx
}

// errUnauthenticated is returned for a request without valid credentials.
var errUnauthenticated = errors.New("not authenticated")

// authenticate returns the caller of a request. It tries the peer of the local socket, then a token, and then a session
// if the route accepts sessions.
func (b *Backend) authenticate(r *http.Request, rt *Route) (auth.User, error) {
	if peer, local := r.Context().Value(peerKey{}).(machine.Peer); local {
		uid := peer.UID
		if uid == 0 {
			return onBehalfOf(r, auth.User{Name: auth.Superuser, Groups: []string{auth.Group}})
		}
		name, groups, err := auth.UserByID(b.Root, uid)
		if user := (auth.User{Name: name, Groups: groups}); err == nil && slices.Contains(groups, auth.Group) {
			if user.Super() {
				return onBehalfOf(r, user)
			}
			if err := auth.ValidateLocalUser(b.Root, name, b.Now()); err != nil {
				return auth.User{}, &Denial{user: name, reason: "user " + name + " cannot use the cluster: " + ReasonOf(err)}
			}
			return user, nil // Pacemaker also ignores CIB_user in the environment of an unprivileged user
		}
	}
	credential, err := b.Authn.Authenticate(r.Context(), requestToken(r), r.RemoteAddr)
	switch {
	case err == nil && !credential.Scope.Covers(cmp.Or(rt.Scope, auth.ScopeAll)):
		return auth.User{}, &Denial{reason: "the token's scope " + string(credential.Scope) + " does not include this request"}
	case err == nil:
		return onBehalfOf(r, credential.User)
	case !errors.Is(err, auth.ErrUnknownToken):
		b.Log.Warn("token refused", "from", r.RemoteAddr, "err", err)
	}
	if rt.Session {
		if user, ok := b.session(r); ok {
			return user, nil
		}
	}
	return auth.User{}, errUnauthenticated
}

// AdmitLocalRoot reports whether a request comes from root on the local socket, and is not sent on behalf of a user. If
// so, it protects the connection from the connection limiter until the response has been sent.
func AdmitLocalRoot(r *http.Request) bool {
	peer, local := r.Context().Value(peerKey{}).(machine.Peer)
	if named, err := client.CallerFromHeader(r.Header); !local || peer.UID != 0 || named != nil || err != nil {
		return false
	}
	holdConn(r, auth.User{Name: auth.Superuser})
	return true
}

// requestToken returns the token of a request, or "" if it has none. pcs sends the token in a cookie, and monitoring
// systems send it as a bearer token.
func requestToken(r *http.Request) string {
	if cookie, err := r.Cookie("token"); err == nil {
		return cookie.Value
	}
	bearer, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return bearer
}

// onBehalfOf returns the user that a request from sender acts as. A superuser can name any user in the cookies. Other
// senders act as themselves. If such a sender names another unprivileged user, the request is refused, because that
// user would get the sender's permissions.
func onBehalfOf(r *http.Request, sender auth.User) (auth.User, error) {
	named, err := client.CallerFromHeader(r.Header)
	switch {
	case err != nil:
		return auth.User{}, &Denial{user: sender.Name, reason: "cannot determine on whose behalf the request was sent: " + err.Error()}
	case named == nil, named.Name == sender.Name, named.Super() && !sender.Super():
		return sender, nil
	case !sender.Super():
		return auth.User{}, &Denial{user: sender.Name, reason: "the token of user " + sender.Name + " cannot act on behalf of " +
			"another user. Run 'pcs host auth' as hacluster on the node that sent the request"}
	}
	return *named, nil
}

// StreamHolder returns the name under which an event stream counts toward the stream limits, and reports whether the
// stream belongs to a web UI session. The name is empty for a superuser on the local socket, whose streams are not
// limited.
func (b *Backend) StreamHolder(r *http.Request, user auth.User) (name string, webUI bool) {
	if _, local := r.Context().Value(peerKey{}).(machine.Peer); local {
		if user.Super() {
			return "", false
		}
		return "user " + user.Name, false
	}
	if _, err := b.Authn.Authenticate(r.Context(), requestToken(r), r.RemoteAddr); err == nil {
		return "user " + user.Name, false
	}
	sum := sha256.Sum256([]byte(SessionKey(r)))
	return "session " + string(sum[:]), true
}
