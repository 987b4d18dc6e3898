package auth

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"gpcs/internal/base/paths"
)

// Credential is the user and scope of a valid token.
type Credential struct {
	User  User
	Scope Scope
}

// ErrUnknownToken is returned for a token that this node has not issued, or has revoked.
var ErrUnknownToken = errors.New("unknown token")

var (
	errTokenExpired   = errors.New("the token has expired")
	errAccountChanged = errors.New("the password or the user ID has changed")
	errNotInGroup     = errors.New("the user is not in group " + Group)
)

// directoryCacheTime is how long the state of a directory account is cached. Each lookup runs several commands.
const directoryCacheTime = 5 * time.Second

// Authenticator validates tokens and sessions against the current state of their users' accounts.
type Authenticator struct {
	Tokens *Tokens

	root paths.Root
	now  func() time.Time

	lookups   singleflight.Group
	mu        sync.Mutex
	directory map[directoryKey]cachedAccount
}

// directoryKey identifies the result of an account check. PAM's rules may depend on the client's address.
type directoryKey struct{ user, remoteHost string }

type cachedAccount struct {
	account account
	err     error
	at      time.Time
}

// NewAuthenticator returns an Authenticator for the tokens and accounts under root.
func NewAuthenticator(root paths.Root, now func() time.Time) *Authenticator {
	return &Authenticator{Tokens: NewTokens(root.PcsUsers()), root: root, now: now, directory: map[directoryKey]cachedAccount{}}
}

// Authenticate returns the user and the scope of a token. The token must be known and not expired. Its user must exist,
// be in haclient and be neither locked nor expired. A login token also becomes invalid when the password changes. See
// tokenOwner for the exception that applies to hacluster. source is the client's "ip:port". Errors are for the log, not
// for the client.
func (a *Authenticator) Authenticate(ctx context.Context, token, source string) (Credential, error) {
	if token == "" || len(token) > MaxToken {
		return Credential{}, ErrUnknownToken
	}
	digest := digestOf(token)
	record, err := a.Tokens.find(digest)
	if err != nil {
		return Credential{}, err
	}
	named := record.Name != ""
	owner, err := a.tokenOwner(ctx, record.User, source)
	switch {
	case err != nil:
	case named && !a.now().Before(record.Expires):
		err = errTokenExpired
	case named && record.Stamp != owner.identityStamp(), !named && record.Stamp != "" && record.Stamp != owner.passwordStamp():
		err = errAccountChanged
	}
	if err != nil {
		return Credential{}, fmt.Errorf("token %s of user %q: %w", digest[:tokenIDLength], record.User, err)
	}
	a.Tokens.markUsed(digest, a.now())
	return Credential{User: owner.User, Scope: record.Scope}, nil
}

// find returns the record of the token with the given digest. It sets User and Scope even for a login token.
func (t *Tokens) find(digest string) (tokenRecord, error) {
	logins, err := t.logins.load()
	if err != nil {
		return tokenRecord{}, err
	}
	user, isLogin := logins.users[digest]
	if user == Superuser { // hacluster tokens need no record, so node tokens still work if the state file is damaged
		return tokenRecord{User: user, Scope: ScopeAll}, nil
	}
	state, err := t.state.load()
	if err != nil {
		return tokenRecord{}, err
	}
	switch record := state.Tokens[digest]; {
	case record.Name != "":
		return record, nil
	case isLogin:
		return tokenRecord{User: user, Scope: ScopeAll, Stamp: record.Stamp}, nil
	}
	return tokenRecord{}, ErrUnknownToken
}

// IssueLoginToken issues a token to a user whose password has been checked. source is the client's "ip:port".
func (a *Authenticator) IssueLoginToken(ctx context.Context, user, source string) (string, error) {
	record := tokenRecord{Source: sourceOf(source)}
	if user != Superuser {
		var err error
		if record.Stamp, err = a.LoginStamp(ctx, user, source); err != nil {
			return "", err
		}
	}
	token := NewUUID()
	return token, a.Tokens.update(func(s *tokenSet) error {
		s.addLogin(user, token, record, a.now())
		return nil
	})
}

