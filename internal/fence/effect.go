package fence

import "slices"

// Effect is an output of a Plan: a job for the caller to send, or a result for it to record.
type Effect interface{ effect() }

// Job is an instruction to a member to run an action on a fence device.
type Job struct {
	Device         Device `json:"device"`
	Action         string `json:"action"` // Off, On, Status, or Reboot if the device reboots natively
	Target         string `json:"target"`
	NeedsHostCheck bool   `json:"ask"` // act only if the agent confirms that it can fence the target
	DelayMS        int64  `json:"delay_ms"`
	TimeoutMS      int64  `json:"timeout_ms"`
	Retries        int    `json:"retries"`
	// TargetID is the target's node ID, or 0 if it is not a cluster node. The executor sets it.
	TargetID uint32 `json:"-"`
	// IsReading is true for a Status job about a healthy member. It yields to every other use of the device.
	IsReading bool `json:"-"`
	// MayReboot is true if the job is the Off of a reboot that uses no other device. Only the executor has the
	// agent's metadata. Unless that shows the agent's reboot to be off followed by on, the executor runs reboot
	// instead, and sets Reply.RanReboot.
	MayReboot bool `json:"may_reboot,omitempty"`
	// HostCheckTimeoutMS limits the check that NeedsHostCheck requests, because another member may have a faster route
	// to the device. If it is 0, only TimeoutMS applies.
	HostCheckTimeoutMS int64 `json:"ask_ms,omitempty"`
	// LeaseMS is Request.LeaseMS. AwaitsLease is true if the DC has not waited for the end of the target's lease. Both
	// are set only for the watchdog device.
	LeaseMS     int64 `json:"token_ms,omitempty"`
	AwaitsLease bool  `json:"awaits_lease,omitempty"`
	// ProofDelayMS is how long the executor withholds a success, because the target's lease outlasts the start of an
	// SBD disk job by that time.
	ProofDelayMS int64 `json:"proof_delay_ms,omitempty"`
	// OnlyIfAutomatic is true if the DC could not read the agent's metadata for an unfencing. The executor acts only if
	// the agent's on action has automatic="1", and replies Unfit if it does not.
	OnlyIfAutomatic bool `json:"only_if_automatic,omitempty"`
	// OnlyIfOn makes the executor read the target's status first. If the device reports the target as off, the executor
	// does not act, and replies CutOff.
	OnlyIfOn bool `json:"only_if_on,omitempty"`
	// CheckOnly is true if resources may be active on the target of an unfencing. The executor then never acts, and
	// replies OK and Unchanged unless OnlyIfOn fails. An agent that is paused with its machine could otherwise undo a
	// later fencing.
	CheckOnly bool `json:"check_only,omitempty"`
	// OnlyIfNotCutOff makes the executor read its own status first. If the device reports it as off, the executor does
	// not act, and replies LostRace; see race.go.
	OnlyIfNotCutOff bool `json:"only_if_not_cut_off,omitempty"`
}

// Run tells the caller to send a job to the member Node. The caller passes Seq and the reply to Plan.HandleReply.
type Run struct {
	Seq  int
	Node Member
	Job
	// Claim is what a successful reply would prove. The member reports it to the next DC if the DC that sent the job
	// is lost. Claim.Devices is empty if this job alone proves nothing.
	Claim Proven
}

// Proven reports that the target is off or, for an On request, that it was unfenced. A plan emits it at most once. For
// a reboot, it is emitted before the target is powered on again.
type Proven struct {
	Proof    string // the evidence, as recorded in the ledger
	Devices  []string
	Delegate string // the member that ran the last device
	// SwitchOn lists the devices that still have to power the target on. It is empty if nothing remains to be done.
	SwitchOn []string
	// Rebooted is true if the device rebooted the target natively, so the target may already be running again.
	// TargetIncarnation is Reply.TargetIncarnation of the last device.
	Rebooted          bool   `json:"Back"`
	TargetIncarnation uint64 `json:"Struck"`
	// Unchanged is true if no device has acted; see Reply.Unchanged.
	Unchanged bool `json:",omitempty"`
	// IsUnprepared is true if any device has replied IsUnprepared.
	IsUnprepared bool `json:",omitempty"`
}

// Ended reports that the plan has finished. Failures lists all failed attempts, even if the target was then fenced in
// another way.
type Ended struct {
	OK       bool
	Failures []string
	// Unfinished is true if the target is off and should have been powered on, but the job was stale; see
	// Reply.Stale.
	Unfinished bool
	// Spared is true if the plan ended without a proof because the target rejoined.
	Spared bool
	// Aborted is true if the plan ended because of Reply.Aborted. It implies Spared. The target may have been reset.
	Aborted bool
	// Untouched is true if the plan was spared before any device could act.
	Untouched bool
	// CutOff is true if an unfencing ended because of Reply.CutOff.
	CutOff bool
	// Cause classifies the failure.
	Cause Cause
}

// Cause is a machine-readable reason for a failed fencing. It is empty if none of the constants below applies.
type Cause string

