package runner

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
)

// This file derives the holdings from the actions that run, and keeps actions from undoing a release.

// releasedReason is the exit reason of an action that a release has refused or interrupted.
const releasedReason = "the node released the resource at the end of its lease"

// runTracked calls run, unless a release forbids the action. A refused or interrupted action is cancelled, and so is not a
// failure.
func (r *Runner) runTracked(req Request, run func() ophistory.Outcome) ophistory.Outcome {
	if r.holdings.opts == nil || req.Rsc.Class == "stonith" || req.Rsc.RemoteConnection() {
		return run()
	}
	before, existed := r.holdings.get(req.Rsc.ID)
	if before.isReleased && req.Action != ophistory.Stop && !req.Adopt {
		return ophistory.NotStarted(releasedReason)
	}
	if !r.beginAction(req) {
		return ophistory.NotStarted(staleStartReason)
	}
	if before.isReleased {
		r.awaitKilled(before) // the agent could take a dying process for the service
	}
	out := run()

	after, _ := r.holdings.get(req.Rsc.ID)
	hasStopped := req.Action == ophistory.Stop && isSuccess(out)
	isCleanUp := req.Action == ophistory.Stop && before.isReleased
	if after.isReleased && !hasStopped && !isCleanUp {
		return ophistory.NotStarted(releasedReason)
	}
	r.endAction(req, out, existed)
	return out
}

func isSuccess(out ophistory.Outcome) bool {
	return out.Status == cib.ExecDone && out.RC == ophistory.RCOK
}

// beginAction records an action that is about to run. It returns false if a promised resource must not be activated.
func (r *Runner) beginAction(req Request) (isAllowed bool) {
	s, rsc := &r.holdings, req.Rsc.ID
	if !lrm.ChangesState(req.Action) {
		return true
	}
	if !ophistory.Activates(req.Action) || req.Adopt {
		s.update(func() {
			if h := s.byRsc[rsc]; h != nil {
				h.isChanging = true
			}
		})
		return true
	}

	expected := r.expectService(req)
	if h, _ := s.get(rsc); h.hasProcesses && expected.isKillable {
		expected = r.findService(req, h.unitCgroup) // someone may have restarted it by hand since the last monitor
	}
	var previous holding
	var existed, isPromised bool
	s.update(func() {
		h := s.byRsc[rsc]
		existed, isPromised = h != nil, s.isPromisedLocked(rsc)
		if existed {
			previous = *h
			h.isKillable = h.isKillable && expected.isKillable
		} else {
			h = &holding{rsc: req.Rsc, attrs: req.Attrs, service: expected}
			s.byRsc[rsc] = h
		}
		h.isStandby = false
		h.isChanging = true
	})
	// The lease is checked after the holding has been published. If this process hangs from here on, the node is reset.
	if !isPromised || (s.opts.HoldsLease() && req.Epoch >= r.Epoch()) {
		return true
	}
	s.update(func() {
		switch h := s.byRsc[rsc]; {
		case h.isReleased: // the stop that follows removes it
		case existed:
			*h = previous
		default:
			delete(s.byRsc, rsc)
		}
	})
	return false
}

// endAction updates the holding of a resource with the outcome of an action. existed is true if the resource had a holding
// before the action.
func (r *Runner) endAction(req Request, out ophistory.Outcome, existed bool) {
	s, rsc := &r.holdings, req.Rsc.ID
	if req.Action != ophistory.Monitor && !lrm.ChangesState(req.Action) {
		return
	}
	current, exists := s.get(rsc)
	isNotRunning := out.RC == ophistory.RCNotRunning
	cannotRunHere := out.Status == cib.ExecNotInstalled || out.RC == ophistory.RCInstalled || out.RC == ophistory.RCArgs

	next := holding{service: current.service, isStandby: current.isStandby}
	isInactive := false
	switch {
	case req.Action == ophistory.Stop && isSuccess(out):
		s.update(func() { delete(s.byRsc, rsc) })
		return
	case req.Action == ophistory.Stop && current.isReleased && out.Status != cib.ExecCancelled:
		// After a failed stop, nothing is known about the resource. Probes must run again.
		s.update(func() { s.byRsc[rsc] = &holding{rsc: req.Rsc, attrs: current.attrs} })
		return
	case out.Status == cib.ExecCancelled:
		isInactive = !exists || (!existed && isNotRunning)
	case req.isProbe() && (isNotRunning || (cannotRunHere && !exists)):
		isInactive = true
	case req.Action == ophistory.Monitor && isNotRunning:
		// The service has crashed. Its other processes may remain until the stop, and a release still kills them.
		isInactive = !exists
		next.hasProcesses = false
	default:
		next.service = r.findService(req, current.unitCgroup)
		showsRole := req.Action == ophistory.Start || req.Action == ophistory.Demote || req.Action == ophistory.Monitor
		keepsRole := current.isStandby && !showsRole
		next.isStandby = isPostgreSQL(req.Rsc) && isSuccess(out) && (showsRole || keepsRole)
	}

	isUnchanged := exists && !current.isChanging && next.service == current.service && next.isStandby == current.isStandby
	if (isInactive && !exists) || (!isInactive && isUnchanged) {
		return
	}
	s.update(func() {
		switch h := s.byRsc[rsc]; {
		case h != nil && h.isReleased: // only a stop ends that state
		case isInactive:
			delete(s.byRsc, rsc)
		case h == nil:
			s.byRsc[rsc] = &holding{rsc: req.Rsc, attrs: req.Attrs, service: next.service, isStandby: next.isStandby}
		default:
			h.service, h.isStandby, h.isChanging = next.service, next.isStandby, false
		}
	})
}

// guardLaunch calls launch, which starts an agent and reports whether that agent is in the resource's cgroup. A release can
// miss the agent of an activation that is still being launched, so it is confirmed only when guardLaunch has killed that
// agent. guardLaunch returns false without calling launch if the resource has already been released.
func (r *Runner) guardLaunch(c command, launch func() (isInCgroup bool)) (isLaunched bool) {
	s := &r.holdings
	var h *holding
	s.mu.Lock()
	if ophistory.Activates(c.action) {
		h = s.byRsc[c.rsc]
	}
	isReleased := h != nil && h.isReleased
	if h != nil && !isReleased {
		h.obstacles++
	}
	s.mu.Unlock()
	if isReleased {
		return false
	}
	isInCgroup := launch()
	if h == nil {
		return true
	}
	s.update(func() {
		h.isKillable = h.isKillable && (isInCgroup || isProcessless(h.rsc))
		isReleased = h.isReleased
		if !isReleased {
			h.obstacles--
		}
	})
	if isReleased && r.killService(s.copyOf(h)) {
		s.clearObstacle(h)
	}
	return true
}
