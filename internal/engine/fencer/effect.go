package fencer

import (
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// Effect is something that the caller must do, in order.
type Effect interface{ effect() }

// Send sends a message to another node. Where it is lost for certain the caller
// answers with Unsent.
type Send struct {
	To      uint32
	Kind    string
	Payload []byte
	order   string // id of the order that it brings
	request string // id of the request that it brings
}

// Use has a fence device do something; the caller asks InForce before each try
// and answers with Used.
type Use struct {
	ID     string
	Order  fence.Order
	Reboot bool // the order is a part of the target's reboot
}

// Test has a fence device tested from this node; the caller answers with Tested.
type Test struct{ Device fence.Device }

// Reset has this node's watchdog fed no longer.
type Reset struct{ From uint32 }

// Report is for this node's controller, see To.
type Report struct {
	Seq  int // of the controller's Fence, where it is about one
	What any // fence.Proven, fence.Ended, controller.FencingResult or controller.Ask
}

// Answer ends an administrator's request of this node.
type Answer struct {
	ID    string
	Error string // "" = done
	Cause fence.Cause
	Lost  error // why the DC cannot be asked
}

// Wake asks for a Tick at a time; a later Wake replaces an earlier one.
type Wake struct{ At time.Time }

// Note is worth a line in the log.
type Note struct{ Text string }

func (Send) effect()   {}
func (Use) effect()    {}
func (Test) effect()   {}
func (Reset) effect()  {}
func (Report) effect() {}
func (Answer) effect() {}
func (Wake) effect()   {}
func (Note) effect()   {}

// To hands a report to the controller.
func (r Report) To(c *controller.Controller, now time.Time) []controller.Effect {
	switch what := r.What.(type) {
	case fence.Proven:
		return c.Proven(now, r.Seq, what)
	case fence.Ended:
		return c.Ended(now, r.Seq, what)
	case controller.FencingResult:
		return c.Fenced(now, what)
	case controller.Ask:
		return c.Asked(now, what)
	}
	return nil
}
