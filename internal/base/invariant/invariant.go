// Package invariant checks conditions that only a bug in gpcs can violate.
//
// A violation panics, so it fails any test or simulation. In production, an exit can get a healthy node reset or
// fenced. Each process therefore calls LogTo, and the code that finds a violation refuses the action that it was about
// to take. A check that holds neither allocates nor blocks, so pure packages and the heartbeat thread may use it.
package invariant

import (
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// LogMessage is the message with which a violation is logged.
const LogMessage = "internal invariant violated; this is a bug in gpcs"

// maxLogged is the number of times that the violation of one invariant is logged. Later ones are only counted. A
// refused action is usually tried again, and must not fill the log or hide the violation of another invariant.
const maxLogged = 5

var (
	logger     atomic.Pointer[slog.Logger]
	violations atomic.Int64

	mu     sync.Mutex
	logged = map[string]int{} // number of log entries, by invariant; guarded by mu
)

// LogTo makes Check log and count a violation instead of panicking. log must not block.
//
// Tests of the production behaviour must call restore. It reinstates the previous logger, and forgets the violations
// since the call of LogTo.
func LogTo(log *slog.Logger) (restore func()) {
	previous, count := logger.Swap(log), violations.Load()
	return func() {
		logger.Store(previous)
		violations.Store(count)
		mu.Lock()
		defer mu.Unlock()
		clear(logged)
	}
}

// Violations returns the number of violations in this process.
func Violations() int64 { return violations.Load() }

// Check returns holds. The constant string what states the invariant. After a false result, the caller must refuse the
// action that the check guards. It must not exit, or otherwise harm a healthy node.
func Check(holds bool, what string) bool {
	if !holds {
		report(what)
	}
	return holds
}

func report(what string) {
	violations.Add(1)
	log := logger.Load()
	if log == nil {
		panic("invariant violated: " + what)
	}
	if reserveLogEntry(what) {
		log.Error(LogMessage, "invariant", what, "stack", string(debug.Stack()))
	}
}

// reserveLogEntry reports whether another violation of an invariant may be logged, and counts it if so.
func reserveLogEntry(what string) bool {
	mu.Lock()
	defer mu.Unlock()
	if logged[what] >= maxLogged {
		return false
	}
	logged[what]++
	return true
}
