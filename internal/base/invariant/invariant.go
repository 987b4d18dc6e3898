// Package invariant checks conditions that only a bug in gpcs can violate.
//
// A violation panics, so it fails any test or simulation. gpcsd calls LogTo instead, because an exit usually does more harm
// than the bug. A check that holds neither allocates nor blocks, so pure packages and the heartbeat thread may use it.
package invariant

import (
	"log/slog"
	"runtime/debug"
	"sync/atomic"
)

// LogMessage is the message with which a violation is logged.
const LogMessage = "internal invariant violated; this is a bug in gpcs"

// maxLogged is the number of violations that are logged. Later ones are only counted.
const maxLogged = 20

var (
	logger     atomic.Pointer[slog.Logger]
	violations atomic.Int64
)

// LogTo makes Check log and count a violation instead of panicking.
func LogTo(log *slog.Logger) { logger.Store(log) }

// Violations returns the number of violations in this process.
func Violations() int64 { return violations.Load() }

// Check returns holds. what states the invariant. If it is violated, the caller should take the safe path, if there is one.
func Check(holds bool, what string) bool {
	if !holds {
		report(what, false)
	}
	return holds
}

// Require is like Check, but always panics. It is for state with which continuing could run a resource twice or lose an
// acknowledged change. The next daemon starts from the stored state, and resources keep running.
func Require(holds bool, what string) {
	if !holds {
		report(what, true)
	}
}

func report(what string, isFatal bool) {
	log := logger.Load()
	if n := violations.Add(1); log != nil && (n <= maxLogged || isFatal) {
		log.Error(LogMessage, "invariant", what, "fatal", isFatal, "stack", string(debug.Stack()))
	}
	if log == nil || isFatal {
		panic("invariant violated: " + what)
	}
}
