package membership

import "gpcs/internal/cluster/quorum"

// viewPhase is the state of the installed view on one node. enter sets phaseInstalled, and closeView sets phaseClosed.
// Only the DC reaches the other phases, when the last member confirms that it has installed the view.
type viewPhase uint8

const (
	// phaseClosed means that the view is not valid on this node. A node starts in this phase. It returns to it when it
	// proposes, promises, stalls, leaves, loses its lease or is left behind by its DC.
	phaseClosed viewPhase = iota
	// phaseInstalled means that the view is valid on this node. The DC is still waiting for other members to
	// install it.
	phaseInstalled
	// phaseAwaitingDevice means that all members have installed a view with AwaitsDevice. Such a view never opens.
	phaseAwaitingDevice
	// phaseOpen means that all members have installed the view.
	phaseOpen
	// phaseOpenedLate means that all members have installed the view, but the DC lost its lease while it was waiting
	// for them. The view stays closed on the DC and must be replaced.
	phaseOpenedLate
)

// closed reports whether the view is no longer valid on this node, or there is none.
func (p viewPhase) closed() bool { return p == phaseClosed || p == phaseOpenedLate }

// opened reports whether this node has opened the view as its DC.
func (p viewPhase) opened() bool { return p == phaseOpen || p == phaseOpenedLate }

// afterAllInstalled returns the DC's phase after the last member has installed the view. A closed view stays closed.
func (p viewPhase) afterAllInstalled(awaitsDevice bool) viewPhase {
	switch {
	case p.closed() && awaitsDevice:
		return phaseClosed
	case p.closed():
		return phaseOpenedLate
	case awaitsDevice:
		return phaseAwaitingDevice
	}
	return phaseOpen
}

// recountReasons holds the reasons for which the DC forms a new view although the members are the same.
type recountReasons struct {
	// override is the override that the DC has been asked to apply in the next view.
	override quorum.Override
	// shrinkDue is set on the DC when last_man_standing_window has passed in an open view whose expected votes can
	// shrink.
	shrinkDue bool
	// votesChanged is set when the quorum configuration changes.
	votesChanged bool
}

// isDue reports whether there is any reason for a recount.
func (r recountReasons) isDue() bool { return r.shrinkDue || r.votesChanged || !r.override.IsZero() }
