package store

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/history"
	"gpcs/internal/history/downtime"
)

// Lookup loads only the records needed to resolve id. History.Find and History.Time then give the same result for id as
// they would with all records of the query's time range.
func (q *Query) Lookup(id string) *history.History {
	if id != "" && strings.Trim(id, "0123456789") == "" {
		id = "c" + id
	}
	var found []history.Record
	for r := range q.search(oldestFirst, keysOf(id)) {
		if r.ID == id || history.Short(r.ID) == id || id != "" && r.FailureID() == id {
			found = append(found, r)
		}
	}
	if len(found) > 0 && found[0].ID == id {
		return &history.History{Records: history.Merge(found)}
	}
	for r := range q.search(oldestFirst, kindKeys(history.Fencing, history.Command)) { // the IDs of these kinds may be abbreviated
		if len(id) >= 4 && strings.HasPrefix(r.ID, id) {
			found = append(found, r)
		}
	}
	for r := range q.search(oldestFirst) { // the error for an unknown ID names the first record
		if found = append(found, r); len(found) >= pageSeeds {
			break
		}
	}
	return &history.History{Records: history.Merge(found)}
}

// GroupOf returns an excerpt with the event group of a record.
func (q *Query) GroupOf(r *history.Record) *Excerpt {
	if q.isSmall() {
		return q.whole()
	}
	return q.excerpt([]history.Record{*r})
}

// Limits on the size of one page of a query. A page is a batch of matching records (seeds) whose related records are
// loaded together. Seeds that are far apart in time cost more, because each needs its own context records.
const (
	firstPageSeeds = 32
	pageSeeds      = 1024
	pagePeriods    = 24
)

// pages splits the records that satisfy wanted into pages of seeds, and yields an excerpt for each page. It also yields
// the time of the page's last seed, or 0 for the final page. The records must come in order, newest or oldest first. An
// event group may be in more than one excerpt.
func (q *Query) pages(records iter.Seq[history.Record], wanted func(*history.Record) bool) iter.Seq2[*Excerpt, int64] {
	return func(yield func(*Excerpt, int64) bool) {
		if q.isSmall() {
			yield(q.whole(), 0)
			return
		}
		var seeds []history.Record
		size, periods := firstPageSeeds, 0
		for r := range records {
			if !wanted(&r) {
				continue
			}
			if n := len(seeds); n > 0 && max(seeds[n-1].At-r.At, r.At-seeds[n-1].At) > 2*history.ReactionMS {
				periods++
			}
			if seeds = append(seeds, r); len(seeds) < size && periods < pagePeriods {
				continue
			}
			if !yield(q.excerpt(seeds), r.At) {
				return
			}
			seeds, size, periods = nil, min(4*size, pageSeeds), 0
		}
		yield(q.excerpt(seeds), 0)
	}
}

// RenderGroups renders the event groups that have a record which matches the filter, and returns the results oldest
// first. render returns false to skip a group. If last is positive, only that many of the newest results are returned.
func RenderGroups[T any](q *Query, filter history.Filter, last int, render func(*Excerpt, *history.EventGroup) (T, bool)) []T {
	type result struct {
		at    int64
		value T
	}
	var results []result // newest first
	seen, pages := map[string]bool{}, 0
	for e, oldestSeed := range q.pages(q.candidates(newestFirst, filter), filter.Matches) {
		added := 0
		for _, group := range slices.Backward(e.Groups) {
			if last > 0 && added == last {
				break
			}
			if seen[group.Root.ID] || !group.Has(filter.Matches) {
				continue
			}
			if value, ok := render(e, &group); ok {
				seen[group.Root.ID], results = true, append(results, result{group.Root.At, value})
				added++
			}
		}
		if pages++; pages > 1 { // a long group may have been added out of order
			slices.SortStableFunc(results, func(a, b result) int { return cmp.Compare(b.at, a.at) })
		}
		if last > 0 && len(results) >= last {
			if results = results[:last]; results[last-1].at >= oldestSeed {
				break
			}
		}
	}
	values := make([]T, 0, len(results))
	for _, r := range slices.Backward(results) {
		values = append(values, r.value)
	}
	return values
}

