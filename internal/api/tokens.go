package api

import "time"

// Paths of the token endpoints. They apply only to the tokens of the node that receives the request.
const (
	PathTokens       = "/api/gpcs/v1/tokens"        // GET: TokenList; POST CreateTokenRequest -> CreatedToken
	PathRevokeTokens = "/api/gpcs/v1/tokens/revoke" // POST RevokeTokensRequest -> RevokedTokens
	PathRotateToken  = "/api/gpcs/v1/tokens/rotate" // POST: RotatedToken
)

// Token describes a token without revealing it.
type Token struct {
	ID    string `json:"id"`
	Kind  string `json:"kind"` // "login", "node" or "named"
	Name  string `json:"name,omitempty"`
	User  string `json:"user"`
	Scope string `json:"scope"`
	// Source is the address that the login came from, if it is known.
	Source  string    `json:"source,omitempty"`
	Created time.Time `json:"created,omitzero"`
	Expires time.Time `json:"expires,omitzero"`
	// LastUsed is rounded down to the hour, but not to before Created.
	LastUsed time.Time `json:"last_used,omitzero"`
}

// TokenList holds the tokens that the caller may see, oldest first.
type TokenList struct {
	Tokens []Token `json:"tokens"`
}

// CreateTokenRequest asks for a named token.
type CreateTokenRequest struct {
	Name  string `json:"name"`
	Scope string `json:"scope"`          // "metrics" or "all"
	User  string `json:"user,omitempty"` // default: hacluster
	// LifetimeSeconds is the time until the token expires. The default is 365 days.
	LifetimeSeconds *int64 `json:"lifetime_seconds,omitempty"`
}

// CreatedToken is the response to a CreateTokenRequest. No other response contains the secret token value.
type CreatedToken struct {
	Secret string `json:"secret"`
	Token  Token  `json:"token"`
}

// RevokeTokensRequest selects tokens. If both fields are set, a token must match both.
type RevokeTokensRequest struct {
	// Tokens holds IDs or names. Each must match exactly one token.
	Tokens []string `json:"tokens,omitempty"`
	// User, if Tokens is empty, selects all tokens and web UI sessions of that user, except node tokens.
	User string `json:"user,omitempty"`
}

// RevokedTokens lists the revoked tokens.
type RevokedTokens struct {
	Tokens   []Token `json:"tokens"`
	Sessions int     `json:"sessions"`
}

// RotatedToken is the result of rotating the node token.
type RotatedToken struct {
	// Unreached names the nodes that do not have the new token yet. gpcsd keeps trying to send it.
	Unreached []string `json:"unreached"`
}
