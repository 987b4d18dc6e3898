package reconstruct

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/history"
	"gpcs/internal/history/incident"
)

// Incident is an incident with the evidence for it.
type Incident struct {
	api.Incident
	// Evidence names the files and quotes the log lines that show the cause.
	Evidence []string `json:"evidence,omitempty"`
}

// A review costs time for each record that it sees, and an archive can have thousands of failures.
const (
	minContext, maxContext = 40, 200 // records before an incident
	contextMS              = 10 * 60_000
	// After this many records, or reviews with a fault, an incident's description is final. Later reviews see only minContext records.
	maxDescribed, maxDescribedFaults = 1000, 100
)

// incidents replays the history to the reviewer that a DC runs. It takes a new reviewer whenever all incidents have ended.
func (b *builder) incidents(h *history.History, end time.Time) (list []Incident) {
	var log *incident.Log // nil while no incident is open
	var reviewer incident.Reviewer
	finish := func() {
		for _, i := range log.Incidents() {
			list = append(list, b.withEvidence(i))
		}
		log, reviewer = nil, incident.Reviewer{}
	}
	records := slices.SortedStableFunc(slices.Values(h.Records), func(x, y history.Record) int { return cmp.Compare(x.At, y.At) })
	state := health{builder: b, failedAt: map[string]int64{}, recoveredAt: map[string]int64{}}
	var recent []history.Record
	next, seen, faults := 0, 0, 0
	for _, now := range b.reviewTimes(records, end.UnixMilli()) {
		first, hasFault := next, false
		for ; next < len(records) && records[next].At <= now; next++ {
			hasFault = state.apply(&records[next]) || hasFault
		}
		if log == nil && !hasFault {
			continue
		} else if log == nil {
			log, recent, seen, faults = new(incident.Log), contextOf(records[:first], now), 0, 0
		}
		if hasFault {
			faults++
		}
		if seen += next - first; hasFault && (seen > maxDescribed || faults > maxDescribedFaults) {
			recent = recent[max(0, len(recent)-minContext):]
		}
		state.now, recent = now, append(recent, records[first:next]...)
		reviewer.Review(log, incident.Observation{Now: time.UnixMilli(now).In(b.Zone), Recent: recent,
			Cluster: &model.Cluster{}, Works: state.works, IsPartial: true})
		if !log.HasOpen() {
			finish()
		}
	}
	if log != nil {
		finish()
	}
	return list
}

// contextOf returns a copy of the last records before an incident, without the faults of earlier incidents.
func contextOf(earlier []history.Record, now int64) []history.Record {
	from := max(0, len(earlier)-maxContext)
	for len(earlier)-from > minContext && now-earlier[from].At > contextMS {
		from++
	}
	return slices.DeleteFunc(slices.Clone(earlier[from:]), func(r history.Record) bool { return r.IsPartOfIncident() })
}

// reviewTimes returns the moments at which an incident can begin or end, as Unix times in ms.
func (b *builder) reviewTimes(records []history.Record, end int64) (times []int64) {
	quiet := incident.QuietTime.Milliseconds()
	for i := range records {
		if r := &records[i]; r.IsPartOfIncident() {
			times = append(times, r.At)
		} else if recovered(r) != nil {
			times = append(times, r.At, r.At+quiet)
		}
	}
	for _, s := range b.steps {
		times = append(times, s.at, s.at+quiet)
	}
	times = append(times, end+quiet)
	slices.Sort(times)
	return slices.Compact(times)
}

// recovered returns the resource that a record has started, or the nodes that it has added.
func recovered(r *history.Record) []string {
	if r.Kind == history.View {
		return r.Joined
	}
	if r.Kind == history.Action && r.OK && slices.Contains([]string{ophistory.Start, ophistory.Promote, ophistory.MigrateFrom}, r.Operation) {
		return []string{baseID(r.Resource)}
	}
	return nil
}

// health determines whether a resource or a node works at the moment now. Pacemaker saves no input after a recovery, so the snapshots
// alone would end an incident too late.
type health struct {
	*builder
	now                   int64
	failedAt, recoveredAt map[string]int64
}

// apply notes a record, and reports whether it is a fault.
func (h *health) apply(r *history.Record) bool {
	for _, name := range recovered(r) {
		h.recoveredAt[name] = r.At
	}
	for _, name := range slices.Concat(r.FaultSubjects()) {
		h.failedAt[name] = r.At
	}
	return r.IsPartOfIncident()
}

