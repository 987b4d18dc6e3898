package fence

import "slices"

// Effect is something that the caller must do.
type Effect interface{ effect() }

// Order is what a member is told to do with a device.
type Order struct {
	Device    Device `json:"device"`
	Action    string `json:"action"` // Off, On, Status, or Reboot for devices that have their own way
	Target    string `json:"target"`
	Ask       bool   `json:"ask"` // only if the device says that it fences the target
	DelayMS   int64  `json:"delay_ms"`
	TimeoutMS int64  `json:"timeout_ms"`
	Retries   int    `json:"retries"`
	// AskMS bounds the question whether the device fences the target, 0 = the
	// whole time may go into it: others may have a faster way to the device.
	AskMS int64 `json:"ask_ms,omitempty"`
	// TokenMS is Request.TokenMS. It is set only for the watchdog device.
	TokenMS int64 `json:"token_ms,omitempty"`
}

// Run has a member carry out an order; the caller answers with Answered and Seq.
type Run struct {
	Seq  int
	Node Member
	Order
	// Claim is what a success proves, without Devices nothing by itself: for the
	// next DC, where the one that gave the order is lost.
	Claim Proven
}

// Proven says that the target is off, or was switched on where that was asked
// for. It comes once, before what is left to do of a reboot.
type Proven struct {
	Proof    string // what it rests on, for the ledger
	Devices  []string
	Delegate string // the member that ran the last device
	// SwitchOn are the devices by which the target is switched on next, none
	// where nothing is left to do.
	SwitchOn []string
	// Back: the target was rebooted in the device's own way, so that it may be
	// on again. Struck is the incarnation of its daemon that was a member when
	// the last device began, 0 = it was none.
	Back   bool
	Struck uint64
}

// Ended says that nothing is left to do. Failures name what did not work,
// whether or not the target could be fenced in another way.
type Ended struct {
	OK       bool
	Failures []string
	// Unfinished: the target is off and was to be switched on, but members
	// refused that since they have, or wait for, another DC.
	Unfinished bool
	// Spared: the target came back in time.
	Spared bool
	// Cause classifies the failure.
	Cause Cause
}

// Cause classifies a failed fencing for programs. It is empty for all other failures.
type Cause string

// The causes.
const (
	NoDevice Cause = "no-device" // no device can fence the target
	TimedOut Cause = "timeout"   // the last device that can fence the target did not respond in time
)

// ProvedBy is what a reply makes of an order's claim; false where it proves
// nothing of a daemon that is known.
func (p Proven) ProvedBy(r Reply) (Proven, bool) {
	if len(p.Devices) == 0 || !r.OK || r.Struck == 0 {
		return Proven{}, false
	}
	if p.Struck = r.Struck; !r.Verified {
		p.Proof = offReported
	}
	if last := p.Devices[len(p.Devices)-1]; r.Stays {
		p.SwitchOn = slices.DeleteFunc(slices.Clone(p.SwitchOn), func(id string) bool { return id == last })
	}
	return p, true
}

// Reply is what became of a Run.
type Reply struct {
	OK bool `json:"ok"`
	// Verified: the device's status was read and says that it is so.
	Verified bool `json:"verified"`
	Unfit    bool `json:"unfit"` // the device does not fence this target
	// PoweredOff answers a Status order: the device controls the target's power and reports that it is off.
	// Nodes below feature level 4 never set it.
	PoweredOff bool `json:"powered_off,omitempty"`
	// Slow: it took too long to find out whether the device fences the target.
	Slow bool `json:"slow,omitempty"`
	// TimedOut is true if the order failed because its time was over.
	TimedOut bool `json:"timed_out,omitempty"`
	// Stays: the device has no reboot, so that the target is not switched on
	// again with it. What cuts a node off from its storage or network is such.
	Stays bool `json:"stays,omitempty"`
	// Stale: refused, for the order is not, or no more, that of the DC.
	Stale  bool   `json:"stale,omitempty"`
	Reason string `json:"reason"`
	// Struck is the incarnation of the target's daemon that was a member, as
	// who ran the device saw it, when the device began.
	Struck uint64 `json:"struck,omitempty"`
}

func (Run) effect()    {}
func (Proven) effect() {}
func (Ended) effect()  {}
