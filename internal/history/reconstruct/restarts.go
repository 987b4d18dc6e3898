package reconstruct

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"
)

// addUncleanStarts adds a departure for each node that has started without a shutdown, unless another node has reported its end.
func (b *builder) addUncleanStarts() {
	for _, start := range b.logByKind[logUncleanStart] {
		silentMS, _ := strconv.ParseInt(start.groups[0], 10, 64)
		node, lastSign := start.host, start.at-silentMS
		isBetween := func(at int64) bool { return lastSign-detectionMS <= at && at <= start.at+detectionMS }
		if b.logged(logAdoption, node, start.at, start.at+detectionMS) != nil ||
			slices.ContainsFunc(b.departures, func(d *departure) bool { return d.node == node && isBetween(d.at) }) ||
			slices.ContainsFunc(b.fencings, func(f *fencing) bool { return f.removes(node) && isBetween(f.At) }) {
			continue
		}
		d := &departure{node: node, at: start.at - 1, manner: lost, isUnobserved: true, restart: &restart{start: start, lastSign: lastSign}}
		if b.alarmsOf(node, lastSign-sameEventMS, lastSign+sameEventMS) != nil { // a quiet log may end days before the node does
			d.at = min(d.at, lastSign+1)
		}
		if joins := b.logged(logNodeJoined, node, start.at, math.MaxInt64); joins != nil {
			d.restart.joinedAt = joins[0].at
		}
		b.departures = append(b.departures, d)
	}
	slices.SortStableFunc(b.departures, func(x, y *departure) int { return cmp.Compare(x.at, y.at) })
}

// restart holds the times around a start that had no shutdown before it.
type restart struct {
	start              LogEntry
	lastSign, joinedAt int64 // Unix ms; joinedAt is 0 if the node has not joined again
}

// alarmsOf returns the lines in which a node has reported its own trouble, from one Unix time in ms to another.
func (b *builder) alarmsOf(node string, from, to int64) (lines []LogEntry) {
	for _, kind := range []logKind{logStall, logTokenLost, logCorosyncGone, logDaemonExit, logWatchdogReset, logSBDWarning, logOutOfMemory} {
		lines = append(lines, b.logged(kind, node, from, to)...)
	}
	slices.SortStableFunc(lines, func(x, y LogEntry) int { return cmp.Compare(x.at, y.at) })
	return lines
}

// explainRestart sets the cause of an incident that only the lost node's log shows, and returns the lines that show it.
func (b *builder) explainRestart(i *Incident, d *departure) []LogEntry {
	const maxLines = 6
	i.Cause = "the cluster services on " + d.node + " ended without a clean shutdown"
	if reason, _ := b.fateOf(d); reason != "" {
		i.Cause += ": " + reason
	}
	i.Evidence = append(i.Evidence, fmt.Sprintf("%s shows them running at %s, and a new start at %s. It has no shutdown in between",
		d.restart.start.file.name, b.format(d.restart.lastSign, time.DateTime), b.format(d.restart.start.at, time.DateTime)))
	lines := b.alarmsOf(d.node, d.at-detectionMS, d.at)
	return append(lines[max(0, len(lines)-maxLines):], d.restart.start)
}
