package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"sync"
	"time"
)

// Bounds of sessions. SessionIdle is how long one lasts without use where nothing else is set.
const (
	SessionIdle     = time.Hour
	sessionLife     = 12 * time.Hour
	sessionsAUser   = 10
	sessionsAtAll   = 200
	sessionKeyBytes = 32
)

// Sessions are the logins of browsers. They are in memory alone, without the keys that open
// them, and end with the daemon.
type Sessions struct {
	idle time.Duration
	now  func() time.Time

	mu  sync.Mutex
	all map[[sha256.Size]byte]*session
}

type session struct {
	user         string
	stamp        string // see Authenticator.LoginStamp
	opened, used time.Time
}

// NewSessions returns none. idle is how long one lasts without use, now the clock.
func NewSessions(idle time.Duration, now func() time.Time) *Sessions {
	return &Sessions{idle: idle, now: now, all: map[[sha256.Size]byte]*session{}}
}

// Open begins a session and returns the key to it. Where a user, or all together, have too many
// the one that was not used for longest ends.
func (s *Sessions) Open(user, stamp string) string {
	secret := make([]byte, sessionKeyBytes)
	_, _ = rand.Read(secret) // it never fails
	key := base64.RawURLEncoding.EncodeToString(secret)
	s.mu.Lock()
	defer s.mu.Unlock()
	for hash, k := range s.all {
		if s.over(k) {
			delete(s.all, hash)
		}
	}
	s.bound(sessionsAUser, func(k *session) bool { return k.user == user })
	s.bound(sessionsAtAll, func(*session) bool { return true })
	s.all[sha256.Sum256([]byte(key))] = &session{user: user, stamp: stamp, opened: s.now(), used: s.now()}
	return key
}

// bound leaves room for one more of a kind. The lock is held.
func (s *Sessions) bound(limit int, kind func(*session) bool) {
	var oldest [sha256.Size]byte
	count := 0
	for hash, k := range s.all {
		if !kind(k) {
			continue
		}
		if count++; count == 1 || k.used.Before(s.all[oldest].used) {
			oldest = hash
		}
	}
	if count >= limit {
		delete(s.all, oldest)
	}
}

func (s *Sessions) over(k *session) bool {
	now := s.now()
	return now.Sub(k.used) >= s.idle || now.Sub(k.opened) >= sessionLife
}

// User tells whose session a key opens. Only a use keeps it from ending.
func (s *Sessions) User(key string, use bool) (user string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	hash := sha256.Sum256([]byte(key))
	k := s.all[hash]
	if k == nil {
		return "", false
	}
	if s.over(k) {
		delete(s.all, hash)
		return "", false
	}
	if use {
		k.used = s.now()
	}
	return k.user, true
}

// Stamp returns the account stamp that a session was opened with, or "" if there is no such session.
func (s *Sessions) Stamp(key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if k := s.all[sha256.Sum256([]byte(key))]; k != nil {
		return k.stamp
	}
	return ""
}

// CloseUser ends all sessions of a user, and returns how many there were.
func (s *Sessions) CloseUser(user string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := len(s.all)
	maps.DeleteFunc(s.all, func(_ [sha256.Size]byte, k *session) bool { return k.user == user })
	return before - len(s.all)
}

// Close ends a session.
func (s *Sessions) Close(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, sha256.Sum256([]byte(key)))
}
