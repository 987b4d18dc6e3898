package model

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
)

// stateReader replays the history of one resource on one node, oldest entry first, to determine the resource's state on
// that node.
type stateReader struct {
	u            *unpacker
	rsc          *Resource
	node         *Node
	later        []*cib.HistoryEntry // entries after the current one
	lastFailure  *cib.HistoryEntry
	onFail       onFail
	worstFailure *cib.HistoryEntry // the entry that determines onFail
	trusted      bool              // see trustsFencing
}

func (s *stateReader) read(h *cib.HistoryEntry) {
	switch h.Task {
	case ophistory.Monitor, ophistory.Start, ophistory.Stop, ophistory.Promote, ophistory.Demote, ophistory.MigrateTo,
		ophistory.MigrateFrom, ophistory.ReportedFailure:
	default:
		return
	}
	if h.ExecStatus == cib.ExecCancelled || h.ExecStatus < cib.ExecPending || h.ExecStatus > cib.ExecNoSecrets {
		return // these results say nothing about the resource's state
	}
	if h.IntervalMS > 0 && h.ExitStatus < 0 && h.XML.SelectAttr("rc-code") == nil {
		return // any other operation without a result counts as failed, because the resource may be active
	}
	expired := h.ExecStatus != cib.ExecPending && s.expired(h)
	if expired && effectiveRC(h) != h.Expected {
		if h.IntervalMS == 0 {
			return
		}
		if s.node.Online && !s.node.Unclean {
			// Force the monitor to be rescheduled, so that its next success is recorded.
			s.u.expiredEntries[h.XML] = true
			return
		}
	}
	exit, exec := s.remap(h, expired)
	if MaskedProbe(h) && !s.rsc.InBundle() && (h.ExecStatus != cib.ExecDone || h.ExitStatus != ophistory.RCNotRunning) {
		s.u.banFrom(s.banTarget(), s.node)
	}
	switch exec {
	case cib.ExecPending:
		s.pending(h)
		return
	case cib.ExecDone:
		s.success(h, exit)
		return
	}
	if h.Task == ophistory.MigrateFrom && s.movesConnection() {
		s.takeoverFailed(h)
		return
	}
	switch exec {
	case cib.ExecNotInstalled:
		action := s.u.onFailOf(s.rsc, h)
		if action.response == onFailIgnore {
			s.onFail = onFailBan
		}
		s.u.banFrom(s.banTarget(), s.node)
		s.failure(h, exit, action)
		return
	case cib.ExecNotConnected:
		if conn := s.node.Connection; conn != nil && s.node.Kind != Member && conn.Managed && !s.reconnectedSince(h) {
			conn.Failed, conn.StopIfFailed = true, true
		}
	}
	s.failed(h, exit, exec)
}

// reconnectedSince reports whether the resource was stopped or started on the node after h failed because the node was
// not connected. In that case, the failure is still in the history but no longer reflects the connection's state. The
// check applies only to node states written by gpcs, because Pacemaker erases the history when it reconnects.
func (s *stateReader) reconnectedSince(h *cib.HistoryEntry) bool {
	return s.node.recordedByGPCS() &&
		slices.ContainsFunc(s.later, func(next *cib.HistoryEntry) bool {
			return (next.Task == ophistory.Stop || next.Task == ophistory.Start) && next.ExecStatus == cib.ExecDone && next.LastChange >= h.LastChange
		})
}

func (s *stateReader) failed(h *cib.HistoryEntry, exit int, exec cib.ExecStatus) {
	action := s.u.onFailOf(s.rsc, h)
	if action.response == onFailIgnore || action.response == onFailRestartContainer && h.Task == ophistory.Stop {
		s.success(h, h.Expected)
		s.rsc.FailureIgnored = true
		s.u.recordFailure(s.rsc, s.node, h)
		if action.response == onFailRestartContainer && s.onFail <= onFailRestart {
			s.onFail = action.response
		}
		return
	}
	s.failure(h, exit, action)
	switch exec {
	case cib.ExecErrorHard:
		s.u.banFrom(s.banTarget(), s.node)
	case cib.ExecErrorFatal:
		s.banEverywhere(s.banTarget(), h)
	}
}

