package auth

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-crypt/crypt"
	"github.com/go-crypt/crypt/algorithm/bcrypt"
	"github.com/go-crypt/crypt/algorithm/scrypt"
	"github.com/go-crypt/crypt/algorithm/shacrypt"

	"gpcs/internal/base/paths"
)

// ErrRefused is wrapped by every error that denies a login.
var ErrRefused = errors.New("refused")

// MaxPassword is the maximum password length in bytes. Longer passwords are rejected without being checked.
const MaxPassword = 512

// Passwords verifies the passwords of system accounts. Create it with NewPasswords; the zero value is not usable.
type Passwords struct {
	root    paths.Root
	decoder *crypt.Decoder
	limiter limiter
	slots   chan struct{}
	now     func() time.Time
	sleep   func(context.Context, time.Duration) bool
}

// NewPasswords returns a Passwords for the account files under root. It supports yescrypt, sha512crypt, sha256crypt and
// bcrypt hashes. now returns the current time. sleep is ctxtime.Sleep, except in tests.
func NewPasswords(root paths.Root, now func() time.Time, sleep func(context.Context, time.Duration) bool) (*Passwords, error) {
	d := crypt.NewDecoder()
	if err := errors.Join(scrypt.RegisterDecoderYescrypt(d), shacrypt.RegisterDecoder(d), bcrypt.RegisterDecoder(d)); err != nil {
		return nil, err
	}
	// Computing a hash takes about 100 ms of CPU time, so allow at most two at a time.
	return &Passwords{root: root, decoder: d, slots: make(chan struct{}, 2), now: now, sleep: sleep}, nil
}

// Refusal is the error that Check returns. It is for the log: a client must not learn whether the name or the
// password was wrong. Its text never contains the submitted user name or password.
type Refusal struct {
	// Account is the user name, and is set only if the account exists. An unknown name could be a mistyped password.
	Account string
	// RetryAfter is set if the password was not checked, because the source had too many failed attempts. It is safe to
	// send to the client.
	RetryAfter time.Duration
	Reason     error
}

// Error returns the reason.
func (r *Refusal) Error() string { return ErrRefused.Error() + ": " + r.Reason.Error() }

// Unwrap returns ErrRefused and the reason.
func (r *Refusal) Unwrap() []error { return []error{ErrRefused, r.Reason} }

// Check returns nil if the user is in haclient, the password is correct, and the account is neither locked nor
// expired. Otherwise it returns a *Refusal. source is the caller's address, "ip:port".
func (p *Passwords) Check(ctx context.Context, user, password, source string) error {
	key := sourceOf(source)
	wait, ok := p.limiter.begin(key, p.now())
	if !ok {
		return &Refusal{RetryAfter: max(time.Second, p.Wait(source)), Reason: errTooManyAttempts}
	}
	if wait > 0 && !p.sleep(ctx, wait) {
		return &Refusal{Reason: ctx.Err()}
	}
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-ctx.Done():
		return &Refusal{Reason: ctx.Err()}
	}
	shadow, err := readShadow(p.root, user)
	if err != nil {
		return &Refusal{Reason: err}
	}
	if shadow != nil {
		err = p.checkLocal(user, password, shadow)
	} else {
		err = p.checkDirectory(ctx, user, password, source)
	}
	switch {
	case errors.Is(err, errUnknownUser):
		return &Refusal{Reason: err}
	case err != nil:
		return &Refusal{Account: user, Reason: err}
	}
	p.limiter.succeeded(key)
	return nil
}

// Wait returns how long the next login attempt from source would be delayed.
func (p *Passwords) Wait(source string) time.Duration {
	return p.limiter.wait(sourceOf(source), p.now())
}

var (
	errWrongPassword   = errors.New("wrong password")
	errTooManyAttempts = errors.New("too many failed attempts from this address")
)

func hasValidLength(password string) bool { return password != "" && len(password) <= MaxPassword }

// checkLocal checks the password of a user who is in /etc/shadow.
func (p *Passwords) checkLocal(user, password string, shadow *shadowEntry) error {
	if !hasValidLength(password) {
		return errWrongPassword
	}
	if _, err := localAccount(p.root, user, shadow, p.now()); err != nil {
		p.spendHashTime(password)
		return err
	}
	return p.compare(shadow.hash, password)
}

// checkDirectory checks the password of a user who is not in /etc/shadow through PAM. Only members of haclient reach
// PAM, so that nobody can use gpcsd to probe or lock out other directory accounts.
func (p *Passwords) checkDirectory(ctx context.Context, user, password, source string) error {
	if _, err := findUser(p.root, user); err != nil {
		p.spendHashTime(password)
		if !errors.Is(err, errUnknownUser) {
			err = fmt.Errorf("%w: %w", errUnknownUser, err) // so that the name stays out of the log
		}
		return err
	}
	if _, err := directoryAccount(p.root, user, p.now()); err != nil {
		p.spendHashTime(password)
		return err
	}
	if !hasValidLength(password) {
		return errWrongPassword
	}
	return runPAM(ctx, p.root, pamRequest{user: user, password: password, remoteHost: remoteHostOf(source)})
}

func (p *Passwords) compare(hash, password string) error {
	digest, err := p.decoder.Decode(hash)
	if err != nil {
		return errors.New("the password in /etc/shadow has a format that is not supported " +
			"(supported formats: yescrypt, sha512crypt, sha256crypt, bcrypt). Set it again with passwd")
	}
	match, err := digest.MatchBytesAdvanced([]byte(password))
	if err == nil && !match {
		return errWrongPassword
	}
	return err
}

// spendHashTime computes a hash, so that refusing an account takes as long as refusing a password.
func (p *Passwords) spendHashTime(password string) {
	if hasValidLength(password) {
		_ = p.compare(p.dummyHash(), password)
	}
}

// dummyHash returns the hash that spendHashTime compares against. It uses hacluster's hash if possible, so that the
// timing matches a real check, and otherwise a hash that no password matches.
func (p *Passwords) dummyHash() string {
	if e, err := readShadow(p.root, Superuser); err == nil && e != nil && e.checkUsable(p.now()) == nil {
		if _, err := p.decoder.Decode(e.hash); err == nil {
			return e.hash
		}
	}
	return "$y$j9T$........................$..........................................."
}
