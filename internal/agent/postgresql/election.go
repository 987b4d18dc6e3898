package postgresql

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql/wal"
)

// Election decides whether one node may be promoted while there is no primary.
type Election struct {
	Cluster
	Candidate string
	Quorum    QuorumRule
	// Binding is true for the decision to promote, which counts only sealed reports. Without it, the verdict is a forecast
	// for the promotion score.
	Binding bool
	// WroteRecord is true if the candidate has written the record, and has seen the cluster acknowledge that.
	WroteRecord bool
	// HasFailed is true if a promotion of the candidate has failed under this record.
	HasFailed bool
	// From is the parameter of that name; see FirstPrimary.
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
	// Forced means that an administrator has ordered the promotion of a candidate that would be refused. It should first
	// try to fetch WAL from Source, if that is set.
	Forced
)

// Verdict is an Outcome with its details.
type Verdict struct {
	Outcome Outcome
	Reason  string // for Refused and Undecided
	Source  string
	Target  wal.LSN
}

func refuse(format string, args ...any) Verdict { return Verdict{Reason: fmt.Sprintf(format, args...)} }

// report returns the data of a node. Its Kind is empty if the node has made no report that counts.
func (e Election) report(name string) Data {
	s := e.Node(name).Status
	if e.Binding && (!s.Sealed || s.SealedAt != e.Record.Generation) {
		return Data{}
	}
	return s.Data
}

// Decide returns the verdict.
func (e Election) Decide() Verdict {
	switch {
	case !e.Fencing:
		return refuse("the cluster has no fencing, which this agent requires")
	case !e.Quorate:
		return refuse("the cluster has no quorum")
	case e.IsPrimaryLeftRunning():
		return refuse("the primary may still be running on %s, which has stopped cluster services", e.Record.Primary)
	case e.IsPrimaryUnaccounted():
		return Verdict{Outcome: Undecided, Reason: fmt.Sprintf("the primary %s has not been fenced yet", e.Record.Primary)}
	}
	for _, n := range e.Nodes {
		if n.Name != e.Candidate && (n.Status.State == Primary || n.Status.State == Promoting) {
			return Verdict{Outcome: Undecided, Reason: n.Name + " is the primary"}
		}
	}
	own := e.report(e.Candidate)
	if own.Kind == Restored {
		return refuse("the backup on %s awaits its recovery", e.Candidate)
	}
	if !own.IsDatabase() || e.Record.HasPrimary() && own.System != e.Record.System {
		return refuse("%s has no complete copy of the database", e.Candidate)
	}
	if s := e.Node(e.Candidate).Status; s.IsBroken {
		return refuse("%s", s.Note)
	}
	var verdict Verdict
	if e.Record.HasPrimary() {
		verdict = e.succeedPrimary(own)
	} else {
		verdict = e.chooseFirstPrimary()
	}
	if verdict.Outcome == Refused && e.Node(e.Candidate).Request == ForcePromotion(e.Record) {
		verdict = Verdict{Outcome: Forced, Target: own.End}
		for _, n := range e.Nodes { // lose as little as possible
			if d := e.report(n.Name); d.IsServed && d.System == own.System && d.Overrides == own.Overrides && d.Timeline == own.Timeline && d.End > verdict.Target {
				verdict.Source, verdict.Target = n.Name, d.End
			}
		}
	}
	return verdict
}

// lacking returns the verdict for the case that the named nodes cannot be compared.
func (e Election) lacking(names []string, format string, args ...any) Verdict {
	verdict := refuse(format, args...)
	if len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !e.willReport(name) }) {
		verdict.Outcome = Undecided
	}
	return verdict
}

func (e Election) willReport(name string) bool {
	return e.Node(name).Started && e.report(name).Kind == ""
}

// succeedPrimary decides for a database that has had a primary.
func (e Election) succeedPrimary(own Data) Verdict {
	r := e.Record
	if e.Node(e.Candidate).IsReporting && r.Primary != e.Candidate {
		return refuse("%s is a reporting standby", e.Candidate)
	}
	if e.Node(r.Primary).Status.Data.Kind == Restored { // a standby would undo the recovery
		return refuse("the last primary %s now holds a restored backup", r.Primary)
	}
	// No other node can be promoted without a node that runs alone, so its record cannot be outdated.
	wasAlone := e.WroteRecord && r.Primary == e.Candidate && len(r.Standbys) == 0 && !r.Asynchronous
	if nodes := e.MayHaveLaterRecord(e.Quorum); len(nodes) > 0 && !wasAlone && !e.Node(e.Candidate).Status.HasCurrentRecord {
		return e.lacking(nodes, "%s may have accepted commits while %s was down", list(nodes), e.Candidate)
	}
	for _, n := range e.Nodes {
		d := e.report(n.Name)
		if r.isOwn(d) && d.Timeline.ID > r.Timeline.ID {
			return refuse("%s is on timeline %d, but the cluster has recorded timeline %d, so it was promoted outside the cluster",
				n.Name, d.Timeline.ID, r.Timeline.ID)
		}
	}
	best, source := e.latest(func(Node) bool { return true })
	if !r.isOnTimeline(own) {
		if r.IsPending && source == "" && r.isOwn(own) && own.Timeline == r.Parent && own.End >= r.Timeline.Begin {
			if r.Primary == e.Candidate {
				return Verdict{Outcome: Allowed} // its promotion was recorded, but then interrupted
			}
			return refuse("%s has all commits, but the unfinished promotion of %s may have begun timeline %d", e.Candidate, r.Primary, r.Timeline.ID)
		}
		if r.Primary == e.Candidate {
			return refuse("%s was the primary on timeline %d, but its data is no longer on that timeline", e.Candidate, r.Timeline.ID)
		}
		return refuse("%s lacks the commits of the last primary %s, because it has not reached timeline %d",
			e.Candidate, r.Primary, r.Timeline.ID)
	}
	if verdict, ok := e.coversAllCommits(best.End); !ok {
		return verdict
	}
	// The WAL of a broken or reporting server is needed only if it may have acknowledged commits that no other node has.
	if working, name := e.latest(func(n Node) bool { return !n.Status.IsBroken && !n.IsReporting }); working.End < best.End {
		if _, ok := e.coversAllCommits(working.End); ok {
			best, source = working, name
		}
	}
	switch {
	case own.End == best.End:
		return Verdict{Outcome: Allowed}
	case best.IsServed:
		return Verdict{Outcome: Behind, Source: source, Target: best.End}
	}
	return refuse("%s has later commits than %s, and its server is not running", source, e.Candidate)
}

