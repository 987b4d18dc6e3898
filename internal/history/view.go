package history

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/fence"
)

// ViewChange describes the installation of a view on one member.
type ViewChange struct {
	Before *membership.View // the member's previous view; nil if there was none
	View   *membership.View
	Name   func(id uint32) string
	Left   []uint32      // departed nodes that left cleanly
	Heard  []uint32      // departed nodes whose heartbeats still arrived
	Silent int64         // ms since a lost node was last heard
	CIB    *cib.Document // the member's CIB before the change; may be nil
}

// View returns the record of a membership change.
func (r *Recorder) View(v ViewChange, by Attribution) Record {
	m := &Members{DC: v.Name(v.View.DC), Quorate: v.View.Quorum.Quorate, Silent: v.Silent}
	for _, id := range v.View.IDs() {
		m.Members = append(m.Members, v.Name(id))
		if v.View.Since[id] == v.View.Ballot.Counter || v.View.Since == nil && v.Before != nil && !v.Before.Has(id) {
			m.Joined = append(m.Joined, v.Name(id))
		}
	}
	var causes []string
	if v.Before != nil {
		m.Previous = ViewID(v.Before.Ballot)
		m.DeviceVote = v.deviceVoteChange()
		for _, id := range v.Before.IDs() {
			if v.View.Has(id) {
				if v.CIB != nil && v.isReplaced(id) && !v.isBeingFenced(id) {
					r.noteRejoined(v.CIB, v.Name(id), ViewID(v.View.Ballot))
				}
				continue
			}
			r.forgetExpected(strconv.FormatUint(uint64(id), 10))
			m.Gone = append(m.Gone, v.Name(id))
			switch why := v.fencingCause(id); {
			case slices.Contains(v.Left, id):
				m.Left = append(m.Left, v.Name(id))
			case why != nil:
				if m.Fenced = append(m.Fenced, v.Name(id)); why.Event != "" {
					causes = append(causes, why.Event)
				}
			case slices.Contains(v.Heard, id):
				m.Heard = append(m.Heard, v.Name(id))
			}
		}
	}
	if v.CIB != nil && len(m.lost()) > 0 {
		for _, p := range fence.Pending(v.CIB) {
			if p.Action != fence.On && !slices.Contains(m.Gone, p.Target) && !slices.Contains(m.DuringFencingOf, p.Target) {
				m.DuringFencingOf = append(m.DuringFencingOf, p.Target)
			}
		}
	}
	rec := Record{ID: ViewID(v.View.Ballot), Kind: View, Node: m.DC, Members: m, Text: m.Summary()}
	if job := drilljob.Read(v.CIB); job.IsRunning() && job.Current() != nil {
		m.IsDrill = job.Current().Scenario.Fences() && slices.Contains(m.Gone, job.Current().Node)
	}
	if len(m.lost()) == 0 {
		rec.Cause = causes
	}
	by.View, by.Order = rec.ID, 0
	return by.stamped(rec)
}

// deviceVoteChange returns how the quorum device's vote has changed, or "". The first view of other members never has
// the vote, which is no loss: the device has yet to decide about them.
func (v ViewChange) deviceVoteChange() VoteChange {
	hadVote, hasVote := v.Before.Quorum.Device, v.View.Quorum.Device
	switch {
	case hadVote == hasVote, !slices.Equal(v.Before.Members, v.View.Members), v.Before.Ring != v.View.Ring:
		return ""
	case hasVote:
		return VoteGained
	}
	return VoteLost
}

// isReplaced reports whether a member of both views has another daemon now.
func (v ViewChange) isReplaced(id uint32) bool {
	return !slices.ContainsFunc(v.Before.Members, func(m membership.Peer) bool { return m.ID == id && slices.Contains(v.View.Members, m) })
}

// isBeingFenced reports whether a fencing of a member is in progress or has just succeeded, or has cut it off from its storage.
func (v ViewChange) isBeingFenced(id uint32) bool {
	return v.fencingCause(id) != nil || fence.PendingCause(v.CIB, v.Name(id)) != nil || fence.CutOffBy(v.CIB, v.Name(id)) != ""
}

// fencingCause returns why a member was being fenced, or nil. The proof may have been stored already. A fencing for an earlier
// absence does not count.
func (v ViewChange) fencingCause(id uint32) *cause.Cause {
	if v.CIB == nil {
		return nil
	}
	why := fence.PendingCause(v.CIB, v.Name(id))
	if state := cib.NodeStateByName(v.CIB, v.Name(id)); state != nil {
		daemon, _, _ := strings.Cut(cib.FencedIncarnation(state), "-")
		isFenced := func(m membership.Peer) bool { return m.ID == id && strconv.FormatUint(m.Incarnation, 10) == daemon }
		if last, found := fence.LastSuccess(v.CIB, v.Name(id)); found && slices.ContainsFunc(v.Before.Members, isFenced) {
			why = last.Cause
		}
	}
	if why.Is(cause.NodeLost) || why.Is(cause.NodeUnseen) {
		return nil
	}
	return why
}

// Summary returns the text of the view's record.
func (m *Members) Summary() string {
	var list []string
	if lost := m.lost(); len(lost) > 0 {
		text := report.JoinAnd(lost) + wasOrWere(len(lost)) + " lost"
		if m.Silent > 0 {
			text += " (silent for " + FormatDuration(m.Silent) + ")"
		}
		if len(m.DuringFencingOf) > 0 {
			text += " during the fencing of " + report.JoinAnd(m.DuringFencingOf)
		}
		list = append(list, text)
	}
	if len(m.Fenced) > 0 {
		list = append(list, report.JoinAnd(m.Fenced)+wasOrWere(len(m.Fenced))+" being fenced and stopped responding")
	}
	if len(m.Heard) > 0 {
		list = append(list, "heartbeats of "+report.JoinAnd(m.Heard)+" still arrived, but other cluster traffic failed")
	}
	if len(m.Left) > 0 {
		list = append(list, report.JoinAnd(m.Left)+" left the cluster")
	}
	if len(m.Joined) > 0 {
		list = append(list, report.JoinAnd(m.Joined)+" joined the cluster")
	}
	switch m.DeviceVote {
	case VoteGained:
		list = append(list, "the quorum device voted for "+report.JoinAnd(m.Members))
	case VoteLost:
		list = append(list, report.JoinAnd(m.Members)+" lost the quorum device's vote")
	}
	if len(list) == 0 {
		list = append(list, "the members are "+report.JoinAnd(m.Members))
	}
	if !m.Quorate {
		list = append(list, "there is no quorum")
	}
	if m.IsDrill {
		return "drill: " + strings.Join(list, "; ")
	}
	return strings.Join(list, "; ")
}

// lost returns the departed nodes that neither left cleanly nor were being fenced.
func (m *Members) lost() []string {
	return slices.DeleteFunc(slices.Clone(m.Gone), func(n string) bool { return slices.Contains(m.Left, n) || slices.Contains(m.Fenced, n) })
}

func wasOrWere(n int) string {
	if n > 1 {
		return " were"
	}
	return " was"
}

// maxVoteDelayMS is the time within which a quorum device votes for the survivors of a loss.
const maxVoteDelayMS = 30_000

// bringsVoteFor reports whether r is the view in which the survivors of a loss have received the quorum device's vote.
func (r *Record) bringsVoteFor(loss *Record) bool {
	return r.Kind == View && loss.Kind == View && r.Previous == loss.ID && r.Quorate && !loss.Quorate && len(loss.Gone) > 0 &&
		len(r.Joined)+len(r.Gone) == 0 && r.At-loss.At <= maxVoteDelayMS
}
