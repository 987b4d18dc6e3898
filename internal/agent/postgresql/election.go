package postgresql

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql/wal"
)

// Election decides whether one node may be promoted while there is no primary. Unless it is forced, it allows only a
// candidate that has every acknowledged commit. It concludes that from the invariant of the Record, and from the
// reports in which the instances describe their data.
type Election struct {
	Cluster
	Candidate string
	Quorum    QuorumRule
	// Binding is true for the decision to promote, which counts only sealed reports. Without it, the verdict is a
	// forecast for the promotion score.
	Binding bool
	// HasSoleClaim is true if the candidate has written the record, has seen the cluster acknowledge that, and has done
	// nothing since that lets another node take over. It may then be promoted while the other nodes are absent.
	HasSoleClaim bool
	// Witness is needed only if NeedsSwap is true for the candidate.
	Witness Witness
	// HasFailed is true if a promotion of the candidate has failed under this record. It only lowers the score.
	HasFailed bool
	// From is the parameter "from": the node that the administrator prefers among equal ones at the first start.
	From string
}

// Outcome is the result of an election.
type Outcome int

const (
	// Refused means that the candidate is not known to have every acknowledged commit.
	Refused Outcome = iota
	// Undecided means that a running instance has yet to report.
	Undecided
	// Behind means that the candidate may be promoted once it has fetched the WAL up to Target from Source.
	Behind
	// Allowed means that the candidate has every acknowledged commit.
	Allowed
	// Forced means that an administrator has ordered the promotion of a candidate that would be refused. It should
	// first try to fetch WAL from Source, if that is set.
	Forced
)

// Verdict is an Outcome with its details.
type Verdict struct {
	Outcome Outcome
	// Reason explains Refused and Undecided.
	Reason string
	// Source is the node from which the candidate should fetch the WAL up to Target. It is set for Behind, and may be
	// set for Forced.
	Source string
	Target wal.LSN
}

func refuse(format string, args ...any) Verdict {
	return Verdict{Outcome: Refused, Reason: fmt.Sprintf(format, args...)}
}

func postpone(format string, args ...any) Verdict {
	return Verdict{Outcome: Undecided, Reason: fmt.Sprintf(format, args...)}
}

// report returns the data of a node. Its Kind is empty if the node has made no report that counts. An unsealed standby
// may still confirm commits of the old primary, so its position is good enough only for a forecast.
func (e Election) report(name string) Data {
	s := e.Node(name).Status
	if e.Binding && !s.IsSealedUnder(e.Record) {
		return Data{}
	}
	return s.Data
}

// willReport reports whether a node has a started instance whose report is still missing. An election that needs such a
// report is Undecided instead of Refused, so that the candidate waits for it and keeps its score.
func (e Election) willReport(name string) bool {
	return e.Node(name).Started && e.report(name).Kind == ""
}

// Decide returns the verdict. An administrator can override only the comparison of the data. Nothing overrides the
// checks before it, which prevent two primaries and the promotion of unusable data.
func (e Election) Decide() Verdict {
	if verdict, ok := e.excludesOtherPrimary(); !ok {
		return verdict
	}
	if verdict, ok := e.hasUsableCandidate(); !ok {
		return verdict
	}
	var verdict Verdict
	if e.Record.HasPrimary() {
		verdict = e.succeedPrimary()
	} else {
		verdict = e.chooseFirstPrimary()
	}
	isForced := e.Node(e.Candidate).Request == ForcePromotion(e.Record)
	switch {
	case verdict.Outcome != Refused || !isForced:
		return verdict
	case e.IsPrimaryUnaccounted(): // a released primary that is only paused may be able to commit alone
		return e.awaitFencing()
	}
	return e.forcedVerdict()
}

func (e Election) awaitFencing() Verdict {
	return postpone("the primary %s has not been fenced yet", e.Record.Primary)
}