// candidates returns a superset of the records that match a filter. The caller must check each record.
func (q *Query) candidates(d direction, filter history.Filter) iter.Seq[history.Record] {
	return q.search(d, keysOf(filter.Nodes...), keysOf(filter.Resources...), keysOf(filter.Users...), keysOf(filter.Kinds...))
}

// EachGroup returns the event groups that have a record which matches the filter, each with its excerpt. Its memory use
// does not grow with their number. The groups are ordered by when their first matching record was written, which is
// approximately oldest first.
func (q *Query) EachGroup(filter history.Filter) iter.Seq2[*Excerpt, *history.EventGroup] {
	return func(yield func(*Excerpt, *history.EventGroup) bool) {
		// A group cannot appear again once the day of its last record has been read. seen holds that record's time.
		seen := map[string]int64{}
		for e, newestSeed := range q.pages(q.candidates(oldestFirst, filter), filter.Matches) {
			for i := range e.Groups {
				group := &e.Groups[i]
				if _, done := seen[group.Root.ID]; done || !group.Has(filter.Matches) {
					continue
				}
				group.Each(func(r *history.Record) { seen[group.Root.ID] = max(seen[group.Root.ID], r.At) })
				if !yield(e, group) {
					return
				}
			}
			dayStart := time.UnixMilli(newestSeed).Truncate(24 * time.Hour).UnixMilli()
			maps.DeleteFunc(seen, func(_ string, end int64) bool { return end < dayStart })
		}
	}
}

// Changes returns the configuration changes of the range, newest first. It holds one day of them in memory.
func (q *Query) Changes() iter.Seq[*history.Record] {
	return func(yield func(*history.Record) bool) {
		var ofDay []history.Record
		flush := func() bool {
			merged := history.Merge(ofDay)
			ofDay = nil
			for i := range slices.Backward(merged) {
				if !yield(&merged[i]) {
					return false
				}
			}
			return true
		}
		for r := range q.search(newestFirst, kindKeys(history.Change)) {
			if len(ofDay) > 0 && dayOf(r.At) != dayOf(ofDay[0].At) && !flush() {
				return
			}
			if r.Kind == history.Change {
				ofDay = append(ofDay, r)
			}
		}
		flush()
	}
}

// maxPlacements is the maximum number of placements that Since examines. Each needs its own search.
const maxPlacements = 32

// Since describes the most recent event that led to one of the given placements. If there are several placements, the
// text names the one that the event concerns. The result is empty if the range has no such event. See
// history.History.Since.
func (q *Query) Since(placements []history.Placement, now time.Time) []string {
	var lines []string
	latest := int64(0)
	for _, p := range placements[:min(len(placements), maxPlacements)] {
		since, h := q.since(p.Resource, p.Node)
		if since == nil || since.At < latest {
			continue
		}
		if len(placements) > 1 && p.Node != "" {
			since.How = p.Resource + " on " + p.Node + " " + since.How
		}
		lines, latest = []string{since.Line(h, now)}, since.At
	}
	return lines
}

// since returns the event that put a resource on node (or stopped it, if node is ""), or nil, and the nearby records.
func (q *Query) since(resource, node string) (*history.Since, *history.History) {
	candidates := q.search(newestFirst, keysOf(resource))
	if node != "" {
		candidates = q.actions(resource, node)
	}
	for e, oldestSeed := range q.pages(candidates, func(r *history.Record) bool { return r.Edit == nil && r.Touches(resource) }) {
		// If the clock was set back, an incomplete group from the start of the excerpt can sort last. Skip such groups.
		notOldFragment := func(s *history.Since) bool { return s.At >= oldestSeed || e.isComplete(s.Cause) }
		since := e.SinceAmong(resource, node, notOldFragment)
		for since != nil && since.At >= oldestSeed && !e.isComplete(since.Cause) {
			root, _ := e.Find(since.Cause) // the ID is from this excerpt
			e.extend([]history.Record{*root})
			since = e.SinceAmong(resource, node, notOldFragment)
		}
		if since != nil && since.At >= oldestSeed {
			return since, &e.History
		}
	}
	return nil, nil
}