// latest returns the report with the most WAL on the recorded timeline among some nodes, and the name of its node.
func (e Election) latest(among func(Node) bool) (best Data, source string) {
	r := e.Record
	for _, n := range e.Nodes {
		d := e.report(n.Name)
		if r.isOnTimeline(d) && (d.End > best.End || d.End == best.End && d.IsServed) && among(n) {
			best, source = d, n.Name
		}
	}
	return best, source
}

// coversAllCommits reports whether every acknowledged commit lies before end, a position on the recorded timeline. If not,
// it returns the verdict.
func (e Election) coversAllCommits(end wal.LSN) (Verdict, bool) {
	verdict, ok := e.hasEnoughReports(end)
	if r := e.Record; ok && end < r.Lowest() {
		verdict, ok = refuse("the WAL of the running nodes ends at %s, but the last primary %s had commits up to %s",
			end, r.Primary, max(r.Confirmed, r.Final)), false
		if slices.ContainsFunc(e.Nodes, func(n Node) bool { return e.willReport(n.Name) }) {
			verdict.Outcome = Undecided
		}
	}
	return verdict, ok
}

// hasEnoughReports is like coversAllCommits, but assumes that no node's data has gone back in time.
func (e Election) hasEnoughReports(end wal.LSN) (Verdict, bool) {
	r := e.Record
	// If a standby is ahead of the primary, the primary has lost data, and proves nothing.
	best, _ := e.latest(func(Node) bool { return true })
	if primary := e.report(r.Primary); r.isOnTimeline(primary) && primary.End == end && best.End == end || r.Final != 0 && end > r.Final {
		return Verdict{}, true
	}
	var missing []string
	for _, n := range e.Nodes {
		if r.Asynchronous && e.willReport(n.Name) {
			missing = append(missing, n.Name)
		}
	}
	for _, name := range r.Standbys {
		if d := e.report(name); !r.isOwn(d) || r.isOnTimeline(d) && d.End > end {
			missing = append(missing, name)
		}
	}
	verdict := e.lacking(missing, "the latest commits may be only on the last primary %s and on %s", r.Primary, list(missing))
	switch {
	case len(missing) == 0 && (len(r.Standbys) > 0 || r.Asynchronous):
		return Verdict{}, true
	case len(missing) == 0:
		verdict = refuse("the last primary %s had no synchronous standby, so only it has the latest commits", r.Primary)
	}
	if e.willReport(r.Primary) {
		verdict.Outcome = Undecided
	}
	return verdict, false
}

// chooseFirstPrimary decides for a new resource. It compares all instances.
func (e Election) chooseFirstPrimary() Verdict {
	var reports []NodeData
	var silent []string
	for _, n := range e.Nodes {
		if d := e.report(n.Name); d.Kind == "" {
			silent = append(silent, n.Name)
		} else {
			reports = append(reports, NodeData{n.Name, d})
		}
	}
	if len(reports) < e.Instances {
		verdict := refuse("the first start compares the data of all %d instances, and none is running on %s", e.Instances, list(silent))
		if slices.ContainsFunc(silent, e.willReport) {
			verdict.Outcome = Undecided
		}
		return verdict
	}
	latest, err := FirstPrimary(reports, e.From)
	if err != nil {
		return refuse("%v. To choose the data, %s", err, AdoptionAdvice(e.Primitive, "NODE"))
	}
	if e.Candidate != latest {
		return refuse("%s has the database and becomes the first primary", latest)
	}
	return Verdict{Outcome: Allowed}
}

// Promotion returns the record to store before the candidate is promoted to the timeline with the given ID. The verdict
// must be Allowed or Forced.
func (e Election) Promotion(verdict Verdict, mode Mode, timeline uint32) Record {
	own, old := e.report(e.Candidate), e.Record
	r := Record{ID: old.ID, Generation: old.Generation, Overrides: old.Overrides, Port: old.Port, System: own.System,
		Primary: e.Candidate, Timeline: wal.Timeline{ID: timeline, Begin: own.End}, Parent: own.Timeline, IsPending: true,
		Asynchronous: mode == Never}
	if verdict.Outcome == Forced {
		r.Overrides++
	}
	if r.Asynchronous || verdict.Outcome == Forced {
		return r
	}
	for _, n := range e.Nodes {
		if d := e.report(n.Name); n.Name != e.Candidate && r.CanFollowAtOnce(d) && !n.Status.IsBroken && !n.IsReporting {
			r.Standbys = append(r.Standbys, n.Name)
		}
	}
	if len(r.Standbys) == 0 && len(old.Standbys) > 0 && mode == Always { // commits wait until a standby has rejoined
		r.Standbys = slices.DeleteFunc(append([]string{old.Primary}, old.Standbys...), func(name string) bool { return name == e.Candidate })
	}
	slices.Sort(r.Standbys)
	return r
}

// list joins names for a message.
func list(names []string) string { return strings.Join(names, " and ") }
