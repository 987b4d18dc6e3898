package reconstruct

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"gpcs/internal/history"
)

// manner says how a node has left the membership.
type manner int

const (
	left manner = iota // after a clean shutdown
	lost
	beingFenced // the fencing came first
)

// departure is the disappearance of a cluster node, as some other nodes have seen it.
type departure struct {
	node      string
	at        int64
	manner    manner
	observers []string
	isQuorate bool  // the observers kept their quorum
	seenIn    *step // nil if only logs show it
	isLogged  bool  // at is from a log. Otherwise it is the time of seenIn
	// isUnobserved is true if only the node's next start shows it, as when all nodes end together. at is then an estimate.
	isUnobserved bool
	restart      *restart // set if only the node's own log shows the departure
	// hasRival is true if the node has lost one of the observers at the same time, so that both were running.
	hasRival bool
	view     *history.Record
}

const (
	// detectionMS is the longest time that Corosync is assumed to need until it reports a lost node.
	detectionMS = 2 * 60_000
	// sameViewMS is the maximum time between the reports of one membership change.
	sameViewMS = 2000
)

// findDepartures collects the departures in the steps and in the logs.
func (b *builder) findDepartures() {
	reports := b.reports(logNodeLost, func(e LogEntry) string { return e.groups[0] })
	for _, s := range b.steps {
		if b.findColdStart(s) {
			continue
		}
		for _, node := range slices.Sorted(maps.Keys(s.nodes)) {
			if d := departureIn(s, node); d != nil {
				reports = d.adoptReport(reports, b.isZoneGuessed)
				b.departures = append(b.departures, d)
			}
		}
	}
	for _, r := range reports {
		if isMember, isKnown := b.isMember[r.groups[0]]; !isMember && isKnown || r.groups[0] == r.host {
			continue // the failure of its connection describes the loss of a remote node
		}
		d := &departure{node: r.groups[0], at: r.at, observers: r.hosts, isLogged: true, isQuorate: b.logged(logNoQuorum, r.host, r.at-5000, r.at+5000) == nil}
		isFencingRequested := slices.ContainsFunc(b.logged(logFenceResult, "", r.at-detectionMS, r.at+detectionMS),
			func(e LogEntry) bool { return e.groups[1] == d.node })
		switch {
		case b.logged(logNoGoodbye, r.host, r.at-5000, r.at+5000) != nil:
			d.manner = lost
		case b.hasRequestedShutdown(d.node, r.at):
		case isFencingRequested:
			d.manner = lost
		default:
			continue // the logs do not tell a shutdown from a failure
		}
		b.departures = append(b.departures, d)
	}
	slices.SortStableFunc(b.departures, func(x, y *departure) int { return cmp.Compare(x.at, y.at) })
}

// departureIn returns the departure of a node between a step and the previous one, or nil.
func departureIn(s *step, node string) *departure {
	is, d := s.nodes[node], &departure{node: node, at: s.at, observers: s.members(), isQuorate: s.isQuorate, seenIn: s}
	if s.previous == nil && is.isLost {
		d.manner = lost
		return d
	}
	if s.previous == nil || !is.isMember || is.isOnline || !s.previous.nodes[node].isOnline {
		return nil
	}
	switch was, planned := s.previous.nodes[node], s.previous.lastInput().fenceDecision(node); {
	case planned != nil && !isLoss(planned.Cause):
		d.manner = beingFenced
	case is.isLost && (!was.isShuttingDown || s.fenceDecision(node) != nil):
		d.manner = lost
	case is.isFenced && !was.isShuttingDown:
		d.manner = beingFenced
	case !was.isShuttingDown && s.dc != s.previous.dc && s.nodes[s.previous.dc].isLost: // a new DC knows only that the old one was expected
		d.manner = lost
	case !is.isRecorded: // the cluster has started again without it
		return nil
	}
	return d
}

// adoptReport gives a departure the time of the matching report from the logs, and returns the other reports. The controller of a
// node can end long before its Corosync does.
func (d *departure) adoptReport(reports []*witnessedEvent, isZoneGuessed bool) []*witnessedEvent {
	for i, r := range slices.Backward(reports) {
		if r.groups[0] != d.node || r.at > d.seenIn.at+10_000 && !isZoneGuessed || d.seenIn.previous != nil && r.at < d.seenIn.previous.at-sameViewMS ||
			!slices.ContainsFunc(r.hosts, func(host string) bool { return slices.Contains(d.observers, host) }) {
			continue
		}
		d.at, d.isLogged = min(d.at, r.at), true
		return slices.Delete(reports, i, i+1)
	}
	return reports
}