// banEverywhere bans target from all nodes because of the failure h.
func (s *stateReader) banEverywhere(target *Resource, h *cib.HistoryEntry) {
	if s.trusted { // without the brake, fencing would erase this failure
		s.u.banFrom(target, s.node)
		return
	}
	s.u.banFrom(target, nil)
	s.u.FatalOps = append(s.u.FatalOps, FatalOp{FailedOp{s.rsc, s.node, h}, target})
}

// effectiveRC returns the exit status of h, with the degraded statuses mapped to success.
func effectiveRC(h *cib.HistoryEntry) int {
	switch h.ExitStatus {
	case ophistory.RCDegraded:
		return ophistory.RCOK
	case ophistory.RCDegradedProm:
		return ophistory.RCPromoted
	}
	return h.ExitStatus
}

// banTarget returns the resource to ban after a hard error. For an anonymous instance, that is the whole clone.
func (s *stateReader) banTarget() *Resource {
	if s.rsc.Unique {
		return s.rsc
	}
	return s.rsc.Top()
}

// remap returns the effective exit status and execution status of h. The execution status distinguishes success, a soft
// error, a hard error (which bans the node) and a fatal error (which bans all nodes).
func (s *stateReader) remap(h *cib.HistoryEntry, expired bool) (exit int, exec cib.ExecStatus) {
	exit, exec = effectiveRC(h), h.ExecStatus
	if exit != h.ExitStatus && !expired {
		s.u.recordFailure(s.rsc, s.node, h)
	}
	if MaskedProbe(h) && !s.rsc.InBundle() {
		exit, exec = ophistory.RCNotRunning, cib.ExecDone
	}
	switch exec {
	case cib.ExecDone, cib.ExecError:
	case cib.ExecNoFenceDevice, cib.ExecNoSecrets:
		return exit, cib.ExecErrorHard
	default:
		return exit, exec
	}
	return exit, s.classifyExit(h, exit, expired)
}

// classifyExit returns the execution status that follows from the exit status of an operation that ran. It may also
// update the resource's role.
func (s *stateReader) classifyExit(h *cib.HistoryEntry, exit int, expired bool) cib.ExecStatus {
	exec := cib.ExecError
	// Without a transition key, the expected exit status is unknown, and the operation counts as failed.
	if exit == h.Expected || h.Expected < 0 && exit == ophistory.RCOK && h.XML.SelectAttr("transition-key") != nil {
		exec = cib.ExecDone
	}
	switch exit {
	case ophistory.RCOK:
		if h.Probe() && h.Expected == ophistory.RCNotRunning {
			return cib.ExecDone
		}
	case ophistory.RCNotRunning:
		if h.Probe() || h.Expected == exit || !s.rsc.Managed {
			s.rsc.Role = RoleStopped
			// After a restart, gpcs restores an earlier failure together with a probe. That probe must not end on-fail=standby.
			if s.onFail != onFailStandby || !h.Probe() || !s.node.recordedByGPCS() {
				s.onFail = onFailIgnore
			}
			s.rsc.NextRole = RoleUnknown
			return cib.ExecDone
		}
	case ophistory.RCPromoted:
		if !expired || exit == h.Expected {
			s.rsc.Role = RolePromoted
		}
		if h.Probe() {
			return cib.ExecDone
		}
	case ophistory.RCFailedPromoted:
		if !expired {
			s.rsc.Role = RolePromoted
		}
		return cib.ExecError
	case ophistory.RCConfigured:
		if s.rsc.Agent() == trait.PostgreSQL { // a node with another release may reject what the running primary accepts
			return cib.ExecErrorHard
		}
		return cib.ExecErrorFatal
	case ophistory.RCUnimplemented, ophistory.RCInstalled, ophistory.RCArgs, ophistory.RCPermission:
		if exit == ophistory.RCUnimplemented && h.IntervalMS > 0 {
			return cib.ExecError
		}
		if h.Task == ophistory.Stop && !s.u.FencingPossible(s.node, func(n *Node) bool { return n.Online }) {
			s.rsc.Managed, s.rsc.Blocked = false, true
		}
		return cib.ExecErrorHard
	default:
		return cib.ExecError // this exit status says nothing about the resource's state, even if it was expected
	}
	return exec
}

