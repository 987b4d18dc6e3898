package lrm

import (
	"time"

	"gpcs/internal/cib/ophistory"
)

// Effect is an action that the caller must perform. Effects must be performed in order.
type Effect interface{ effect() }

// Run tells the caller to run an agent, and to pass the outcome to Ended with the same ID.
type Run struct {
	ID    int
	Op    ophistory.Op
	Epoch int64 // Now.Epoch when the operation was requested; a virtual IP must not start after a later withdrawal
	// CallID identifies the operation in the record. It is 0 for operations that are not recorded while in flight.
	CallID int
	// Adopt is true if an earlier daemon began the operation. The caller waits for that agent instead of starting one,
	// and reports the status Cancelled if no such agent exists.
	Adopt bool
}

// Save tells the caller to store a resource's entry in the operation record, or to remove the entry if it is empty. The
// write must complete before later effects are performed.
type Save struct{ Entry Entry }

// Abort tells the caller to kill the agent of a Run whose outcome is no longer needed.
type Abort struct{ ID int }

// Ran tells the caller to log a result. It is emitted for every run, whether or not the result is reported to the
// cluster.
type Ran struct{ Result ophistory.Result }

// Report is a result that must be reported to the cluster. Every result of a one-time operation is reported. For a
// recurring operation, only the first result and later changes are reported.
type Report struct{ Result ophistory.Result }

// Tolerated is a monitor failure that is not reported to the cluster; see FailureCounter. The caller must add it to the
// history.
type Tolerated struct{ Result ophistory.Result }

// Wake requests a call of Tick at the given time. It replaces any earlier Wake.
type Wake struct{ At time.Time }

func (Run) effect()       {}
func (Save) effect()      {}
func (Abort) effect()     {}
func (Ran) effect()       {}
func (Report) effect()    {}
func (Tolerated) effect() {}
func (Wake) effect()      {}