// hasRequestedShutdown reports whether a log shows that a node has begun to shut down since it last started or joined.
func (b *builder) hasRequestedShutdown(node string, until int64) bool {
	since := until - 24*60*60_000
	for _, e := range slices.Concat(b.logged(logStarting, node, since, until), b.logged(logNodeJoined, "", since, until)) {
		if e.kind == logStarting || e.groups[0] == node {
			since = max(since, e.at)
		}
	}
	return slices.ContainsFunc(b.logged(logShutdown, "", since, until), func(e LogEntry) bool { return cmp.Or(e.groups[0], e.host) == node })
}

// findColdStart reports whether all members of a step have started since the step before it, and know no resource yet. It adds a
// departure for each node that is known to have ended without a shutdown.
func (b *builder) findColdStart(s *step) bool {
	if s.index == 0 || s.hasHistory || len(s.members()) == 0 {
		return false
	}
	last := b.steps[s.index-1]
	startedAt := s.at
	for _, node := range s.members() {
		starts := b.logged(logStarting, node, last.at, s.at)
		if starts == nil && s.nodes[node].sinceMS <= last.at {
			return false
		} else if starts != nil {
			startedAt = min(startedAt, starts[0].at)
		}
	}
	lastSign := last.at
	for _, e := range b.logged(logResult, "", last.at, startedAt) {
		lastSign = e.at
	}
	for _, node := range last.members() {
		// Only a DC always saves an input when it shuts down. Another node needs its log.
		starts := b.logged(logStarting, node, last.at, s.at+detectionMS)
		isUnclean := starts == nil && node == last.dc && last.isInput || starts != nil && !b.hasRequestedShutdown(node, starts[0].at-1)
		if isUnclean && !last.nodes[node].isShuttingDown {
			b.departures = append(b.departures, &departure{node: node, at: lastSign + 1, manner: lost, seenIn: s, isUnobserved: true})
		}
	}
	return true
}

// dropLosingSides removes the departures that a partition has seen if the other partition went on. The rivalry remains as a
// sign of a network failure.
func (b *builder) dropLosingSides() {
	isDropped := map[*departure]bool{}
	for i, d := range b.departures {
		for _, other := range b.departures[i+1:] {
			if other.at-d.at > detectionMS {
				break
			}
			if d.manner == left || other.manner == left || !slices.Contains(d.observers, other.node) || !slices.Contains(other.observers, d.node) ||
				b.logged(logStarting, d.node, d.at, other.at) != nil || other.seenIn != nil && other.seenIn.follows(d.seenIn) {
				continue
			}
			d.hasRival, other.hasRival = true, true
			if rank := cmp.Compare(b.rank(d), b.rank(other)); rank < 0 {
				isDropped[d] = true
			} else if rank > 0 {
				isDropped[other] = true
			}
		}
	}
	b.departures = slices.DeleteFunc(b.departures, func(d *departure) bool { return isDropped[d] })
}

// follows reports whether earlier is in the chain of steps that leads to s.
func (s *step) follows(earlier *step) bool {
	for earlier != nil && s != nil && s.index > earlier.index {
		s = s.previous
	}
	return s != nil && s == earlier
}

// rank is higher for the account of the partition that has prevailed.
func (b *builder) rank(d *departure) (rank int) {
	if slices.ContainsFunc(b.fencings, func(f *fencing) bool { return f.removes(d.node) && abs(f.At-d.at) <= detectionMS }) {
		rank += 4
	}
	if b.logged(logStall, d.node, d.at-detectionMS, d.at+detectionMS) != nil {
		rank += 2
	}
	if d.isQuorate {
		rank++
	}
	return rank
}

// arrival is the return of a cluster node.
type arrival struct {
	node string
	at   int64
}

func (b *builder) arrivals() (list []arrival) {
	for _, s := range b.steps {
		for _, node := range s.members() {
			if s.previous != nil && (!s.previous.nodes[node].isOnline || !s.hasHistory) {
				list = append(list, arrival{node, s.at})
			}
		}
	}
	for _, e := range b.logByKind[logNodeJoined] {
		if e.groups[0] != e.host {
			list = append(list, arrival{e.groups[0], e.at})
		}
	}
	for _, d := range b.departures {
		if d.restart != nil && d.restart.joinedAt != 0 {
			list = append(list, arrival{d.node, d.restart.joinedAt})
		}
	}
	slices.SortStableFunc(list, func(x, y arrival) int { return cmp.Compare(x.at, y.at) })
	return list
}