// setActive gives the resource its lowest active role: Unpromoted if it is promotable, otherwise Started.
func (s *stateReader) setActive() {
	if s.rsc.Top().Promotable {
		s.rsc.Role = RoleUnpromoted
		return
	}
	s.rsc.Role = RoleStarted
}

func (s *stateReader) pending(h *cib.HistoryEntry) {
	r := s.rsc
	if s.failedSince(h) {
		return
	}
	switch {
	case h.Task == ophistory.Start:
		r.StartPending = true
		s.setActive()
	case h.Task == ophistory.Promote:
		r.Role = RolePromoted
	case h.Task == ophistory.MigrateTo && s.node.Unclean:
		// The resource may have reached the target, so it must be stopped there.
		if target := s.u.nodeByName[cib.Value(h.XML, "migrate_target")]; target != nil {
			s.u.earlyStop(r, target)
		}
	}
	// A pending start or promotion overwrites the entry of the action that has recovered an earlier failure, so it must end that
	// failure too. Pacemaker's scheduler rarely runs while an action is pending.
	if (h.Task == ophistory.Start || h.Task == ophistory.Promote) && (s.u.forExecution || s.node.recordedByGPCS()) {
		s.clearFailure()
	}
	if r.PendingTask == "" && (h.IntervalMS > 0 || h.Task != ophistory.Monitor) {
		r.PendingTask, r.PendingNode, r.PendingSince = h.Task, s.node, h.LastChange
	}
	r.Monitoring = r.Monitoring || h.Task == ophistory.Monitor && h.IntervalMS > 0
}

// failedSince reports whether the pending monitor h has since failed. A failure is recorded in a separate entry, so the
// pending entry remains in the history.
func (s *stateReader) failedSince(h *cib.HistoryEntry) bool {
	f := s.lastFailure
	return f != nil && f.Task == h.Task && f.IntervalMS == h.IntervalMS && f.LastChange != 0 && h.LastChange != 0 && f.LastChange >= h.LastChange
}

// success updates the resource's state for an operation that succeeded or whose failure is ignored.
func (s *stateReader) success(h *cib.HistoryEntry, exit int) {
	r, clear := s.rsc, false
	switch {
	case exit == ophistory.RCInstalled || MaskedProbe(h) && !r.InBundle():
		r.Role = RoleStopped
	case exit == ophistory.RCNotRunning:
		clear = true
	case h.Task == ophistory.Monitor:
		clear = s.lastFailure != nil && s.lastFailure.Key == h.Key
		if r.Role < RoleStarted {
			s.setActive()
		}
	case h.Task == ophistory.Start || h.Task == ophistory.MigrateFrom:
		r.Role, clear = RoleStarted, true
	case h.Task == ophistory.Stop:
		r.Role, clear = RoleStopped, true
	case h.Task == ophistory.Promote:
		r.Role, clear = RolePromoted, true
	case h.Task == ophistory.Demote:
		clear = s.onFail == onFailDemote
		r.Role = RoleUnpromoted
	case h.Task == ophistory.MigrateTo:
		s.migratedTo(h)
	}
	if clear {
		s.clearFailure()
	}
}

// clearFailure cancels the on-fail response to earlier failures, if a later success resolves them.
func (s *stateReader) clearFailure() {
	switch s.onFail {
	case onFailBlock, onFailIgnore, onFailDemote, onFailRestart, onFailRestartContainer:
	case onFailResetRemote:
		if s.rsc.ReconnectMS != 0 {
			return
		}
	default:
		return
	}
	s.onFail, s.rsc.NextRole = onFailIgnore, RoleUnknown
}

