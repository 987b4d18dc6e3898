package rest

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"gpcs/internal/admin/authsync"
	"gpcs/internal/api"
	"gpcs/internal/auth"
)

func describeToken(i auth.TokenInfo) api.Token {
	return api.Token{ID: i.ID, Kind: i.Kind, Name: i.Name, User: i.User, Scope: string(i.Scope), Source: i.Source,
		Created: i.Created, Expires: i.Expires, LastUsed: i.LastUsed}
}

func describeTokens(list []auth.TokenInfo) []api.Token {
	tokens := []api.Token{}
	for _, i := range list {
		tokens = append(tokens, describeToken(i))
	}
	return tokens
}

// visibleTokens returns the tokens that a user may list and revoke: all tokens if the user has the full permission, and
// otherwise only the user's own.
func (s *Server) visibleTokens(user auth.User) ([]auth.TokenInfo, error) {
	list, err := s.Authn.Tokens.List()
	if !s.Allowed(user, auth.Full) {
		list = slices.DeleteFunc(list, func(i auth.TokenInfo) bool { return i.User != user.Name })
	}
	return list, err
}

func (s *Server) listTokens(w http.ResponseWriter, _ *http.Request, user auth.User) error {
	list, err := s.visibleTokens(user)
	if err == nil {
		writeJSON(w, http.StatusOK, api.TokenList{Tokens: describeTokens(list)})
	}
	return err
}

// createToken creates a named token. Only superusers may call it: a named token outlives a password change, so a user
// who could create one could also keep access with a stolen password.
func (s *Server) createToken(r *http.Request, user auth.User, request api.CreateTokenRequest) (any, error) {
	spec := auth.TokenSpec{Name: request.Name, User: cmp.Or(request.User, auth.Superuser), Scope: auth.Scope(request.Scope),
		Lifetime: auth.DefaultTokenLifetime}
	if seconds := request.LifetimeSeconds; seconds != nil {
		// Clamp the value to prevent an overflow. A value that is out of range stays out of range, and is rejected
		// later.
		spec.Lifetime = time.Duration(min(max(*seconds, 0), int64(auth.MaxTokenLifetime/time.Second)+1)) * time.Second
	}
	secret, info, err := s.Authn.IssueNamedToken(spec)
	if errors.Is(err, auth.ErrInvalidToken) {
		return nil, &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	if err != nil {
		return nil, err
	}
	s.Log.Info("token created", "id", info.ID, "name", info.Name, "owner", info.User, "scope", info.Scope, "expires", info.Expires,
		"user", user.Name, "from", r.RemoteAddr)
	return api.CreatedToken{Secret: secret, Token: describeToken(info)}, nil
}

func (s *Server) revokeTokens(r *http.Request, user auth.User, request api.RevokeTokensRequest) (any, error) {
	if request.User != "" && request.User != user.Name {
		if err := s.Authorize(user, auth.Full); err != nil {
			return nil, err
		}
	}
	if err := s.Syncer.MarkNodeToken(); err != nil { // a damaged configuration must not prevent a revocation
		s.Log.Warn("failed to identify the node token", "err", err)
	}
	visible, err := s.visibleTokens(user)
	if err != nil {
		return nil, err
	}
	ids, err := selectTokens(visible, request)
	if err != nil {
		return nil, err
	}
	revoked, err := s.Authn.Tokens.Revoke(func(i auth.TokenInfo) bool { return ids[i.ID] })
	if err != nil {
		return nil, err
	}
	for _, i := range revoked {
		s.Log.Info("token revoked", "id", i.ID, "owner", i.User, "user", user.Name, "from", r.RemoteAddr)
	}
	result := api.RevokedTokens{Tokens: describeTokens(revoked)}
	if len(request.Tokens) == 0 {
		result.Sessions = s.Sessions.CloseUser(request.User)
	}
	return result, nil
}

// selectTokens returns the IDs of the tokens that a request selects.
func selectTokens(list []auth.TokenInfo, request api.RevokeTokensRequest) (map[string]bool, error) {
	if request.User == "" && len(request.Tokens) == 0 {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "no token was specified. Specify an ID, a name or a user"}
	}
	ids := map[string]bool{}
	matches := map[string][]string{} // token IDs, indexed by both ID and name
	for _, i := range list {
		if request.User != "" && i.User != request.User {
			continue
		}
		if len(request.Tokens) == 0 && i.Kind != auth.KindNode {
			ids[i.ID] = true
		}
		matches[i.ID] = append(matches[i.ID], i.ID)
		if i.Name != "" {
			matches[i.Name] = append(matches[i.Name], i.ID)
		}
	}
	for n, key := range request.Tokens {
		switch found := slices.Compact(matches[key]); len(found) {
		case 0: // do not echo the argument, because it may be a secret token
			return nil, &api.Error{Code: api.CodeNotFound, Message: fmt.Sprintf(
				"argument %d is not the ID or name of a token on this node, so nothing was revoked. See 'pcs pcsd token list'", n+1)}
		case 1:
			ids[found[0]] = true
		default:
			return nil, &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf(
				"several tokens are named '%s', so nothing was revoked. Specify the ID", key)}
		}
	}
	return ids, nil
}

func (s *Server) rotateToken(w http.ResponseWriter, r *http.Request, user auth.User) error {
	s.Log.Info("node token rotation requested", "user", user.Name, "from", r.RemoteAddr)
	unreached, err := s.Syncer.Rotate(r.Context())
	if errors.Is(err, authsync.ErrNotInCluster) {
		return &api.Error{Code: api.CodeInvalid, Message: err.Error() + ", so it has no node token. " +
			"Use 'pcs host auth' and 'pcs pcsd token revoke' instead"}
	}
	if err == nil {
		writeJSON(w, http.StatusOK, api.RotatedToken{Unreached: append([]string{}, unreached...)})
	}
	return err
}
