package fence

import (
	"cmp"
	"slices"
)

// sortRecords sorts records by their time, but never puts one before its predecessor in the hash chain. The clock of the DC
// can step back, and the next DC's clock can be behind. An earlier unfencing must still sort before a later fencing.
func sortRecords(list []Record) {
	// A record that is not later than its predecessor is ranked directly after it.
	type rank struct{ timeMS, steps int64 }
	byHash, ranks := make(map[string]Record, len(list)), make(map[string]rank, len(list))
	for _, r := range list {
		byHash[r.Hash] = r
	}
	var rankOf func(r Record) rank
	rankOf = func(r Record) rank {
		own := rank{timeMS: r.CompletedMS}
		prev, hasPrev := byHash[r.Prev]
		if !hasPrev || r.Prev == "" {
			return own
		}
		before, isRanked := ranks[r.Prev]
		if !isRanked {
			ranks[r.Prev] = rank{} // ends the recursion if edited records form a cycle
			before = rankOf(prev)
			ranks[r.Prev] = before
		}
		if before.timeMS >= own.timeMS {
			return rank{before.timeMS, before.steps + 1}
		}
		return own
	}
	slices.SortStableFunc(list, func(a, b Record) int {
		x, y := rankOf(a), rankOf(b)
		return cmp.Or(cmp.Compare(x.timeMS, y.timeMS), cmp.Compare(x.steps, y.steps), cmp.Compare(a.CompletedMS, b.CompletedMS))
	})
}