func (s *stateReader) failure(h *cib.HistoryEntry, exit int, action failAction) {
	r := s.rsc
	s.lastFailure = h
	if s.u.Config.Symmetric || exit != ophistory.RCInstalled { // in an opt-in cluster, agents need not be on every node
		s.u.recordFailure(r, s.node, h)
	}
	if action.response >= s.onFail {
		s.onFail, s.worstFailure = action.response, h
	}
	switch h.Task {
	case ophistory.Stop:
		s.u.banFrom(r, s.node)
	case ophistory.MigrateTo, ophistory.MigrateFrom:
		s.migrationFailed(h)
	case ophistory.Promote:
		r.Role = RolePromoted
	case ophistory.Demote:
		switch {
		case action.response == onFailBlock:
			r.Role, r.NextRole = RolePromoted, RoleStopped
		case exit == ophistory.RCNotRunning:
			r.Role = RoleStopped
		default:
			r.Role = RoleUnpromoted
		}
	}
	if h.Probe() && h.ExitStatus == ophistory.RCInstalled {
		r.Role = RoleStopped
	} else if r.Role < RoleStarted {
		s.setActive()
	}
	if action.role != RoleStarted && r.NextRole < action.role {
		r.NextRole = action.role
	}
	if action.role == RoleStopped {
		target := r
		if r.Number >= 0 && !r.Unique {
			target = r.Top()
		}
		s.banEverywhere(target, h)
	}
}

// recordFailure adds h to c.FailedOps, at most once per operation and node. Failures on offline nodes are skipped.
func (u *unpacker) recordFailure(r *Resource, n *Node, h *cib.HistoryEntry) {
	if !n.Online {
		return
	}
	for _, f := range u.FailedOps {
		if f.Entry.Key == h.Key && f.Node == n {
			return
		}
	}
	u.FailedOps = append(u.FailedOps, FailedOp{r, n, h})
}

// applyFinalState applies the result of replaying a resource's whole history on one node.
func (u *unpacker) applyFinalState(s *stateReader) {
	r, n := s.rsc, s.node
	active := r.Role > RoleStopped
	if r.Role != RoleUnknown {
		for p := r; p != nil; p = p.Parent {
			p.Known[n.Index] = true
			if p.Unique {
				break
			}
		}
	}
	if s.onFail != onFailIgnore && s.worstFailure != nil {
		r.Failure = cause.Failure(r.ConfiguredID(), n.Name, s.worstFailure)
		if c := n.Connection; c != nil && c.Failure != nil && s.worstFailure.ExecStatus != cib.ExecDone { // the agent has not responded
			r.Failure = n.LossCause()
		}
		if s.onFail == onFailFence && n.FenceCause.Is(cause.NodeLost) { // the failure came first, and its fencing may have begun
			n.FenceCause = r.Failure
		}
	}
	if active {
		u.holdLeftRunning(r, n)
	}
	if active && !n.Online && !n.Maintenance && r.Managed {
		u.activeOnOffline(r, n)
	}
	saved, effect := s.onFail, s.onFail
	if n.Unclean {
		effect = onFailIgnore
	}
	u.applyOnFail(r, n, effect, active)
	if r.Failed && r.IsRemoteConnection {
		if rn := u.nodeByID[r.ID]; rn != nil && rn.Unclean {
			rn.Unseen = false
		}
	}
	switch {
	case r.Role > RoleStopped:
		u.setRunning(r, n, saved != onFailIgnore)
		switch effect {
		case onFailIgnore:
		case onFailDemote, onFailBlock:
			r.Failed = true
		default:
			r.Failed, r.StopIfFailed = true, true
		}
	case BaseName(r.HistoryName) != r.HistoryName:
		// A stopped instance is not tied to the instance number in its history.
		r.HistoryName = ""
	default:
		for i := range u.EarlyActions {
			if a := &u.EarlyActions[i]; a.Resource == r && a.Node == n && a.Task == ophistory.Stop {
				a.Optional = true
			}
		}
	}
	if r.Role == RoleStopped && r.PartialSource == n && r.PartialTarget != nil {
		r.Role = RoleStarted
	}
}