// actions returns the actions of a resource on a node, newest first.
func (q *Query) actions(resource, node string) iter.Seq[history.Record] {
	wanted := newSubject(resourceTopic([]byte(resource)), []byte(resource), []byte(node))
	return func(yield func(history.Record) bool) {
		for b := range q.eachBlock(newestFirst) {
			if !slices.Contains(b.subjects, wanted) {
				continue
			}
			for _, line := range q.lines(b, newestFirst) {
				if !slices.Contains(appendSubjects(nil, line), wanted) {
					continue
				}
				if r, ok := q.decode(line); ok && !yield(r) {
					return
				}
			}
		}
	}
}

// estimateSeeds is the number of node losses or planned moves that estimateDowntime examines in a large range.
const estimateSeeds = 32

// plannedChanges are the decisions that interrupt a resource which has not failed.
var plannedChanges = []string{"move", "restart", "migrate", "demote"}

// EstimateDowntimes estimates the downtime of resources from earlier outages. See history.History.EstimateDowntime.
func (q *Query) EstimateDowntimes(expected downtime.Expected) []string {
	var out []string
	for _, kind := range slices.Sorted(maps.Keys(expected)) {
		out = append(out, q.estimateDowntime(slices.Sorted(maps.Keys(expected[kind])), kind)...)
	}
	return out
}

func (q *Query) estimateDowntime(resources []string, kind downtime.Kind) []string {
	if q.isSmall() {
		e := q.whole()
		return e.EstimateDowntime(resources, kind, e.isComplete)
	}
	candidates := q.search(newestFirst, keysOf(resources...), keysOf(plannedChanges...))
	wanted := func(r *history.Record) bool {
		return r.Decision != nil && slices.ContainsFunc(resources, r.Touches)
	}
	if kind != downtime.PlannedMove {
		candidates = q.search(newestFirst, kindKeys(history.View))
		wanted = func(r *history.Record) bool { return r.Members != nil && len(r.Gone) > 0 }
	}
	var seeds []history.Record
	for r := range candidates {
		if wanted(&r) {
			if seeds = append(seeds, r); len(seeds) == estimateSeeds {
				break
			}
		}
	}
	e := q.excerpt(seeds)
	return e.EstimateDowntime(resources, kind, e.isComplete)
}

// Reverted returns the IDs of the changes in the excerpt that pcs undo has reverted. See history.History.Reverted.
func (e *Excerpt) Reverted() map[string]bool {
	if e.whole || !slices.ContainsFunc(e.Groups, func(s history.EventGroup) bool { return s.Root.Undoable() }) {
		return e.History.Reverted()
	}
	return (&history.History{Records: history.Merge(e.Records, e.query.undoContext())}).Reverted()
}

// maxUndos is the number of recent undo commands that Reverted considers in a large range.
const maxUndos = 256

// undoContext returns the changes that may have been made by "pcs undo", together with the changes that precede them.
func (q *Query) undoContext() []history.Record {
	if q.undos == nil {
		q.undos = &Excerpt{query: q, lines: map[linePlace]bool{}}
		for r := range q.search(newestFirst, keysOf("undo", undoesField), kindKeys(history.Change)) {
			if q.undos.Records = append(q.undos.Records, r); len(q.undos.Records) == maxUndos {
				break
			}
		}
		instants := periodsAround(q.undos.Records, 0)
		q.undos.loadContext(map[uint32]bool{configurationTopic: true}, instants, newestFirst)
	}
	return q.undos.Records
}