// works ignores the snapshots for a cluster node, because those of its own partition always show it online.
func (h *health) works(name string) bool {
	n := h.stepsUntil(h.now)
	if n > 0 && !h.isMember[name] && h.steps[n-1].at > max(h.failedAt[name], h.recoveredAt[name]) {
		isBroken, isKnown := h.steps[n-1].broken[name]
		return isKnown && !isBroken || !isKnown && h.recoveredAt[name] > h.failedAt[name]
	}
	return h.recoveredAt[name] > h.failedAt[name]
}

// withEvidence completes an incident. It refines the cause of a lost node if that node's own log shows what has happened.
func (b *builder) withEvidence(state api.Incident) Incident {
	i, fault := Incident{Incident: state}, b.byID[state.Event]
	i.Undo = ""
	var lines []LogEntry
	switch fault.Kind {
	case history.View:
		lines = b.explainLoss(&i, fault)
	case history.Fencing:
		if fault.Because == nil && fault.Failure == "" {
			i.Cause = fault.Target + " was fenced, and the archive does not show why"
		}
	case history.Action:
		if isMember, isNode := b.isMember[fault.Resource]; isNode && !isMember {
			i.Cause = "the connection to the remote node " + i.Cause
		}
		lines = b.logged(logOutOfMemory, fault.Node, fault.At-fault.ExecMS-fault.Interval-sameEventMS, fault.At)
		for _, r := range b.results {
			if r.Record == fault {
				i.Evidence = append(i.Evidence, b.sourceOf(r))
			}
		}
	case history.Transition:
		i.Evidence = append(i.Evidence, "the operation history in "+strings.TrimPrefix(fault.Text, "the scheduler ran on "))
	}
	until := cmp.Or(i.EndedMS, i.BeganMS+maxFencingMS)
	for _, node := range i.Nodes {
		reasons := slices.DeleteFunc(b.logged(logFenceReason, "", i.BeganMS-detectionMS/2, until), func(e LogEntry) bool { return e.groups[0] != node })
		lines = append(lines, reasons[:min(1, len(reasons))]...)
	}
	if failed := slices.IndexFunc(b.fencings, func(f *fencing) bool { return f.Failure != "" && f.At >= i.BeganMS && f.At <= until }); failed >= 0 {
		output := b.logged(logFenceOutput, "", b.fencings[failed].requestedAt, b.fencings[failed].At)
		lines = append(lines, output[max(0, len(output)-2):]...)
	}
	for _, e := range lines[:min(len(lines), 8)] {
		i.Evidence = append(i.Evidence, fmt.Sprintf("%s %s %s", b.clockTime(e.at), e.host, b.quote(e)))
	}
	return i
}

func (b *builder) clockTime(ms int64) string { return b.format(ms, time.TimeOnly) }

func (b *builder) format(ms int64, layout string) string {
	return time.UnixMilli(ms).In(b.Zone).Format(layout)
}

func (b *builder) sourceOf(r *result) string {
	switch {
	case r.seenIn == nil:
		return "the log of " + cmp.Or(r.reportedBy, r.Via, r.Node)
	case r.seenIn.previous == nil && r.seenIn.at-r.At > detectionMS:
		return "the operation history in " + r.seenIn.name + ". The failure is older than that file, so its recovery is known only in part"
	}
	return "the operation history in " + r.seenIn.name
}

