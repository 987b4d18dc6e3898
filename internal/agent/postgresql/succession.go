package postgresql

import (
	"slices"

	"gpcs/internal/agent/postgresql/wal"
)

// This file has the part of an Election that finds the successor of the recorded primary. It answers three questions:
//
//  1. Is the record the latest one? Otherwise its invariant says nothing about the latest commits.
//  2. Is the candidate on the recorded timeline? It then has the commits of all earlier primaries.
//  3. Do the reports show a position on that timeline that covers all acknowledged commits? The candidate must
//     reach it.

// succeedPrimary decides for a database that has had a primary.
func (e Election) succeedPrimary() Verdict {
	r := e.Record
	// The last primary may be the only node with the latest commits, so it stays eligible if it becomes a reporting
	// node.
	if e.Node(e.Candidate).IsReporting && r.Primary != e.Candidate {
		return refuse("%s is a reporting standby", e.Candidate)
	}
	if e.Node(r.Primary).Status.Data.Kind == Restored { // a standby would undo the recovery
		return refuse("the last primary %s now holds a restored backup", r.Primary)
	}
	if verdict, ok := e.hasLatestRecord(); !ok {
		return verdict
	}
	for _, n := range e.Nodes {
		if d := e.report(n.Name); r.isPromotedOutside(d) {
			return refuse("%s is on timeline %d, but the cluster has recorded timeline %d, "+
				"so it was promoted outside the cluster", n.Name, d.Timeline.ID, r.Timeline.ID)
		}
	}
	// Positions on different timelines are not comparable: an earlier primary can have more WAL, and still lack
	// commits.
	if !r.isOnTimeline(e.report(e.Candidate)) {
		return e.decideOffTimeline()
	}
	return e.comparePositions()
}

// hasLatestRecord reports whether no node has a later record. If not, it returns the verdict. The witness's reply only
// forecasts the swap, which decides when the promotion is recorded.
func (e Election) hasLatestRecord() (Verdict, bool) {
	if e.NeedsSwap(e.Candidate) && !e.Witness.Confirms(e.Record) {
		return e.withoutReports(e.Peers(e.Candidate), "%s", e.WitnessObjection(e.Candidate, e.Witness)), false
	}
	nodes := e.MayHaveLaterRecord(e.Quorum)
	// The witness can have returned from a backup. It therefore vouches only for the last primary, and only if the peer
	// is not about to compare its own copy.
	isConfirmed := e.Witness.Confirms(e.Record) && !slices.ContainsFunc(nodes, e.willReport)
	switch {
	case len(nodes) == 0, e.knowsRecordIsLatest(), isConfirmed && e.Record.Primary == e.Candidate:
		return Verdict{}, true
	case isConfirmed:
		return refuse("%s is a standby, and has not met the last primary %s since it booted", e.Candidate, e.Record.Primary), false
	}
	return e.withoutReports(nodes, "%s may have accepted commits while %s was down", list(nodes), e.Candidate), false
}

// knowsRecordIsLatest reports whether the candidate knows that no node has a later record, whichever nodes are absent.
func (e Election) knowsRecordIsLatest() bool {
	// No other node can be promoted without a node that runs alone, so its record cannot be outdated.
	ranAlone := e.HasSoleClaim && e.Record.Primary == e.Candidate && e.Record.HasLonePrimary()
	return ranAlone || e.Node(e.Candidate).Status.HasCurrentRecord
}

// decideOffTimeline decides for a candidate that is not on the recorded timeline. It allows only the repetition of an
// interrupted promotion, by the same node. A second node would create another timeline with the same ID.
func (e Election) decideOffTimeline() Verdict {
	r := e.Record
	own := e.report(e.Candidate)
	isRecordedPrimary := r.Primary == e.Candidate

	// Under a pending record, the primary has acknowledged no commit and has had no follower.
	_, nodeOnTimeline := e.mostWAL(anyNode)
	isTimelineUnused := r.IsPending && nodeOnTimeline == ""
	hasElectedWAL := r.isOwn(own) && own.Timeline == r.Parent && own.End >= r.Timeline.Begin
	hasAllCommits := isTimelineUnused && hasElectedWAL
	switch {
	case hasAllCommits && isRecordedPrimary:
		return Verdict{Outcome: Allowed}
	case hasAllCommits:
		return refuse("%s has all commits, but the unfinished promotion of %s may have begun timeline %d",
			e.Candidate, r.Primary, r.Timeline.ID)
	case isRecordedPrimary:
		return refuse("%s was the primary on timeline %d, but its data is no longer on that timeline",
			e.Candidate, r.Timeline.ID)
	}
	return refuse("%s lacks the commits of the last primary %s, because it has not reached timeline %d",
		e.Candidate, r.Primary, r.Timeline.ID)
}

