package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"sync"
	"time"
)

// Session limits. SessionIdle is the default idle timeout.
const (
	SessionIdle        = time.Hour
	sessionLifetime    = 12 * time.Hour
	maxSessionsPerUser = 10
	maxSessions        = 200
	sessionKeyBytes    = 32
)

// Sessions stores the login sessions of web UI users. Sessions exist only in memory and are lost when the daemon exits.
// Only the hashes of the session keys are stored.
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

// NewSessions returns an empty session store. idle is the idle timeout, and now returns the current time.
func NewSessions(idle time.Duration, now func() time.Time) *Sessions {
	return &Sessions{idle: idle, now: now, all: map[[sha256.Size]byte]*session{}}
}

// Open creates a session and returns its key. If the per-user or total limit has been reached, Open evicts the least
// recently used session.
func (s *Sessions) Open(user, stamp string) string {
	secret := make([]byte, sessionKeyBytes)
	_, _ = rand.Read(secret) // crypto/rand.Read never fails
	key := base64.RawURLEncoding.EncodeToString(secret)
	s.mu.Lock()
	defer s.mu.Unlock()
	for hash, k := range s.all {
		if s.isExpired(k) {
			delete(s.all, hash)
		}
	}
	s.evictIfFull(maxSessionsPerUser, func(k *session) bool { return k.user == user })
	s.evictIfFull(maxSessions, func(*session) bool { return true })
	s.all[sha256.Sum256([]byte(key))] = &session{user: user, stamp: stamp, opened: s.now(), used: s.now()}
	return key
}

// evictIfFull counts the sessions for which match returns true. If there are at least limit of them, it deletes the
// least recently used one. The caller must hold s.mu.
func (s *Sessions) evictIfFull(limit int, match func(*session) bool) {
	var oldest [sha256.Size]byte
	count := 0
	for hash, k := range s.all {
		if !match(k) {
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

func (s *Sessions) isExpired(k *session) bool {
	now := s.now()
	return now.Sub(k.used) >= s.idle || now.Sub(k.opened) >= sessionLifetime
}

// User returns the user of the session with the given key. If touch is true, it also resets the session's idle timer.
func (s *Sessions) User(key string, touch bool) (user string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	hash := sha256.Sum256([]byte(key))
	k := s.all[hash]
	if k == nil {
		return "", false
	}
	if s.isExpired(k) {
		delete(s.all, hash)
		return "", false
	}
	if touch {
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
