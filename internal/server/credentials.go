package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/authsync"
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

// visibleTokens returns the tokens that a user may list and revoke: all with the full permission, else the user's own.
func (s *Server) visibleTokens(user auth.User) ([]auth.TokenInfo, error) {
	list, err := s.authn.Tokens.List()
	if !s.allowed(user, auth.Full) {
		list = slices.DeleteFunc(list, func(i auth.TokenInfo) bool { return i.User != user.Name })
	}
	return list, err
}

func (s *Server) listTokens(w http.ResponseWriter, _ *http.Request, user auth.User) error {
	list, err := s.visibleTokens(user)
	if err == nil {
		answerJSON(w, http.StatusOK, api.TokenList{Tokens: describeTokens(list)})
	}
	return err
}

// createToken is for superusers only. A named token outlives a password change, so a user who could create one
// could also keep access with a stolen password.
func (s *Server) createToken(r *http.Request, user auth.User, request api.CreateTokenRequest) (any, error) {
	spec := auth.TokenSpec{Name: request.Name, User: cmp.Or(request.User, auth.Superuser), Scope: auth.Scope(request.Scope),
		Lifetime: auth.DefaultTokenLifetime}
	if seconds := request.LifetimeSeconds; seconds != nil {
		// Clamping prevents an overflow, and leaves values that are out of range invalid.
		spec.Lifetime = time.Duration(min(max(*seconds, 0), int64(auth.MaxTokenLifetime/time.Second)+1)) * time.Second
	}
	secret, info, err := s.authn.IssueNamedToken(r.Context(), spec)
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
		if err := s.authorize(user, auth.Full); err != nil {
			return nil, err
		}
	}
	if err := s.syncer.MarkNodeToken(); err != nil { // a damaged configuration must not prevent a revocation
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
	revoked, err := s.authn.Tokens.Revoke(func(i auth.TokenInfo) bool { return ids[i.ID] })
	if err != nil {
		return nil, err
	}
	for _, i := range revoked {
		s.Log.Info("token revoked", "id", i.ID, "owner", i.User, "user", user.Name, "from", r.RemoteAddr)
	}
	result := api.RevokedTokens{Tokens: describeTokens(revoked)}
	if len(request.Tokens) == 0 {
		result.Sessions = s.sessions.CloseUser(request.User)
	}
	return result, nil
}

// selectTokens returns the IDs of the tokens that a request selects.
func selectTokens(list []auth.TokenInfo, request api.RevokeTokensRequest) (map[string]bool, error) {
	if request.User == "" && len(request.Tokens) == 0 {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "no token is selected. Specify an ID, a name or a user"}
	}
	ids := map[string]bool{}
	matches := map[string][]string{} // IDs by ID and by name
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
		case 0: // the key is not repeated, because it may be a token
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
	unreached, err := s.syncer.Rotate(r.Context())
	if errors.Is(err, authsync.ErrNotInCluster) {
		return &api.Error{Code: api.CodeInvalid, Message: err.Error() + ", so it has no node token. " +
			"Use 'pcs host auth' and 'pcs pcsd token revoke' instead"}
	}
	if err == nil {
		answerJSON(w, http.StatusOK, api.RotatedToken{Unreached: append([]string{}, unreached...)})
	}
	return err
}

const (
	certificateCheckInterval = time.Hour
	// certificateWarningTime is how long before its expiry a certificate that was not renewed is reported.
	certificateWarningTime = 30 * 24 * time.Hour
	topicCertificateExpiry = "certificate expiry"
)

// initCredentials sets up what MaintainCredentials and the token routes need.
func (s *Server) initCredentials() {
	if s.Warn == nil {
		s.Warn = func(string, string) {}
	}
	s.certificate.Store(&s.Certificate)
	s.syncer = authsync.New(authsync.Options{Root: s.Root, Tokens: s.authn.Tokens, Log: s.Log, Now: s.Now, Warn: s.Warn,
		NodeName: func() string { return s.Cluster.State().Node }, Certificate: s.certificate.Load})
}

// MaintainCredentials renews the node's certificate, and keeps known hosts and permissions in sync with the other
// nodes, until ctx is done.
func (s *Server) MaintainCredentials(ctx context.Context) {
	s.renewCertificate() // first, so that the first round sends the new pin
	var syncing sync.WaitGroup
	defer syncing.Wait()
	syncing.Go(func() { s.syncer.Run(ctx) })
	ticker := time.NewTicker(certificateCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			s.renewCertificate()
		}
	}
}

// renewCertificate renews the certificate if that is due, and otherwise warns if it expires soon.
func (s *Server) renewCertificate() {
	renewed, err := auth.RenewCertificate(s.Root, s.certificate.Load(), s.Now())
	if renewed != nil {
		s.certificate.Store(renewed)
		s.Log.Info("TLS certificate renewed", "expires", renewed.Leaf.NotAfter)
	}
	warning := ""
	switch leaf := s.certificate.Load().Leaf; {
	case err != nil:
		warning = fmt.Sprintf("The TLS certificate of this node cannot be renewed: %v. gpcsd tries again every hour", err)
	case leaf != nil && leaf.NotAfter.Sub(s.Now()) < certificateWarningTime:
		warning = fmt.Sprintf("The TLS certificate that was installed on this node is valid only until %s. "+
			"Replace it with 'pcs pcsd certkey'", leaf.NotAfter.UTC().Format(time.DateOnly))
	}
	s.Warn(topicCertificateExpiry, warning)
}