// explainLoss adds what is known about the lost nodes of a view to an incident, and returns the log lines that show it.
func (b *builder) explainLoss(i *Incident, view *history.Record) (lines []LogEntry) {
	var reasons, unobserved []string
	observers := view.Members.Members
	for _, d := range b.departures {
		if d.view != view || d.manner != lost {
			continue
		}
		if len(observers) == 0 { // without a CIB, the members are unknown
			observers = d.observers
		}
		if d.restart != nil {
			unobserved, lines = append(unobserved, d.node), append(lines, b.explainRestart(i, d)...)
			continue
		}
		if d.isUnobserved {
			unobserved = append(unobserved, d.node)
			i.Cause = "the cluster services on " + report.JoinAnd(unobserved) + " ended without a clean shutdown, and no other node saw it"
			i.Evidence = []string{fmt.Sprintf("the cluster ran at %s, and %s shows that all its members had started again by %s",
				b.clockTime(d.at), d.seenIn.name, b.clockTime(d.seenIn.at))}
			continue
		}
		reason, evidence := b.fateOf(d)
		if lines = append(lines, evidence...); reason != "" && len(view.Gone) > 1 {
			reason = d.node + ": " + reason
		}
		switch {
		case reason != "":
			reasons = append(reasons, reason)
		case len(evidence) > 0:
			i.Evidence = append(i.Evidence, "the last lines of "+d.node+" are quoted here, but do not prove why it was lost")
		case b.logged(logStarting, d.node, 0, d.at) == nil && b.logged(logResult, d.node, 0, d.at) == nil:
			i.Evidence = append(i.Evidence, "the archive has no log of "+d.node+" from that time, "+
				"so it does not show whether its power, its system or its network failed")
		default:
			i.Evidence = append(i.Evidence, d.node+" logged nothing about it. That fits a power loss, a crash or a hang, but a reset can also destroy the last lines")
		}
		if source := d.source(); source != "" && !slices.Contains(i.Evidence, source) {
			i.Evidence = append(i.Evidence, source)
		}
	}
	if len(unobserved) == 0 && view.Silent == 0 && i.OutageMS > 0 {
		i.Evidence = append(i.Evidence, "the outages count from the detection of the loss, so they were several seconds longer")
	}
	if len(unobserved) == 0 && !view.Quorate && len(observers) > 0 {
		i.Cause += ", as seen by " + report.JoinAnd(observers)
	}
	if len(reasons) > 0 {
		i.Cause += ": " + strings.Join(reasons, "; ")
	}
	return lines
}

func (d *departure) source() string {
	switch {
	case d.seenIn == nil:
		return "the log of " + d.observers[0]
	case d.seenIn.previous == nil && !d.isLogged:
		return "the node states in " + d.seenIn.name + ". That is the oldest file, so the loss may have been earlier"
	}
	return "the node states in " + d.seenIn.name
}

// fateOf returns why a node was lost according to its own log, with the lines that show it. The reason is "" if it is unknown.
func (b *builder) fateOf(d *departure) (reason string, lines []LogEntry) {
	began := d.at - cmp.Or(d.view.Silent, 30_000) - sameEventMS
	until := d.at + detectionMS
	if starts := b.logged(logStarting, d.node, d.at, until); starts != nil {
		until = starts[0].at
	}
	for _, e := range b.logged(logStall, d.node, began, d.at+maxFencingMS) { // the node logs a stall when it is over
		if ms, _ := strconv.ParseInt(e.groups[0], 10, 64); e.at-ms <= d.at && e.at >= d.at-d.view.Silent/2 && ms >= d.view.Silent/3 {
			return "its Corosync stalled for " + history.FormatDuration(ms), []LogEntry{e}
		}
	}
	rivals := slices.Concat(b.logged(logNodeLost, d.node, began, until), b.logged(logTokenLost, d.node, began, until), b.logged(logLinkDown, d.node, began, until))
	rivals = slices.DeleteFunc(rivals, func(e LogEntry) bool { return e.kind == logNodeLost && !slices.Contains(d.observers, e.groups[0]) })
	gone, exits := b.logged(logCorosyncGone, d.node, began, d.at), b.logged(logDaemonExit, d.node, began, d.at+1000)
	resets := b.logged(logWatchdogReset, d.node, began, d.at)
	warnings := b.logged(logSBDWarning, d.node, began-detectionMS, d.at) // SBD often recovers, so these prove no reset
	warnings = warnings[max(0, len(warnings)-2):]
	hasLostPeers := d.hasRival || slices.ContainsFunc(rivals, func(e LogEntry) bool { return e.kind != logLinkDown })
	switch memory := b.logged(logOutOfMemory, d.node, began, d.at); {
	case hasLostPeers && len(d.observers) > 0 && (gone == nil || len(rivals) > 0 && rivals[0].at < gone[0].at):
		return "it kept running, but the network between it and " + report.JoinAnd(d.observers) + " failed", rivals[:min(2, len(rivals))]
	case gone != nil:
		return "its Corosync exited", append(memory, gone[0])
	case exits != nil:
		return "its " + exits[0].groups[0] + " failed", append(memory, exits[0])
	case resets != nil && resets[0].groups[0] != "":
		return "SBD reset it on a message from " + resets[0].groups[0], resets
	case resets != nil:
		return "SBD reset it", slices.Concat(warnings, resets)
	default:
		return "", slices.Concat(memory, warnings, rivals)
	}
}
