package reconstruct

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strconv"
)

// Log collects the entries of several files.
type Log struct {
	// Limit is the maximum number of entries. At the limit, the oldest of the most frequent ones are dropped.
	Limit int

	Entries []LogEntry
	files   []*LogFile
}

// LogFile parses the lines of one file. Only within a file is it certain that no lines are missing, so it is also the place that
// notices a start without a preceding shutdown.
type LogFile struct {
	log            *Log
	name           string
	added, dropped int
	runs           map[string]*run // by host
}

// run is the state of Pacemaker on a host since its last start.
type run struct {
	hasWorked, isStopping bool
	last                  LogEntry
}

// NewFile begins a file.
func (l *Log) NewFile(name string) *LogFile {
	f := &LogFile{log: l, name: name, runs: map[string]*run{}}
	l.files = append(l.files, f)
	return f
}

// HasEntries reports whether a line of the file has described an event.
func (f *LogFile) HasEntries() bool { return f.added > 0 }

// AddLine parses the next line.
func (f *LogFile) AddLine(line []byte) {
	e, ok := parseLogLine(line)
	if !ok {
		return
	}
	r := cmp.Or(f.runs[e.host], new(run))
	switch e.kind {
	case logStarting, logBoot:
		if r.hasWorked && !r.isStopping {
			unclean := e
			unclean.kind, unclean.groups = logUncleanStart, []string{strconv.FormatInt(elapsedMS(r.last.written, e.written), 10)}
			f.add(unclean)
		}
		r = new(run)
	case logShutdown:
		r.isStopping = r.isStopping || cmp.Or(e.groups[0], e.host) == e.host
	case logResult, logNodeJoined, logNodeLost, logInput:
		r.hasWorked = true
	}
	if f.runs[e.host], r.last = r, e; e.kind != logBoot {
		f.add(e)
	}
}

func (f *LogFile) add(e LogEntry) {
	e.file = f
	f.added++
	if f.log.Entries = append(f.log.Entries, e); len(f.log.Entries) > f.log.Limit {
		f.log.shrink()
	}
}

// shrink drops a quarter of the entries. It keeps the same maximum of each kind in each file, so that a frequent message displaces
// neither the rare ones nor another node's log.
func (l *Log) shrink() {
	type series struct {
		file *LogFile
		kind logKind
	}
	remaining := map[series]int{}
	for _, e := range l.Entries {
		remaining[series{e.file, e.kind}]++
	}
	counts := slices.Collect(maps.Values(remaining))
	keep := sort.Search(len(l.Entries), func(n int) bool {
		total := 0
		for _, count := range counts {
			total += min(count, n+1)
		}
		return total > l.Limit-l.Limit/4
	})
	kept := l.Entries[:0]
	for _, e := range l.Entries {
		key := series{e.file, e.kind}
		if remaining[key]--; remaining[key] < keep {
			kept = append(kept, e)
		} else {
			e.file.dropped++
		}
	}
	l.Entries = kept
}

// Dropped describes the entries that the limit has displaced.
func (l *Log) Dropped() (texts []string) {
	for _, f := range l.files {
		if f.dropped > 0 {
			texts = append(texts, fmt.Sprintf("%s: the oldest %d of its most frequent lines. Only %d log lines about events are examined",
				f.name, f.dropped, l.Limit))
		}
	}
	return texts
}