// Causes of a failed fencing.
const (
	NoDevice Cause = "no-device" // no device can fence the target
	TimedOut Cause = "timeout"   // the last device that can fence the target did not respond in time
)

// ProvedBy completes p, the Claim of a job, with the data in the job's reply r. It returns false if p is empty, the
// job failed, or the reply does not identify the incarnation that was fenced.
func (p Proven) ProvedBy(r Reply) (Proven, bool) {
	hasActed := r.OK && !r.Unchanged
	if len(p.Devices) == 0 || !hasActed || r.TargetIncarnation == 0 {
		return Proven{}, false
	}
	p.TargetIncarnation = r.TargetIncarnation
	if !r.Verified { // the claim assumes that the last device verifies its result
		p.Proof = offReported
	}
	if r.RanReboot {
		p.Rebooted = true
		p.SwitchOn = nil
	}
	if r.StaysOff {
		last := p.Devices[len(p.Devices)-1]
		p.SwitchOn = slices.DeleteFunc(slices.Clone(p.SwitchOn), func(id string) bool { return id == last })
	}
	return p, true
}

// Reply is a member's response to a Run.
type Reply struct {
	OK bool `json:"ok"`
	// Verified is true if the device's status action confirmed the result.
	Verified bool `json:"verified"`
	Unfit    bool `json:"unfit"` // the device cannot fence this target
	// Unavailable is true if this member cannot run the action, because it lacks the agent or is not the target.
	Unavailable bool `json:"unavailable,omitempty"`
	// NotRun is true if the job failed for a reason of this member before the agent's action could run. Another member
	// should try the same device.
	NotRun bool `json:"not_run,omitempty"`
	// Yielded is true if a Status job yielded to another use of the device, or to a back-off.
	Yielded bool `json:"-"`
	// NoMetadata is true if this member cannot read the metadata that Job.OnlyIfAutomatic needs.
	NoMetadata bool `json:"no_metadata,omitempty"`
	// RanReboot is true if the executor ran reboot instead of off; see Job.MayReboot.
	RanReboot bool `json:"ran_reboot,omitempty"`
	// PoweredOff is true in the reply to a Status job if the device controls the target's power and reports that it
	// is off.
	PoweredOff bool `json:"powered_off,omitempty"`
	// CutOff is true if Job.OnlyIfOn prevented an unfencing.
	CutOff bool `json:"cut_off,omitempty"`
	// LostRace is true if Job.OnlyIfNotCutOff prevented a fencing.
	LostRace bool `json:"lost_race,omitempty"`
	// Unchanged is true if Job.CheckOnly made an unfencing unnecessary.
	Unchanged bool `json:"unchanged,omitempty"`
	// IsUnprepared is true if the target has access, but cannot use the device for fencing until it is unfenced again.
	IsUnprepared bool `json:"unprepared,omitempty"`
	// Slow is true if the host check (whether the device can fence the target) exceeded Job.HostCheckTimeoutMS.
	Slow bool `json:"slow,omitempty"`
	// TimedOut is true if the job failed because its timeout expired.
	TimedOut bool `json:"timed_out,omitempty"`
	// StaysOff is true if a reboot must not switch the target on with this device, because the agent lacks the reboot
	// or on action, or uses on for unfencing. That is typical of devices that disconnect a node from its storage or
	// network.
	StaysOff bool `json:"stays,omitempty"`
	// Aborted is true if the member aborted an SBD disk job, because the target joined after the agent had started
	// and was lost again. The job's success would have proved nothing about the second loss.
	Aborted bool `json:"aborted,omitempty"`
	// TargetReturned is true if the target of a watchdog job rejoined before the wait had ended. No other member may
	// repeat the job, because that would reset the target again.
	TargetReturned bool `json:"target_returned,omitempty"`
	// Stale is true if the member rejected the job because its sender is not, or is no longer, the DC, or because the
	// member has lost its lease. It is also true if the DC did not send the job because a new view was forming.
	Stale  bool   `json:"stale,omitempty"`
	Reason string `json:"reason"`
	// TargetIncarnation is the incarnation of the target that was in the executing member's view when the device
	// started. For a target that was not a member, it is the incarnation in the CIB if a power device is alone in its
	// level, and 0 otherwise.
	TargetIncarnation uint64 `json:"struck,omitempty"`
	// LastUnfencing is the result of the function LastUnfencing on the executing member when the device started.
	LastUnfencing string `json:"last_unfencing,omitempty"`
}

// mayHaveRunAgent reports whether a failed job says something about its device. It is false if the reason lies with the
// member or the membership, so that another member should try the same device before the plan tries another level.
func (r Reply) mayHaveRunAgent() bool {
	switch {
	case r.NotRun, r.Unavailable, r.NoMetadata: // the member could not start the action
		return false
	case r.Slow: // the member may lack a route to the device
		return false
	case r.Stale: // the member has refused the job
		return false
	}
	return true
}

func (Run) effect()    {}
func (Proven) effect() {}
func (Ended) effect()  {}
