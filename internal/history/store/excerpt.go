package store

import (
	"cmp"
	"slices"
	"sort"

	"gpcs/internal/history"
)

// smallRange is the text size in bytes up to which a query reads all records of its range instead of an excerpt. Tests
// change it.
var smallRange = 1 << 20

// contextRecords is the number of context records that an excerpt loads for each subject (see keys.go), both before and
// after its event groups.
const contextRecords = 8

// Excerpt is a subset of a history that contains the complete event groups of some records, called its seeds. It holds:
//
//   - the records of these groups, found through their causes and through the records close to them in time;
//   - context: the nearest earlier and later views, changes, and actions of each resource on each node. They show
//     where a resource ran before a group and when it ran again.
//
// The groups that the context records form are incomplete and must not be shown.
type Excerpt struct {
	history.History
	// Groups holds the complete event groups, oldest first.
	Groups []history.EventGroup

	query    *Query
	lines    map[linePlace]bool // already in Records
	complete map[string]bool    // IDs of the records whose causes, effects and context have been loaded
	whole    bool               // the excerpt holds all records of the range
}

// linePlace identifies a line of a block by its content.
type linePlace struct {
	block *block
	at    int64
	sum   uint32
}

// isSmall reports whether the range is small enough to be read completely.
func (q *Query) isSmall() bool {
	size := 0
	for b := range q.eachBlock(newestFirst) {
		if size += int(b.Text); size > smallRange {
			return false
		}
	}
	return true
}

// whole returns an excerpt with all records of the range.
func (q *Query) whole() *Excerpt {
	e := &Excerpt{History: history.History{Records: q.Records()}, whole: true}
	e.Groups = e.History.EventGroups()
	return e
}

// excerpt returns an excerpt with the event groups of the seeds.
func (q *Query) excerpt(seeds []history.Record) *Excerpt {
	e := &Excerpt{query: q, lines: map[linePlace]bool{}, complete: map[string]bool{}}
	e.extend(seeds)
	return e
}

func (e *Excerpt) isComplete(id string) bool { return e.whole || e.complete[id] }

// extend loads the event groups of more seeds.
func (e *Excerpt) extend(seeds []history.Record) {
	for len(seeds) > 0 {
		var added []history.Record
		for ; len(seeds) > 0; seeds = e.regroup() {
			for i := range seeds {
				e.complete[seeds[i].ID] = true
			}
			e.loadRelated(seeds, periodsAround(seeds, history.ReactionMS))
			added = append(added, seeds...)
		}
		topics, periods := topicsOf(added), periodsAround(added, history.ReactionMS)
		e.loadContext(topics, periods, newestFirst)
		e.loadContext(topics, periods, oldestFirst)
		seeds = e.regroup() // a group may grow, for example by an earlier change of the same command
	}
}

// regroup updates Groups after records were loaded. It returns the records in those groups whose causes, effects and
// context have not been loaded yet.
//
// A record at the edge of the excerpt may seem to belong to a group only because its real cause is missing. Following
// such records could load the whole history, so their causes are loaded first.
func (e *Excerpt) regroup() []history.Record {
	searched := map[string]bool{}
	for {
		incomplete := e.group()
		present := make(map[string]bool, len(e.Records))
		for i := range e.Records {
			present[history.Short(e.Records[i].ID)] = true
		}
		var orphans []history.Record
		for _, r := range incomplete {
			if !searched[r.ID] && slices.ContainsFunc(r.Cause, func(id string) bool { return !present[history.Short(id)] }) {
				searched[r.ID], orphans = true, append(orphans, r)
			}
		}
		if len(orphans) == 0 {
			return incomplete
		}
		e.loadRelated(orphans, nil)
	}
}

// group is like regroup, but does not load any records.
func (e *Excerpt) group() (incomplete []history.Record) {
	e.Records = history.Merge(e.Records)
	e.Groups = slices.DeleteFunc(e.History.EventGroups(), func(s history.EventGroup) bool {
		return !s.Has(func(r *history.Record) bool { return e.complete[r.ID] })
	})
	for i := range e.Groups {
		e.Groups[i].Each(func(r *history.Record) {
			if !e.complete[r.ID] {
				incomplete = append(incomplete, *r)
			}
		})
	}
	return incomplete
}

