package reconstruct

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
)

const (
	// zoneStepMS is the unit of all time zones. A log line and a CIB that differ by a multiple of it may show the same event.
	zoneStepMS = 15 * 60_000
	maxZoneMS  = 14 * 60 * 60_000
	// sameEventMS is the maximum difference between the times of one event in a CIB and in a log.
	sameEventMS = 3000
)

// zoneClue says that the clock in a host's log was ahead of UTC by offsetMS at the local time localMS.
type zoneClue struct{ localMS, offsetMS int64 }

// prepareLog gives each entry its node and its Unix time, sorts the entries, and removes the copies that several files have.
// Most logs state neither the year nor the time zone. Both follow from the events that the CIBs show too.
func (b *builder) prepareLog(entries []LogEntry) {
	nodeOf := b.nodesOfHosts(entries)
	end, isGuess := b.logEnd()
	for _, e := range entries {
		if e.host = nodeOf[e.host]; e.host != "" {
			e.at = withYear(e.written, end).UnixMilli()
			b.isYearGuessed = b.isYearGuessed || isGuess
			b.log = append(b.log, e)
		}
	}
	slices.SortStableFunc(b.log, func(x, y LogEntry) int { return cmp.Compare(x.at, y.at) })
	exact, votes := b.zoneClues()
	for i := range b.log {
		e := &b.log[i]
		switch clues := exact[e.host]; {
		case e.hasZone:
		case len(clues) > 0: // the latest clue, because daylight saving time may have begun
			at, _ := slices.BinarySearchFunc(clues, e.at+60_000, func(c zoneClue, ms int64) int { return cmp.Compare(c.localMS, ms) })
			e.at -= clues[max(0, at-1)].offsetMS
		case len(votes[e.host]) > 0:
			e.at -= mostFrequent(votes[e.host])
		default:
			e.at -= mostFrequent(votes[""])
			b.isZoneGuessed = len(votes[""]) == 0
		}
	}
	slices.SortStableFunc(b.log, func(x, y LogEntry) int { return cmp.Compare(x.at, y.at) })
	b.log = withoutCopies(b.log)
	for _, e := range b.log {
		b.logByKind[e.kind] = append(b.logByKind[e.kind], e)
	}
}

// nodesOfHosts maps the host names in the logs to node names. A host of another cluster has no entry.
func (b *builder) nodesOfHosts(entries []LogEntry) map[string]string {
	short := func(name string) string { return strings.ToLower(strings.Split(name, ".")[0]) }
	byShortName, nodeOf := map[string]string{}, map[string]string{}
	for name := range b.isMember {
		byShortName[short(name)] = name
	}
	for _, e := range entries {
		if len(b.isMember) > 0 {
			break
		} else if name := e.namedNode(); name != "" {
			byShortName[short(name)] = name
		}
	}
	for _, e := range entries {
		_, isNode := b.isMember[e.host]
		switch {
		case isNode:
			nodeOf[e.host] = e.host
		case len(b.isMember) == 0:
			nodeOf[e.host] = cmp.Or(byShortName[short(e.host)], e.host)
		case e.kind == logResult && b.isMember[e.groups[2]]: // a controller logs only its own node's results
			nodeOf[e.host] = e.groups[2]
		case nodeOf[e.host] == "":
			nodeOf[e.host] = byShortName[short(e.host)]
		}
	}
	return nodeOf
}

// withYear completes a time without a year, so that it is the last such time before end. It allows for time zones, and for logs
// that were collected after the CIB.
func withYear(t, end time.Time) time.Time {
	if t.Year() != 0 {
		return t
	}
	for year := end.Year() + 1; ; year-- {
		if dated := t.AddDate(year, 0, 0); dated.Before(end.AddDate(0, 1, 0)) {
			return dated
		}
	}
}

