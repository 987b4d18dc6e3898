package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Merge combines lists of records into one chronological list without duplicates. A record never precedes its cause,
// even if the clocks of the DCs disagreed. The result does not depend on the order of the input.
func Merge(lists ...[]Record) []Record {
	joined := slices.Concat(lists...)
	by, all := make(map[string]int, len(joined)), joined[:0]
	for _, r := range joined {
		if i, known := by[r.ID]; known {
			all[i] = moreComplete(all[i], r)
			continue
		}
		by[r.ID] = len(all)
		all = append(all, r)
	}
	sorted := sortRecords(all)
	keepSharedChanges(sorted)
	return sorted
}

// moreComplete returns whichever of two records with the same ID has more information. Copies differ if a record was
// updated later, or if only one member knew its time and view.
func moreComplete(a, b Record) Record {
	c := cmp.Compare(a.completeness(), b.completeness())
	if c == 0 {
		c = bytes.Compare(a.Line(), b.Line())
	}
	if c < 0 {
		return b
	}
	return a
}

func (r *Record) completeness() int {
	// An older release stores the record without its entry. Two partitions may each have revised an incident, and an end is final.
	if e := r.Incident; e != nil {
		return b2i(e.State != nil && e.State.EndedMS != 0)<<30 + e.Revision + 1
	}
	weight := 0
	for i, known := range []bool{r.Edit != nil && r.User+r.Command != "", len(r.Cause) > 0, r.View != "",
		r.Decision != nil && r.Ended != 0, r.Edit != nil && r.Lost != ""} {
		if known {
			weight |= 1 << i
		}
	}
	weight <<= 16
	// A member with an older release stores a record without these fields.
	if r.Edit != nil && r.Invocation != "" || r.Result != nil && (r.Via != "" || r.Failures > 0) ||
		r.SilenceDetails != nil && r.Outages > 0 ||
		r.Decision != nil && slices.ContainsFunc(r.Moves, func(m Move) bool { return m.PlannedIn != "" }) {
		weight++
	}
	if r.Fence != nil && r.Because != nil || r.Decision != nil && slices.ContainsFunc(r.Moves, func(m Move) bool { return m.Because != nil }) {
		weight++
	}
	if r.Edit != nil && r.Failed {
		weight++
	}
	// A recovered change has no view, so its original outweighs it in every release. Of two recovered copies, the one that
	// covers fewer changes is better, unless it lacks the differences.
	if r.IsRecovered() {
		var after int64
		_, _ = fmt.Sscanf(r.RecoveredAfter, "c%d", &after)
		const maxCovered = 1 << 10
		covered := min(max(parseVersion(r.Version).Epoch-after, 0), maxCovered)
		weight += 1 + maxCovered - int(covered) + b2i(len(r.Parts) > 0)*2*maxCovered
	}
	if r.Result != nil {
		weight += len(strings.Join(r.Output, "\n")) // the output only grows, and has a maximum of a few KiB
	}
	if r.Members != nil {
		weight += len(r.Gone) + len(r.Joined) + len(r.Left) + len(r.Fenced) + len(r.DuringFencingOf) + b2i(r.IsDrill)
		weight += b2i(r.DeviceVote != "")
	}
	return weight
}

// Line returns the record as it is stored in files: one line of JSON with a trailing newline.
func (r *Record) Line() []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false) // escaping would double the size of embedded XML
	if err := e.Encode(r); err != nil {
		panic(err) // strings and numbers can always be encoded
	}
	return b.Bytes()
}

// sortRecords sorts records chronologically, with causes before their effects. Within a view, Order takes precedence
// over the time, because the DC's clock may have been set back. Between views, the times are corrected if the next DC's
// clock is behind.
func sortRecords(all []Record) []Record {
	slices.SortFunc(all, func(a, b Record) int {
		return cmp.Or(cmp.Compare(a.View, b.View), cmp.Compare(a.Order, b.Order), cmp.Compare(a.At, b.At), cmp.Compare(a.ID, b.ID))
	})
	lag := clockLag(all)
	when := make([]int64, len(all))
	order := make([]int, len(all))
	for i, r := range all {
		when[i], order[i] = r.At+lag[r.View], i
		// Records without an Order sort first and do not constrain the others.
		if i > 0 && r.View != "" && all[i-1].View == r.View && all[i-1].Order != 0 {
			when[i] = max(when[i], when[i-1])
		}
	}
	known := newIndex(all)
	for i := range all {
		if r := &all[i]; r.IsRecovered() { // it has no view, so the correction of the clock does not apply to it
			if previous, ok := known.ids[r.RecoveredAfter]; ok {
				when[i] = max(when[i], when[previous]+1)
			}
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(when[a], when[b]) })
	done := make([]bool, len(all))
	sorted := make([]Record, 0, len(all))
	var put func(i int)
	put = func(i int) {
		if done[i] {
			return
		}
		done[i] = true
		for _, id := range slices.Concat(all[i].Cause, []string{all[i].View, all[i].precedingChange()}) {
			if cause := known.find(id, &all[i]); cause >= 0 {
				put(cause)
			}
		}
		sorted = append(sorted, all[i])
	}
	for _, i := range order {
		put(i)
	}
	return sorted
}

// clockLag returns, for each view, the minimum number of milliseconds by which its DC's clock was behind. A view cannot
// have begun before the previous view ended.
func clockLag(all []Record) map[string]int64 {
	begin, end := map[string]int64{}, map[string]int64{}
	var views []*Record
	for i := range all {
		r := &all[i]
		if at, known := begin[r.View]; !known || r.At < at {
			begin[r.View] = r.At
		}
		end[r.View] = max(end[r.View], r.At)
		if r.Kind == View && r.Members != nil {
			views = append(views, r)
		}
	}
	counter := func(r *Record) int {
		n, _ := strconv.Atoi(strings.TrimPrefix(Short(r.ID), "v"))
		return n
	}
	slices.SortStableFunc(views, func(a, b *Record) int { return counter(a) - counter(b) })
	lag := map[string]int64{}
	for _, v := range views {
		if last, known := end[v.Previous]; known && v.Previous != "" {
			lag[v.ID] = max(0, last+lag[v.Previous]-begin[v.ID])
		}
	}
	return lag
}
