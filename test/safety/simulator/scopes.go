package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cluster/quorum"
	"gpcs/test/safety/oracle"
)

// This file tells the oracle which actions a single fault or a command explains. That depends only on the configuration and on
// the placement, not on the state of any protocol.

func (w *world) cause(scope oracle.Scope) { w.report(oracle.Event{Kind: oracle.Cause, Scope: scope}) }

func (w *world) causeFor(resources ...string) { w.cause(oracle.Scope{Resources: resources}) }

// isQuorum reports whether some members have quorum after the loss of the others.
func (w *world) isQuorum(nodes []*host, withDevice bool) bool {
	var ids []uint32
	for _, h := range w.members() {
		if slices.Contains(nodes, h) {
			ids = append(ids, h.id)
		}
	}
	return w.conf.votes.IsQuorum(ids, quorum.Memory{Last: w.conf.nodes}, withDevice && w.qnetd != nil)
}

func (w *world) membersExcept(nodes ...*host) []*host {
	return slices.DeleteFunc(slices.Clone(w.members()), func(h *host) bool { return slices.Contains(nodes, h) })
}

// lossOf returns the scope of a fault after which the cluster excludes one of the given nodes.
func (w *world) lossOf(candidates ...*host) oracle.Scope {
	if slices.ContainsFunc(candidates, func(h *host) bool { return !w.isQuorum(w.membersExcept(h), true) }) {
		return w.lossOfAll(w.members())
	}
	return oracle.Scope{Nodes: namesOf(candidates), Resources: w.guestsRoutedBy(candidates)}
}

// lossOfAll returns the scope of a fault after which the cluster excludes all the given nodes.
func (w *world) lossOfAll(nodes []*host) oracle.Scope {
	scope := oracle.Scope{Nodes: namesOf(nodes), Resources: w.guestsRoutedBy(nodes), Everything: len(nodes) >= len(w.conf.nodes)}
	if len(nodes) > 1 {
		scope.Fenced = scope.Nodes
	}
	return scope
}

// guestsRoutedBy returns the resources of the guests that are, or are connected to, one of the nodes. As in Pacemaker, a guest
// that loses its connection is restarted.
func (w *world) guestsRoutedBy(nodes []*host) (launchers []string) {
	for _, guest := range w.remotes {
		if guest.remote.launcher != "" && (slices.Contains(nodes, guest) || slices.Contains(nodes, guest.router())) {
			launchers = append(launchers, guest.remote.launcher)
		}
	}
	return launchers
}

// silenceOf returns the scope of a long silence between one of the given nodes and its peers. In a tie, either side may win.
func (w *world) silenceOf(candidates ...*host) oracle.Scope {
	switch {
	case w.conf.votes.TwoNode && w.fences != nil && w.fences.delay == delayRandom: // equal delays leave no survivor
		return w.lossOfAll(w.members())
	case len(w.conf.nodes) == 2 && !candidates[0].isRemote():
		return w.lossOf(w.members()...)
	}
	return w.lossOf(candidates...)
}

// partitionOf returns the scope of a partition. groups holds the number of each host's partition.
func (w *world) partitionOf(groups []int) oracle.Scope {
	for _, h := range w.members() {
		side := slices.DeleteFunc(slices.Clone(w.members()), func(other *host) bool { return groups[other.index] != groups[h.index] })
		if losers := w.membersExcept(side...); len(losers) == 1 {
			return w.silenceOf(losers...)
		} else if w.isQuorum(side, false) {
			return w.lossOfAll(losers)
		}
	}
	return w.lossOfAll(w.members())
}

// silence reports a fault that keeps nodes from communicating for d.
func (w *world) silence(d time.Duration, scope oracle.Scope) {
	if w.plan != nil && w.plan.workloads.noQuorumPolicy() == "ignore" && d > w.toleratedSilence() {
		w.destabilize(d) // each node fences the others, also after a reboot
		return
	}
	w.fault(oracle.Silence, d, scope)
}

// causeFencing reports a command or a failed stop for which h must be fenced. Together with a severe fault, that is an overlap.
func (w *world) causeFencing(h *host) {
	w.period.requiresFencing = true
	w.impair(0)
	w.cause(oracle.Scope{Fenced: []string{h.name}})
	w.causeAbsence(h)
}

// causeLeave reports that the administrator stops the cluster services of h, or adds it without starting them.
func (w *world) causeLeave(h *host) {
	h.report(oracle.Leave)
	w.causeAbsence(h)
}

// causeAbsence reports what follows from the absence of further nodes, which may be the loss of quorum.
func (w *world) causeAbsence(nodes ...*host) {
	w.period.absent = append(w.period.absent, nodes...)
	if launchers := w.guestsRoutedBy(nodes); len(launchers) > 0 {
		w.causeFor(launchers...)
	}
	remaining := w.membersExcept(w.period.absent...)
	if w.isQuorum(remaining, !w.period.hasQnetdFault) {
		return
	}
	scope := oracle.Scope{Everything: true}
	if w.fences != nil && (w.fences.sbd != nil || w.plan.workloads.noQuorumPolicy() == "fence") {
		scope.Fenced = namesOf(w.members())
	}
	w.cause(scope)
}

// impairQnetd reports a fault of the quorum device.
func (w *world) impairQnetd(d time.Duration) {
	w.period.hasQnetdFault = true
	w.impair(d)
	w.causeAbsence()
}

// impairDevices reports a fault of a fence device.
func (w *world) impairDevices(d time.Duration) {
	w.period.hasDeviceFault = true
	w.impair(d)
}