// excludesOtherPrimary reports whether no other node runs as the primary, apart from a lost one that has released its
// instance. If not, it returns the verdict.
func (e Election) excludesOtherPrimary() (Verdict, bool) {
	last := e.Record.Primary
	switch {
	case !e.Fencing:
		return refuse("the cluster has no fencing, which this agent requires"), false
	case !e.Quorate:
		return refuse("the cluster has no quorum"), false
	case e.IsPrimaryLeftRunning():
		return refuse("the primary may still be running on %s, which has stopped cluster services", last), false
	case e.AwaitsFencingOfPrimary():
		return e.awaitFencing(), false
	}
	for _, n := range e.Nodes {
		claimsRole := n.Status.State == Primary || n.Status.State == Promoting
		if claimsRole && n.Name != e.Candidate {
			return postpone("%s is the primary", n.Name), false
		}
	}
	return Verdict{}, true
}

// hasUsableCandidate reports whether the candidate has a consistent copy of the database, and a server that works. If
// not, it returns the verdict.
func (e Election) hasUsableCandidate() (Verdict, bool) {
	own := e.report(e.Candidate)
	status := e.Node(e.Candidate).Status
	isOtherDatabase := e.Record.HasPrimary() && own.System != e.Record.System
	switch {
	case own.Kind == Restored:
		return refuse("the backup on %s awaits its recovery", e.Candidate), false
	case !own.IsDatabase(), isOtherDatabase:
		return refuse("%s has no complete copy of the database", e.Candidate), false
	case status.IsBroken:
		return refuse("%s", status.Note), false
	}
	return Verdict{}, true
}

// forcedVerdict returns the verdict for a forced promotion. To lose as little as possible, it names the running server
// that has the most WAL that the candidate can append to its own.
func (e Election) forcedVerdict() Verdict {
	own := e.report(e.Candidate)
	verdict := Verdict{Outcome: Forced, Target: own.End}
	for _, n := range e.Nodes {
		d := e.report(n.Name)
		hasSameHistory := d.System == own.System && d.Overrides == own.Overrides && d.Timeline == own.Timeline
		if hasSameHistory && d.IsServed && d.End > verdict.Target {
			verdict.Source = n.Name
			verdict.Target = d.End
		}
	}
	return verdict
}

// Promotion returns the record to store before the candidate is promoted to the timeline with the given ID. The verdict
// must be Allowed or Forced. The caller raises the generation.
func (e Election) Promotion(verdict Verdict, mode Mode, timeline uint32) Record {
	own := e.report(e.Candidate)
	next := Record{
		ID:           e.Record.ID,
		Generation:   e.Record.Generation,
		Overrides:    e.Record.Overrides,
		Nonce:        e.Record.Nonce,
		Port:         e.Record.Port,
		System:       own.System,
		Primary:      e.Candidate,
		Timeline:     wal.Timeline{ID: timeline, Begin: own.End},
		Parent:       own.Timeline,
		IsPending:    true,
		Asynchronous: mode == Never,
	}
	switch {
	case verdict.Outcome == Forced:
		// The other nodes may have commits that the candidate lacks. With the higher number, their data no longer
		// counts as this database, so the set is empty.
		next.Overrides++
	case !next.Asynchronous:
		next.Standbys = e.firstStandbys(next, mode)
	}
	return next
}

// firstStandbys returns the sorted synchronous set for the record of a promotion. Its members need not have the commits
// of earlier primaries yet: an election accepts only data that has reached the new timeline, and has them therefore.
func (e Election) firstStandbys(next Record, mode Mode) (standbys []string) {
	for _, n := range e.Nodes {
		if n.Name != e.Candidate && n.canBeSynchronous() && next.CanFollowAtOnce(e.report(n.Name)) {
			standbys = append(standbys, n.Name)
		}
	}
	old := e.Record
	mustKeepWaiting := mode == Always && len(old.Standbys) > 0
	if len(standbys) == 0 && mustKeepWaiting {
		// An empty set would let commits through. They wait until one of the old record's nodes has rejoined.
		standbys = append([]string{old.Primary}, old.Standbys...)
		standbys = slices.DeleteFunc(standbys, func(name string) bool { return name == e.Candidate })
	}
	slices.Sort(standbys)
	return standbys
}

// canBeSynchronous reports whether an election may rely on the node's server to receive and pass on WAL.
func (n Node) canBeSynchronous() bool { return !n.Status.IsBroken && !n.IsReporting }

// list joins names for a message.
func list(names []string) string { return strings.Join(names, " and ") }
