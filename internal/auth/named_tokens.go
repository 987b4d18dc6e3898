package auth

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Scope limits what a token may be used for, in addition to the permissions of its user.
type Scope string

// Token scopes.
const (
	ScopeAll     Scope = "all"     // everything that the user may do
	ScopeMetrics Scope = "metrics" // read metrics only
)

// Covers reports whether a token with scope s may use a route that requires the scope need.
// A scope that this release does not know covers nothing.
func (s Scope) Covers(need Scope) bool {
	return s == ScopeAll || s == ScopeMetrics && need == ScopeMetrics
}

// Limits for named tokens.
const (
	DefaultTokenLifetime = 365 * 24 * time.Hour
	MaxTokenLifetime     = 3650 * 24 * time.Hour
	maxNamedTokens       = 100 // per user
	maxTokenName         = 64
)

// namedTokenPrefix lets people and secret scanners recognize a named token.
const namedTokenPrefix = "gpcs_"

// ErrInvalidToken is wrapped by the error returned for a rejected request to create a named token.
var ErrInvalidToken = errors.New("cannot create the token")

// TokenSpec describes a named token that is to be created.
type TokenSpec struct {
	Name, User string
	Scope      Scope
	Lifetime   time.Duration
}

func (spec TokenSpec) validate() error {
	invalid := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("._-", r)
	}
	switch {
	case spec.Name == "" || len(spec.Name) > maxTokenName || spec.Name[0] == '-' || strings.ContainsFunc(spec.Name, invalid):
		return fmt.Errorf("invalid name: use 1 to %d letters, digits, '.', '_' or '-', and do not start with '-'", maxTokenName)
	case spec.Scope != ScopeAll && spec.Scope != ScopeMetrics:
		return fmt.Errorf("invalid scope: use '%s' or '%s'", ScopeMetrics, ScopeAll)
	case spec.Lifetime < time.Second || spec.Lifetime > MaxTokenLifetime:
		return fmt.Errorf("invalid lifetime: the minimum is 1 second and the maximum is %d days", MaxTokenLifetime/(24*time.Hour))
	}
	return nil
}

// IssueNamedToken creates a named token. Only its digest is stored, so it cannot be shown again.
func (a *Authenticator) IssueNamedToken(spec TokenSpec) (string, TokenInfo, error) {
	if err := spec.validate(); err != nil {
		return "", TokenInfo{}, fmt.Errorf("%w: %w", ErrInvalidToken, err)
	}
	account, err := a.newTokenOwner(spec.User)
	if err != nil {
		return "", TokenInfo{}, fmt.Errorf("%w for user %q: %w", ErrInvalidToken, spec.User, err)
	}
	now := a.now().UTC().Truncate(time.Second)
	token := namedTokenPrefix + rand.Text()
	record := tokenRecord{Name: spec.Name, User: spec.User, Scope: spec.Scope, Created: now, Expires: now.Add(spec.Lifetime),
		Stamp: account.identityStamp()}
	err = a.Tokens.update(func(s *tokenSet) error {
		s.revoke(func(i TokenInfo) bool { return i.Kind == KindNamed && !now.Before(i.Expires) })
		own := slices.DeleteFunc(s.list(), func(i TokenInfo) bool { return i.Kind != KindNamed || i.User != spec.User })
		switch {
		case slices.ContainsFunc(own, func(i TokenInfo) bool { return i.Name == spec.Name }):
			return fmt.Errorf("%w: user %q already has a token named '%s'. Revoke it, or choose another name",
				ErrInvalidToken, spec.User, spec.Name)
		case len(own) >= maxNamedTokens:
			return fmt.Errorf("%w: user %q already has %d named tokens. Revoke one of them", ErrInvalidToken, spec.User, len(own))
		}
		s.Tokens[digestOf(token)] = record
		return nil
	})
	if err != nil {
		return "", TokenInfo{}, err
	}
	return token, record.namedInfo(digestOf(token)), nil
}

func (r tokenRecord) namedInfo(digest string) TokenInfo {
	return TokenInfo{ID: digest[:min(len(digest), tokenIDLength)], Kind: KindNamed, Name: r.Name, User: r.User, Scope: r.Scope,
		Created: r.Created, Expires: r.Expires, LastUsed: r.lastUsedSince(r.Created), digest: digest}
}
