package auth

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"time"
)

// MaxToken is the maximum token length in bytes, as in pcsd.
const MaxToken = 512

// maxLoginTokens is the limit on login tokens per user. At the limit, each new token evicts an old one.
const maxLoginTokens = 100

// tokenIDLength is the number of hexadecimal digits of a token's digest that identify it in lists.
const tokenIDLength = 12

// Kinds of tokens.
const (
	KindLogin = "login" // issued for a password
	KindNode  = "node"  // a login token that the cluster's nodes share in known-hosts
	KindNamed = "named" // created with a name, a scope and an expiry time
)

// TokenInfo describes a token without revealing it.
type TokenInfo struct {
	ID, Kind, Name, User string
	Scope                Scope
	Source               string // the address that the login came from, if known
	// Expires is zero for login tokens. LastUsed is rounded down to the hour, but not to before Created. It is zero if
	// unknown.
	Created, Expires, LastUsed time.Time

	digest string
}

// Create issues a login token that is not tied to the user's password.
func (t *Tokens) Create(user string, now time.Time) (string, error) {
	token := NewUUID()
	return token, t.Add(user, token, now)
}

// Add saves a login token that was generated elsewhere.
func (t *Tokens) Add(user, token string, now time.Time) error {
	return t.update(func(s *tokenSet) error {
		s.addLogin(user, token, tokenRecord{}, now)
		return nil
	})
}

// addLogin adds a login token, replacing an entry with the same token. If the user is at the limit, it revokes
// exactly one other token. An oversized file from an earlier release therefore stops growing, but is not purged.
func (s *tokenSet) addLogin(user, token string, record tokenRecord, now time.Time) {
	digest := digestOf(token)
	record.Node = record.Node || s.Tokens[digest].Node
	s.logins = slices.DeleteFunc(s.logins, func(e loginEntry) bool { return e.Token == token })
	own := slices.DeleteFunc(s.list(), func(i TokenInfo) bool { return i.User != user || i.Kind == KindNamed })
	if len(own) >= maxLoginTokens {
		victim := evictionCandidate(own)
		s.revoke(func(i TokenInfo) bool { return i.digest == victim })
	}
	s.logins = append(s.logins, loginEntry{now.UTC().Format(creationDateLayout), token, user})
	if record == (tokenRecord{}) {
		delete(s.Tokens, digest)
	} else {
		s.Tokens[digest] = record
	}
}

// evictionCandidate finds the source address with the most tokens, and returns the digest of its least recently used
// token. A script that logs in on every run therefore evicts only its own tokens. All node tokens count as one source.
// The current node token is in constant use, so it is the last of them to be evicted.
func evictionCandidate(tokens []TokenInfo) string {
	source := func(i TokenInfo) string {
		if i.Kind == KindNode {
			return KindNode
		}
		return i.Source
	}
	active := func(i TokenInfo) int64 {
		if i.LastUsed.IsZero() {
			return i.Created.Unix()
		}
		return i.LastUsed.Truncate(lastUsedResolution).Add(lastUsedResolution).Unix()
	}
	count := map[string]int{}
	for _, i := range tokens {
		count[source(i)]++
	}
	return slices.MinFunc(tokens, func(a, b TokenInfo) int {
		return cmp.Or(cmp.Compare(count[source(b)], count[source(a)]), cmp.Compare(active(a), active(b)))
	}).digest
}

// List returns all tokens, oldest first.
func (t *Tokens) List() ([]TokenInfo, error) {
	set, err := t.read()
	if err != nil {
		return nil, err
	}
	return set.list(), nil
}

func (s *tokenSet) list() []TokenInfo {
	var list []TokenInfo
	for _, e := range s.logins {
		digest := digestOf(e.Token)
		r := s.Tokens[digest]
		created, _ := time.Parse(creationDateLayout, e.CreationDate) // an unreadable date is shown as unknown
		info := TokenInfo{ID: digest[:tokenIDLength], Kind: KindLogin, User: e.Username, Scope: ScopeAll, Source: r.Source,
			Created: created.UTC(), LastUsed: r.lastUsedSince(created.UTC()), digest: digest}
		if r.Node {
			info.Kind = KindNode
		}
		list = append(list, info)
	}
	for digest, r := range s.Tokens {
		if r.Name != "" {
			list = append(list, r.namedInfo(digest))
		}
	}
	slices.SortStableFunc(list, func(a, b TokenInfo) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name))
	})
	return list
}

// Revoke revokes the tokens that match, and returns them.
func (t *Tokens) Revoke(match func(TokenInfo) bool) (revoked []TokenInfo, err error) {
	err = t.update(func(s *tokenSet) error {
		revoked = s.revoke(match)
		return nil
	})
	return revoked, err
}

func (s *tokenSet) revoke(match func(TokenInfo) bool) (revoked []TokenInfo) {
	digests := map[string]bool{}
	for _, info := range s.list() {
		if !match(info) {
			continue
		}
		revoked, digests[info.digest] = append(revoked, info), true
		if info.Kind == KindNamed {
			delete(s.Tokens, info.digest)
		}
	}
	s.logins = slices.DeleteFunc(s.logins, func(e loginEntry) bool { return digests[digestOf(e.Token)] })
	return revoked
}

// Remove revokes the given tokens, or all tokens if none is given. It returns those that did not exist.
func (t *Tokens) Remove(tokens ...string) (missing []string, err error) {
	revoked, err := t.Revoke(func(i TokenInfo) bool { return len(tokens) == 0 || slices.ContainsFunc(tokens, i.describes) })
	if err != nil {
		return nil, err
	}
	for _, token := range tokens {
		if !slices.ContainsFunc(revoked, func(i TokenInfo) bool { return i.describes(token) }) {
			missing = append(missing, token)
		}
	}
	return missing, nil
}

func (i TokenInfo) describes(token string) bool { return i.digest == digestOf(token) }

// NewUUID returns a random version 4 UUID in text form.
func NewUUID() string {
	var b [16]byte
	_, _ = rand.Read(b[:])
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
