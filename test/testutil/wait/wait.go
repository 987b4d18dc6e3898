// Package wait lets tests wait for a state that produces no event. If the code under test offers a channel or a
// callback, wait for that instead.
package wait

import (
	"errors"
	"testing"
	"time"
)

// The timeout of Until and NoError only ends a test that would hang. It is long, so that a busy machine does not fail a
// test.
const (
	defaultTimeout  = time.Minute
	defaultInterval = 2 * time.Millisecond
)

var errFalse = errors.New("the condition is false")

// Poll calls check until it returns nil or the timeout expires, and returns the last result. It sleeps for the interval
// between calls, and calls check at least once.
func Poll(timeout, interval time.Duration, check func() error) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(interval) {
		if err := check(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// Holds is like Poll for a condition. It reports whether the condition became true in time.
func Holds(timeout, interval time.Duration, condition func() bool) bool {
	return Poll(timeout, interval, func() error {
		if condition() {
			return nil
		}
		return errFalse
	}) == nil
}

// Until waits until a cheap condition is true. After a minute, it stops the test with "timed out waiting for " and what.
func Until(t testing.TB, what string, condition func() bool) {
	t.Helper()
	if !Holds(defaultTimeout, defaultInterval, condition) {
		t.Fatalf("timed out waiting for %s", what)
	}
}

// NoError waits until a cheap check returns nil. After a minute, it stops the test with the last error.
func NoError(t testing.TB, check func() error) {
	t.Helper()
	if err := Poll(defaultTimeout, defaultInterval, check); err != nil {
		t.Fatalf("timed out: %v", err)
	}
}
