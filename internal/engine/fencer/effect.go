package fencer

import (
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// Effect is an action that the caller must perform. Effects must be performed in order.
type Effect interface{ effect() }

// Send tells the caller to send a message to another node. If sending definitely fails, the caller must call
// SendFailed.
type Send struct {
	To      uint32
	Kind    string
	Payload []byte
	job     string // ID of the job in the message, if any
	request string // ID of the request in the message, if any
}

// RunDevice tells the caller to execute a job with a fence device. The caller must check BeginAttempt before each
// attempt, and pass the outcome to DeviceFinished.
type RunDevice struct {
	ID     string
	Job    fence.Job
	Reboot bool // the job is part of a reboot
}

// AbortDevice tells the caller to kill the agent of the RunDevice effect with the same ID. Its outcome is ignored.
type AbortDevice struct{ ID string }

// ReadMetadata tells the caller to find out which fence agents unfence automatically, and to pass them to MetadataRead.
type ReadMetadata struct {
	Seq    int // Seq of the controller.Fence
	Agents []string
}

// Test tells the caller to test a fence device from this node, and to pass the outcome to Tested.
type Test struct {
	Device  fence.Device
	Request fence.TestRequest
}

// Reset tells the caller to stop feeding this node's watchdog, at the request of the node From.
type Reset struct{ From uint32 }

// Expel tells the caller to declare a member lost without waiting for the tolerance.
type Expel struct {
	ID          uint32
	Incarnation uint64
	// IfSilent spares a member that this node still hears. The node that asked the device may be the partitioned one.
	IfSilent bool
}

// Report is an event for this node's controller; see Deliver.
type Report struct {
	Seq int // Seq of the controller.Fence that the report concerns, or 0
	// Event is a fence.Proven, a fence.Ended, a controller.FencingResult, a controller.FenceRequest or a
	// []controller.RunningAgent.
	Event any
}

// Answer is the final response to an administrator request that was made on this node.
type Answer struct {
	ID    string
	Error string // empty on success
	Cause fence.Cause
	Lost  error // set if the request could not be sent to the DC
}

// Wake requests a call of Tick at the given time. It replaces any earlier Wake.
type Wake struct{ At time.Time }

// Note is a message for the log.
type Note struct{ Text string }

func (Send) effect()         {}
func (RunDevice) effect()    {}
func (AbortDevice) effect()  {}
func (ReadMetadata) effect() {}
func (Test) effect()         {}
func (Reset) effect()        {}
func (Expel) effect()        {}
func (Report) effect()       {}
func (Answer) effect()       {}
func (Wake) effect()         {}
func (Note) effect()         {}

// Deliver passes the report to the controller and returns the controller's effects.
func (r Report) Deliver(c *controller.Controller, now time.Time) []controller.Effect {
	switch event := r.Event.(type) {
	case fence.Proven:
		return c.Proven(now, r.Seq, event)
	case fence.Ended:
		return c.Ended(now, r.Seq, event)
	case controller.FencingResult:
		return c.Fenced(now, event)
	case []controller.RunningAgent:
		return c.AgentsChanged(now, event)
	case controller.FenceRequest:
		return c.RequestFencing(now, event)
	}
	return nil
}
