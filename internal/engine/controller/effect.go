package controller

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
)

// Effect is an action that the controller's caller must perform.
type Effect interface{ effect() }

// Submit tells the caller to submit a CIB change, and to pass the outcome to Controller.Submitted with the same Seq.
type Submit struct {
	Seq     int
	Request txn.Request
}

// Execute tells the caller to send an action to a node. The result of a resource action arrives through the CIB. If
// sending fails, the caller must call Controller.Failed.
type Execute struct {
	Node uint32
	View uint64 // the view in which the DC scheduled the action; a node in another view refuses the action
	Key  string // transition key
	Act  *graph.Action
}

// Wake requests a call of Tick at the given time. It replaces any earlier Wake.
type Wake struct{ At time.Time }

// Note is a message for the log.
type Note struct {
	Text       string
	Transition int // transition number, or 0
}

// Began reports that a transition has begun, and why. The transition executes the graph of the latest scheduler run.
type Began struct {
	Number   int
	Document cib.Version
	Causes   []Cause
}

// Finished reports that a transition has ended.
type Finished struct {
	Number   int
	Complete bool // the transition was not aborted and has nothing left to run
	Stuck    bool // its orderings form a loop
}

// Fence tells the caller to fence a node with a fence.Plan built from Doc. The caller must call Controller.Proven if
// the plan succeeds, and Controller.Ended in any case.
type Fence struct {
	Seq     int
	Request fence.Request // the fencer fills in Members
	Doc     *cib.Document
	Cause   *cause.Cause // the scheduler's reason, or nil; see FencingResult.Cause
}

// StopFencing cancels the plan of the Fence effect with the same Seq.
type StopFencing struct{ Seq int }

// AllPlans is the StopFencing.Seq that cancels every plan.
const AllPlans = 0

// FenceAnswer is the response to a FenceRequest.
type FenceAnswer struct {
	ID    string
	Error string      // empty on success
	Cause fence.Cause `json:",omitempty"`
}

// Spare tells the caller to cancel the fencing with this Seq, because its target has rejoined. It has no effect if a
// device has already been used.
type Spare struct{ Seq int }

// Lost tells the caller to notify a running fencing plan of the members that have left or rejoined. If a view also
// causes a Spare effect, Lost follows it.
type Lost struct {
	Seq   int
	Nodes []uint32
}

func (Submit) effect()      {}
func (Execute) effect()     {}
func (Wake) effect()        {}
func (Note) effect()        {}
func (Began) effect()       {}
func (Finished) effect()    {}
func (Spare) effect()       {}
func (Lost) effect()        {}
func (Fence) effect()       {}
func (StopFencing) effect() {}
func (FenceAnswer) effect() {}