// zoneClues compares the times of the inputs and the results with those in the log. exact holds the clues from inputs, by node and in
// chronological order. votes counts the offsets of all clues by node, and those of all nodes under "".
func (b *builder) zoneClues() (exact map[string][]zoneClue, votes map[string]map[int64]int) {
	times := map[string][]int64{}
	for _, s := range b.steps {
		times[s.dc+" "+s.inputName()] = append(times[s.dc+" "+s.inputName()], s.at)
	}
	for _, r := range b.results {
		times[r.key()] = append(times[r.key()], r.At)
	}
	if len(b.steps) > 0 { // a passive node has only probes
		for _, state := range cib.NodeStates(b.latest[""].doc) {
			for _, resource := range cib.Histories(state) {
				for _, operation := range cib.Operations(resource) {
					if h := cib.ReadEntry(operation); h.Probe() {
						key := resultKey("probe", cib.ID(resource), cib.NodeName(state))
						times[key] = append(times[key], h.LastChange*1000+h.ExecTimeMS)
					}
				}
			}
		}
	}
	exact, votes = map[string][]zoneClue{}, map[string]map[int64]int{"": {}}
	for _, e := range b.log {
		var candidates []int64
		if e.kind == logInput {
			candidates = times[e.host+" "+e.groups[1]]
		} else if e.kind == logResult {
			candidates = times[resultKey(e.groups[0], e.groups[1], e.groups[2])]
		}
		for _, at := range candidates[max(0, len(candidates)-20):] {
			offset := (time.Duration(e.at-at) * time.Millisecond).Round(zoneStepMS * time.Millisecond).Milliseconds()
			if e.hasZone || abs(offset) > maxZoneMS || abs(e.at-at-offset) > sameEventMS {
				continue
			}
			if votes[e.host] == nil {
				votes[e.host] = map[int64]int{}
			}
			votes[e.host][offset]++
			votes[""][offset]++
			if e.kind == logInput {
				exact[e.host] = append(exact[e.host], zoneClue{e.at, offset})
			}
		}
	}
	return exact, votes
}

// inputName returns the file name of a scheduler input without its extensions, or "" for another CIB.
func (s *step) inputName() string {
	if !s.isInput {
		return ""
	}
	return strings.Split(path.Base(s.name), ".")[0]
}

func mostFrequent(counts map[int64]int) (best int64) {
	for _, value := range slices.Sorted(maps.Keys(counts)) {
		if counts[value] > counts[best] {
			best = value
		}
	}
	return best
}

// withoutCopies keeps one of the entries that a host has logged with the same text at the same time, preferably one with milliseconds.
func withoutCopies(sorted []LogEntry) (list []LogEntry) {
	const toleranceMS = 1100 // syslog omits the fraction
	type message struct {
		kind       logKind
		host, text string
	}
	last := map[message]int{}
	for _, e := range sorted {
		key := message{e.kind, e.host, e.text}
		if i, isKnown := last[key]; !isKnown || e.at-list[i].at > toleranceMS {
			last[key], list = len(list), append(list, e)
		} else if e.isPrecise && !list[i].isPrecise {
			list[i] = e
		}
	}
	slices.SortStableFunc(list, func(x, y LogEntry) int { return cmp.Compare(x.at, y.at) })
	return list
}

// logged returns the entries of one kind from one Unix time in ms to another. An empty host selects all hosts.
func (b *builder) logged(kind logKind, host string, from, to int64) (list []LogEntry) {
	all := b.logByKind[kind]
	first, _ := slices.BinarySearchFunc(all, from, func(e LogEntry, ms int64) int { return cmp.Compare(e.at, ms) })
	for _, e := range all[first:] {
		if e.at > to {
			break
		}
		if host == "" || e.host == host {
			list = append(list, e)
		}
	}
	return list
}

// witnessedEvent is one event that several hosts have logged.
type witnessedEvent struct {
	LogEntry // of the first host
	hosts    []string
}

// reports merges the entries of one kind that different hosts have logged about the same subject within witnessMS.
func (b *builder) reports(kind logKind, subject func(LogEntry) string) (list []*witnessedEvent) {
	const witnessMS = 10_000
	recent := map[string][]*witnessedEvent{}
	for _, e := range b.logByKind[kind] {
		key := subject(e)
		recent[key] = slices.DeleteFunc(recent[key], func(r *witnessedEvent) bool { return e.at-r.at > witnessMS })
		if i := slices.IndexFunc(recent[key], func(r *witnessedEvent) bool { return !slices.Contains(r.hosts, e.host) }); i >= 0 {
			recent[key][i].hosts = append(recent[key][i].hosts, e.host)
			continue
		}
		r := &witnessedEvent{e, []string{e.host}}
		recent[key], list = append(recent[key], r), append(list, r)
	}
	return list
}

func abs(n int64) int64 { return max(n, -n) }

// elapsedMS returns the time between two readings of one host's clock, which may lack the year.
func elapsedMS(earlier, later time.Time) int64 {
	if later.Year() == 0 && later.Month() < earlier.Month() {
		later = later.AddDate(1, 0, 0)
	}
	return max(0, later.Sub(earlier).Milliseconds())
}
