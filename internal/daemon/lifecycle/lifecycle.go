// Package lifecycle is the state machine of a node's cluster services. Its state outlives gpcsd, but not a reboot, so a new
// daemon continues where the previous one ended. The package performs no I/O.
//
//	Boot ──▶ Running ◀──▶ Retry, CrashLoop
//	           │ ▲
//	           ▼ │ start command
//	  Stopped, Killed, Fenced
package lifecycle

// Phase says whether cluster services run and, if not, why.
type Phase string

// The phases of cluster services.
const (
	Boot      Phase = ""           // they have been neither started nor stopped since the machine booted
	Running   Phase = "running"    // they run, or did so when the previous daemon exited
	Retry     Phase = "retry"      // they are down, and gpcsd starts them again by itself
	CrashLoop Phase = "crash-loop" // their start is delayed, because gpcsd keeps crashing
	Stopped   Phase = "stopped"    // the node has left the cluster
	Killed    Phase = "killed"     // they have ended without stopping the resources
	Fenced    Phase = "fenced"     // the node has survived its fencing, and must stay out of the cluster
)

// State is the state of cluster services.
type State struct {
	Phase Phase `json:"phase"`
	// Evacuate is true from a stop command until the node has left, or a start command or a timeout has canceled the stop.
	Evacuate bool `json:"evacuate,omitempty"`
	// Leave is true if the node must leave the cluster once its resources have been probed, because of fencing-reaction.
	Leave bool `json:"leave,omitempty"`
	// Reason explains the phases Killed and Fenced in the status. It is empty after an administrator's command.
	Reason string `json:"reason,omitempty"`
	// RunID identifies one run of cluster services, from their start until they are stopped, killed or fenced. It outlasts a
	// restart of gpcsd.
	RunID string `json:"run,omitempty"`
	// Supervises is true while the other nodes expect this node to supervise its resources. A stop or a removal is refused
	// if cluster services are down then.
	Supervises bool `json:"-"`
}

// Event changes the state; see State.After.
type Event interface{ apply(State) State }

type (
	// Starting precedes each start. If gpcsd crashes during the start, the next daemon repeats it. RunID applies
	// only if a new run begins.
	Starting struct{ RunID string }
	// StartFailed returns to the state before Starting. If Automatic is true, the start is then repeated.
	StartFailed struct {
		Before    State
		Automatic bool
	}
	// Rejoining ends cluster services on a node that has survived its fencing, and that will start them as a new member.
	Rejoining struct{ Leave bool }
	// RestartFailed is a failed start directly after cluster services were ended for a reload or after a fencing. The
	// resources are still running.
	RestartFailed struct{}
	// CrashedTooOften delays an automatic start.
	CrashedTooOften struct{}
	// Evacuation begins or cancels a stop.
	Evacuation struct{ Requested bool }
	// Ended leads to Stopped, Killed or Fenced.
	Ended struct {
		Phase  Phase
		Reason string
	}
)

// After returns the state after an event.
func (s State) After(e Event) State { return e.apply(s) }

func (e Starting) apply(s State) State {
	if !s.Supervises || s.RunID == "" {
		s.RunID = e.RunID
	}
	s.Phase, s.Reason, s.Supervises = Running, "", true
	return s
}

func (e StartFailed) apply(State) State {
	if e.Automatic {
		e.Before.Phase, e.Before.Reason = Retry, ""
	}
	return e.Before
}

func (e Rejoining) apply(s State) State {
	return State{Phase: Retry, Evacuate: s.Evacuate, Leave: s.Leave || e.Leave}
}

func (RestartFailed) apply(s State) State {
	s.Phase, s.Supervises = Retry, true
	return s
}

func (CrashedTooOften) apply(s State) State {
	s.Phase = CrashLoop
	return s
}

func (e Evacuation) apply(s State) State {
	s.Evacuate, s.Leave = e.Requested && s.WantsToRun(), e.Requested && s.Leave
	return s
}

func (e Ended) apply(State) State { return State{Phase: e.Phase, Reason: e.Reason} }

// WantsToRun reports whether cluster services run or will be started without a command.
func (s State) WantsToRun() bool {
	return s.Phase == Running || s.Phase == Retry || s.Phase == CrashLoop
}

// Resume returns the state with which a daemon begins. saved is the stored state. supervises is stored separately, so
// the two can disagree after a crash or a failed write.
func Resume(saved State, supervises bool) State {
	switch {
	case supervises && !saved.WantsToRun():
		return State{Phase: Running, Supervises: true}
	case !supervises && saved.Phase == Running:
		return State{Phase: Stopped}
	}
	saved.Supervises = supervises
	return saved
}

// StartsWithDaemon reports whether a new daemon starts cluster services. enabled is true if they start at boot. That setting
// does not undo a stop.
func (s State) StartsWithDaemon(enabled bool) bool {
	return s.WantsToRun() || s.Phase == Boot && enabled
}
