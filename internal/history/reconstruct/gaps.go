package reconstruct

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"gpcs/internal/base/report"
)

// missingEvidence describes what the reconstruction had to do without.
func (b *builder) missingEvidence() (gaps []string) {
	if !slices.ContainsFunc(b.steps, func(s *step) bool { return s.isInput }) {
		gaps = append(gaps, "the cluster's decisions and the changes of its configuration: there are no scheduler inputs. Only a node that was the DC has them")
	}
	if unlinked := b.countUnlinked(); unlinked > 0 && len(gaps) == 0 {
		gaps = append(gaps, fmt.Sprintf("the scheduler inputs for %d of the actions: they are missing. Collect the report from all nodes", unlinked))
	}
	if n := len(b.steps); n > 0 && len(b.steps[n-1].decisions) > 0 && len(b.logged(logResult, "", b.steps[n-1].at, math.MaxInt64)) == 0 {
		gaps = append(gaps, "what the cluster did after "+b.steps[n-1].name+": there is no later CIB or log")
	}
	silent := b.nodesWithoutLog()
	switch {
	case len(b.log) == 0:
		gaps = append(gaps, "why nodes were lost, who asked for a fencing, and failed fencing: there are no logs of Pacemaker")
	case len(silent) > 0:
		gaps = append(gaps, "the logs of "+report.JoinAnd(silent)+": the archive has none")
	}
	if b.isZoneGuessed {
		gaps = append(gaps, "the time zone of the logs: no line matches an event in a CIB, so their times were read as UTC")
	}
	if b.isYearGuessed {
		gaps = append(gaps, "the year of the logs: no file states it, so they were taken to be from the last twelve months")
	}
	return gaps
}

// nodesWithoutLog returns the cluster nodes that the CIBs or the logs name, and of which the archive has no log.
func (b *builder) nodesWithoutLog() []string {
	isSilent := maps.Clone(b.isMember)
	if len(b.steps) == 0 {
		for _, e := range slices.Concat(b.logByKind[logNodeJoined], b.logByKind[logNodeLost]) {
			isSilent[e.groups[0]] = true
		}
	}
	for _, e := range b.log {
		delete(isSilent, e.host)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(isSilent)), func(node string) bool { return !isSilent[node] })
}

// markBlindStarts marks the actions before which their resource may have run on a node that the archive does not cover.
func (b *builder) markBlindStarts() {
	isComplete := len(b.steps) > 0 && len(b.nodesWithoutLog()) == 0 // without a CIB, not all nodes may be known
	for _, r := range b.results {
		r.FollowsGap = r.input == nil && !isComplete
	}
}

// unexplainedAlarms returns the alarming lines that are not near an incident, a departure or a fencing.
func (b *builder) unexplainedAlarms(incidents []Incident) (alarms []LogEntry) {
	type period struct{ from, to int64 }
	var explained []period
	for _, i := range incidents {
		explained = append(explained, period{i.BeganMS, cmp.Or(i.EndedMS, i.BeganMS+maxFencingMS)})
	}
	for _, d := range b.departures {
		explained = append(explained, period{d.at, d.at})
	}
	for _, f := range b.fencings {
		explained = append(explained, period{f.requestedAt, f.At})
	}
	slices.SortFunc(explained, func(x, y period) int { return cmp.Compare(x.from, y.from) })
	until, isRepeated := int64(math.MinInt64), map[string]bool{}
	for _, e := range b.log {
		for ; len(explained) > 0 && explained[0].from-detectionMS <= e.at; explained = explained[1:] {
			until = max(until, explained[0].to+detectionMS)
		}
		if e.kind.isAlarming() && e.at > until && !isRepeated[e.text] {
			alarms = append(alarms, e)
		}
		if e.kind == logFailure {
			isRepeated[e.text] = true
		}
	}
	return alarms
}

func (b *builder) describeAlarms(alarms []LogEntry) string {
	last := alarms[len(alarms)-1]
	return fmt.Sprintf("errors and warnings in the logs that belong to no incident (%d). The last one is: %s %s %s",
		len(alarms), b.format(last.at, time.DateTime), last.host, b.quote(last))
}