// comparePositions decides for a candidate on the recorded timeline. Nobody knows which of the last commits were
// acknowledged, so the candidate must get the most WAL that a node has reported.
func (e Election) comparePositions() Verdict {
	best, source := e.mostWAL(anyNode)
	if verdict, ok := e.coversAllCommits(best.End); !ok {
		return verdict
	}
	// The WAL of a broken or reporting server is needed only if it may have acknowledged commits that no other node
	// has.
	if working, name := e.mostWAL(Node.canBeSynchronous); working.End < best.End {
		if _, ok := e.coversAllCommits(working.End); ok {
			best, source = working, name
		}
	}
	switch {
	case e.report(e.Candidate).End == best.End:
		return Verdict{Outcome: Allowed}
	case best.IsServed:
		return Verdict{Outcome: Behind, Source: source, Target: best.End}
	}
	return refuse("%s has later commits than %s, and its server is not running", source, e.Candidate)
}

func anyNode(Node) bool { return true }

// mostWAL returns the report with the most WAL on the recorded timeline among some nodes, and the name of its node. The
// name is "" if none of them is on that timeline. A server from which WAL can be fetched wins a tie.
func (e Election) mostWAL(among func(Node) bool) (best Data, source string) {
	for _, n := range e.Nodes {
		d := e.report(n.Name)
		if !among(n) || !e.Record.isOnTimeline(d) {
			continue
		}
		winsTie := d.End == best.End && d.IsServed
		if d.End > best.End || winsTie {
			best, source = d, n.Name
		}
	}
	return best, source
}

// coversAllCommits reports whether every acknowledged commit lies before end, a position on the recorded timeline. If
// not, it returns the verdict.
func (e Election) coversAllCommits(end wal.LSN) (Verdict, bool) {
	if verdict, ok := e.hasEnoughReports(end); !ok {
		return verdict, false
	}
	r := e.Record
	if end >= r.Lowest() {
		return Verdict{}, true
	}
	// The reports contradict the record, so a node's data has gone back in time. Any other node may still have the WAL.
	verdict := refuse("the WAL of the running nodes ends at %s, but the last primary %s had commits up to %s",
		end, r.Primary, max(r.Confirmed, r.Final))
	if slices.ContainsFunc(e.Nodes, func(n Node) bool { return e.willReport(n.Name) }) {
		verdict.Outcome = Undecided
	}
	return verdict, false
}

// hasEnoughReports reports whether every acknowledged commit lies before end, assuming that no node's data has gone
// back in time. If not, it returns the verdict. Each of three sources is enough: the last primary, the record of its
// shutdown, or all members of its synchronous set.
func (e Election) hasEnoughReports(end wal.LSN) (Verdict, bool) {
	r := e.Record
	coversShutdown := r.Final != 0 && end > r.Final
	if e.lastPrimaryEndsAt(end) || coversShutdown {
		return Verdict{}, true
	}
	var verdict Verdict
	switch missing := e.mayHaveCommitsAfter(end); {
	case len(missing) > 0:
		verdict = e.withoutReports(missing, "the latest commits may be only on the last primary %s and on %s",
			r.Primary, list(missing))
	case r.HasLonePrimary():
		verdict = refuse("the last primary %s had no synchronous standby, so only it has the latest commits", r.Primary)
	default:
		return Verdict{}, true
	}
	if e.willReport(r.Primary) { // its report would be enough
		verdict.Outcome = Undecided
	}
	return verdict, false
}

// lastPrimaryEndsAt reports whether the recorded primary has reported that its WAL ends at a position. If a standby is
// ahead of the primary, the primary has lost data, and its report proves nothing.
func (e Election) lastPrimaryEndsAt(end wal.LSN) bool {
	primary := e.report(e.Record.Primary)
	best, _ := e.mostWAL(anyNode)
	return e.Record.isOnTimeline(primary) && primary.End == end && best.End == end
}

// mayHaveCommitsAfter returns the nodes that the election cannot do without, and that are not known to end at or before
// a position. One member's confirmation is enough for a commit, so every member of the synchronous set is needed.
func (e Election) mayHaveCommitsAfter(end wal.LSN) (nodes []string) {
	r := e.Record
	if r.Asynchronous { // commits may be lost, but not those that a running instance has
		for _, n := range e.Nodes {
			if e.willReport(n.Name) {
				nodes = append(nodes, n.Name)
			}
		}
	}
	for _, member := range r.Standbys {
		// A member that is still on an earlier timeline has confirmed none of this primary's commits.
		d := e.report(member)
		isUnknown := !r.isOwn(d) // it has not reported, or no longer has the data with which it confirmed commits
		isAhead := r.isOnTimeline(d) && d.End > end
		if isUnknown || isAhead {
			nodes = append(nodes, member)
		}
	}
	return nodes
}

// withoutReports returns the verdict if the election needs a usable report from each of the nodes. It is Undecided if
// all of them are about to report, and Refused otherwise. There must be at least one node.
func (e Election) withoutReports(nodes []string, format string, args ...any) Verdict {
	for _, name := range nodes {
		if !e.willReport(name) {
			return refuse(format, args...)
		}
	}
	return postpone(format, args...)
}
