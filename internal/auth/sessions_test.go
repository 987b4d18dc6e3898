package auth

import (
	"testing"
	"time"
)

func TestSessions(t *testing.T) {
	now := today
	s := NewSessions(SessionIdle, func() time.Time { return now })
	lasts := func(key string, use bool) bool {
		t.Helper()
		_, ok := s.User(key, use)
		return ok
	}
	key := s.Open("amy", "")
	if user, ok := s.User(key, true); !ok || user != "amy" || lasts(key[1:], true) || lasts("", true) {
		t.Errorf("the session of %q, %v", user, ok)
	}
	for range 11 { // used each hour but a minute
		now = now.Add(SessionIdle - time.Minute)
		if !lasts(key, true) {
			t.Fatalf("it ended at %s", now)
		}
	}
	now = today.Add(12*time.Hour - time.Minute)
	other := s.Open("amy", "")
	if now = today.Add(12 * time.Hour); lasts(key, true) || !lasts(other, false) {
		t.Error("12 hours after the login")
	}
	now = now.Add(SessionIdle - time.Minute) // a look is no use
	if lasts(other, false) {
		t.Error("after an hour without use")
	}
}

func TestSessionsAreBounded(t *testing.T) {
	now := today
	s := NewSessions(SessionIdle, func() time.Time { now = now.Add(time.Millisecond); return now })
	open := func(keys []string) (count int) {
		for _, key := range keys {
			if _, ok := s.User(key, false); ok {
				count++
			}
		}
		return count
	}
	var keys []string
	for range 30 {
		for _, user := range []string{"amy", "joe"} {
			keys = append(keys, s.Open(user, ""))
		}
		s.User(keys[0], true)
	}
	if open(keys) != 20 || open(keys[:1]) != 1 {
		t.Errorf("%d of two users, the first of them %d times", open(keys), open(keys[:1]))
	}
	for i := range 300 {
		keys = append(keys, s.Open(string(rune('a'+i)), ""))
	}
	if open(keys) != 200 || open(keys[len(keys)-100:]) != 100 {
		t.Errorf("%d of all", open(keys))
	}
}