// addViews creates a record for each membership change. It ignores the repeated reports of a node's absence or presence.
func (b *builder) addViews() {
	b.dropLosingSides()
	absent, arrivals := map[string]*departure{}, b.arrivals()
	if len(b.steps) > 0 {
		for node, n := range b.steps[0].nodes {
			if n.isMember && !n.isOnline && !n.isLost {
				absent[node] = &departure{at: b.steps[0].at}
			}
		}
	}
	admit := func(until int64) {
		for ; len(arrivals) > 0 && arrivals[0].at <= until; arrivals = arrivals[1:] {
			if a := arrivals[0]; absent[a.node] != nil && absent[a.node].at < a.at {
				delete(absent, a.node)
				view := b.viewAt(a.at, func(m *history.Members) bool { return len(m.Joined) > 0 })
				view.Joined, view.Members.Members, view.Quorate = append(view.Joined, a.node), b.present(absent), true
			}
		}
	}
	b.departures = slices.DeleteFunc(b.departures, func(d *departure) bool {
		if admit(d.at); absent[d.node] != nil && absent[d.node].node != "" {
			return true
		}
		absent[d.node] = d
		b.addToView(d, b.present(absent))
		return false
	})
	admit(math.MaxInt64)
	for _, view := range b.views {
		slices.Sort(view.Gone)
		slices.Sort(view.Joined)
		view.Text = view.Members.Summary()
	}
	for _, f := range b.fencings {
		if d := b.lastDeparture(f.Target, f.At); isLoss(f.Because) && d != nil {
			f.Cause = []string{d.view.ID}
		}
	}
}

func (b *builder) present(absent map[string]*departure) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.isMember)), func(node string) bool { return !b.isMember[node] || absent[node] != nil })
}

// viewAt returns the latest view if it is from the same moment and fits, or else a new one.
func (b *builder) viewAt(ms int64, fits func(*history.Members) bool) *history.Record {
	if n := len(b.views); n > 0 && ms-b.views[n-1].At <= sameViewMS && fits(b.views[n-1].Members) {
		return b.views[n-1]
	}
	view := b.register(&history.Record{ID: fmt.Sprint("v", len(b.views)+1), At: ms, Kind: history.View, Members: &history.Members{}})
	b.views = append(b.views, view)
	return view
}

func (b *builder) addToView(d *departure, present []string) {
	view := b.viewAt(d.at, func(m *history.Members) bool {
		return len(m.Gone) > 0 && !slices.ContainsFunc(d.observers, func(node string) bool { return slices.Contains(m.Gone, node) })
	})
	d.view, view.Gone, view.Quorate, view.Members.Members = view, append(view.Gone, d.node), d.isQuorate, present
	if d.seenIn != nil && !d.isUnobserved {
		view.Members.Members, view.Node = d.observers, d.seenIn.dc
	}
	switch d.manner {
	case left:
		view.Left = append(view.Left, d.node)
	case beingFenced:
		view.Fenced = append(view.Fenced, d.node)
		for _, f := range b.fencings {
			if f.Target == d.node && f.requestedAt <= d.at+sameEventMS && d.at-f.At <= detectionMS {
				view.Cause = []string{f.ID}
			}
		}
	case lost:
		if len(d.observers) > 0 && d.isLogged {
			view.Silent = b.silenceBefore(d)
		}
	}
}

// silenceBefore returns how long a lost node had been silent according to Corosync, or 0.
func (b *builder) silenceBefore(d *departure) int64 {
	for _, e := range slices.Backward(b.logged(logTokenLost, "", d.at-detectionMS, d.at)) {
		var tokenMS int64
		// Corosync waits for the consensus after the token, by default for 1.2 times as long.
		if _, err := fmt.Sscan(e.groups[0], &tokenMS); err == nil && slices.Contains(d.observers, e.host) && d.at-e.at <= 2*tokenMS {
			return d.at - e.at + tokenMS
		}
	}
	return 0
}

// lastDeparture returns the last departure of a node up to a Unix time in ms, or nil. An empty name selects all nodes.
func (b *builder) lastDeparture(node string, until int64) *departure {
	for _, d := range slices.Backward(b.departures) {
		if d.at <= until && (node == "" || d.node == node) {
			return d
		}
	}
	return nil
}