// LoginStamp returns a digest of the current state of the user's account. A login stores it, and becomes invalid if the
// digest changes.
func (a *Authenticator) LoginStamp(ctx context.Context, user, source string) (string, error) {
	a.mu.Lock()
	// The password may have been changed a moment ago.
	maps.DeleteFunc(a.directory, func(key directoryKey, _ cachedAccount) bool { return key.user == user })
	a.mu.Unlock()
	account, err := a.activeAccount(ctx, user, source)
	return account.passwordStamp(), err
}

// ValidateLogin returns the user of a session if the user could still log in with the same password.
// stamp is the result of LoginStamp at the time of the login. There is no exception for hacluster.
func (a *Authenticator) ValidateLogin(ctx context.Context, user, stamp, source string) (User, error) {
	account, err := a.activeAccount(ctx, user, source)
	if err != nil {
		return User{}, err
	}
	if account.passwordStamp() != stamp {
		return User{}, errAccountChanged
	}
	return account.User, nil
}

// tokenOwner returns the account of a user who may use tokens.
//
// For hacluster, the shadow entry is ignored. Nodes manage each other with hacluster's tokens, and it is common
// to reset its password on every automation run, or to lock the account after the cluster has been set up.
func (a *Authenticator) tokenOwner(ctx context.Context, name, source string) (account, error) {
	if name != Superuser {
		return a.activeAccount(ctx, name, source)
	}
	return memberAccount(a.root, name)
}

// newTokenOwner is like tokenOwner, but does not call PAM, because the clients of a new named token are not known.
func (a *Authenticator) newTokenOwner(name string) (account, error) {
	if name == Superuser {
		return memberAccount(a.root, name)
	}
	shadow, err := readShadow(a.root, name)
	if err != nil {
		return account{}, err
	}
	if shadow != nil {
		return localAccount(a.root, name, shadow, a.now())
	}
	return directoryAccount(a.root, name, a.now())
}

// activeAccount returns the account of a user who may log in now from source, a client's "ip:port".
func (a *Authenticator) activeAccount(ctx context.Context, name, source string) (account, error) {
	shadow, err := readShadow(a.root, name)
	if err != nil {
		return account{}, err
	}
	if shadow != nil {
		return localAccount(a.root, name, shadow, a.now())
	}
	key := directoryKey{name, remoteHostOf(source)}
	// The result is shared with other requests, so it must not depend on this request's cancellation.
	result, _, _ := a.lookups.Do(key.remoteHost+" "+name, func() (any, error) {
		return a.cachedDirectoryAccount(context.WithoutCancel(ctx), key), nil
	})
	cached := result.(cachedAccount)
	return cached.account, cached.err
}

func (a *Authenticator) cachedDirectoryAccount(ctx context.Context, key directoryKey) cachedAccount {
	a.mu.Lock()
	maps.DeleteFunc(a.directory, func(_ directoryKey, c cachedAccount) bool {
		return a.now().Sub(c.at).Abs() >= directoryCacheTime
	})
	cached, ok := a.directory[key]
	a.mu.Unlock()
	if ok {
		return cached
	}
	if cached.account, cached.err = directoryAccount(a.root, key.user, a.now()); cached.err == nil {
		cached.err = recheckPAMAccount(ctx, a.root, key.user, key.remoteHost)
	}
	cached.at = a.now()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.directory[key] = cached
	return cached
}

// account is a user with the user ID and password hash that are used to validate tokens and sessions.
type account struct {
	User
	uid  string
	hash string // password hash; empty if the name service does not reveal it
}

// identityStamp returns a digest that changes if the user name is reassigned to another user ID.
func (a account) identityStamp() string { return digestOf(a.uid) }

// passwordStamp returns a digest that changes whenever the password is set. The digest does not help to guess the
// password, because the salt of the hash cannot be recovered from it.
func (a account) passwordStamp() string { return digestOf(a.uid + ":" + a.hash) }

// localAccount validates a user who has an entry in /etc/shadow.
func localAccount(root paths.Root, name string, shadow *shadowEntry, now time.Time) (account, error) {
	if err := shadow.checkUsable(now); err != nil {
		return account{}, err
	}
	found, err := memberAccount(root, name)
	found.hash = shadow.hash
	return found, err
}