// load adds the record in a line, unless it is already loaded or accept rejects it. accept may be nil.
func (e *Excerpt) load(b *block, at int64, line []byte, accept func(*history.Record) bool) {
	place := linePlace{b, at, hash(line)}
	if e.lines[place] {
		return
	}
	if r, ok := e.query.decode(line); ok && (accept == nil || accept(&r)) {
		e.lines[place], e.Records = true, append(e.Records, r)
	}
}

// loadRelated loads all records within the given periods, the causes and effects of the seeds, and the records that
// have the same short IDs.
func (e *Excerpt) loadRelated(seeds []history.Record, periods periods) {
	var names []string
	own, named := map[string]bool{}, map[string]bool{}
	for i := range seeds {
		own[history.Short(seeds[i].ID)] = true
		for _, id := range append([]string{seeds[i].ID}, seeds[i].Cause...) {
			names, named[history.Short(id)] = append(names, id), true
		}
	}
	related := func(r *history.Record) bool {
		return named[history.Short(r.ID)] || slices.ContainsFunc(r.Cause, func(id string) bool { return own[history.Short(id)] })
	}
	keys := keysOf(names...)
	for b := range e.query.eachBlock(oldestFirst) {
		if !periods.overlap(b.First, b.Last) && !keys.intersects(b.words) {
			continue
		}
		for at, line := range e.query.lines(b, oldestFirst) {
			if periods.overlap(at, at) {
				e.load(b, at, line, nil)
			} else if keys.matchesLine(line) {
				e.load(b, at, line, related)
			}
		}
	}
}

// loadContext loads context records: for each subject in the given topics, the records nearest to each period. See type
// subject for both terms. If d is newestFirst, it loads the records before each period, and otherwise those after it.
func (e *Excerpt) loadContext(topics map[uint32]bool, periods periods, d direction) {
	type slot struct {
		subject  subject
		interval int // index of the gap between two periods
	}
	taken := map[slot]int{}
	unneeded := 0 // index of the first or last gap, which needs no context in this direction
	if d == newestFirst {
		unneeded = len(periods)
	}
	wanted := func(s subject, interval int) bool {
		return interval != unneeded && topics[s.topic()] && taken[slot{s, interval}] < contextRecords
	}
	var subjects []subject
	for b := range e.query.eachBlock(d) {
		needed := false
		for interval := periods.before(b.First); interval <= periods.before(b.Last) && !needed; interval++ {
			needed = slices.ContainsFunc(b.subjects, func(s subject) bool { return wanted(s, interval) })
		}
		if !needed {
			continue
		}
		for at, line := range e.query.lines(b, d) {
			if periods.overlap(at, at) {
				continue
			}
			subjects = appendSubjects(subjects[:0], line)
			for _, s := range subjects {
				if interval := periods.before(at); wanted(s, interval) {
					taken[slot{s, interval}]++
					e.load(b, at, line, nil)
				}
			}
		}
	}
}

// topicsOf returns the topics, such as resources, whose earlier and later records are needed to describe the event
// groups of the given records.
func topicsOf(records []history.Record) map[uint32]bool {
	topics := map[uint32]bool{membershipTopic: true}
	for i := range records {
		switch r := &records[i]; {
		case r.Result != nil:
			topics[resourceTopic([]byte(r.Resource))] = true
		case r.Decision != nil:
			for _, m := range r.Moves {
				topics[resourceTopic([]byte(m.Resource))] = true
			}
		case r.Edit != nil: // one command may make several changes
			topics[configurationTopic] = true
		}
	}
	return topics
}

// periods is a sorted list of disjoint time ranges in milliseconds.
type periods []struct{ from, to int64 }

// periodsAround returns the time ranges that extend marginMS before and after each record.
func periodsAround(records []history.Record, marginMS int64) periods {
	all := make(periods, len(records))
	for i := range records {
		all[i].from, all[i].to = records[i].At-marginMS, records[i].At+marginMS
	}
	slices.SortFunc(all, func(a, b struct{ from, to int64 }) int { return cmp.Compare(a.from, b.from) })
	merged := all[:0]
	for _, p := range all {
		if last := len(merged) - 1; last >= 0 && p.from <= merged[last].to {
			merged[last].to = p.to
		} else {
			merged = append(merged, p)
		}
	}
	return merged
}

// before returns the number of periods that end before a time.
func (p periods) before(at int64) int {
	return sort.Search(len(p), func(i int) bool { return p[i].to >= at })
}

func (p periods) overlap(from, to int64) bool {
	next := p.before(from)
	return next < len(p) && p[next].from <= to
}
