package fence

import (
	"cmp"
	"slices"
)

// sortRecords sorts records by their time, but never puts one before its predecessor in the hash chain. The clock of
// the DC can step back, and the next DC's clock can be behind. An earlier unfencing must still sort before a later
// fencing.
func sortRecords(list []Record) {
	chain := recordChain{byHash: make(map[string]Record, len(list)), ranks: make(map[string]recordRank, len(list))}
	for _, r := range list {
		chain.byHash[r.Hash] = r
	}
	slices.SortStableFunc(list, func(a, b Record) int {
		x, y := chain.rankOf(a), chain.rankOf(b)
		return cmp.Or(
			cmp.Compare(x.timeMS, y.timeMS),
			cmp.Compare(x.steps, y.steps),
			cmp.Compare(a.CompletedMS, b.CompletedMS))
	})
}

// recordRank is the place of a record in the order: steps records after the one that was completed at timeMS.
type recordRank struct{ timeMS, steps int64 }

// recordChain holds a list of records, and the ranks that have been computed, by hash.
type recordChain struct {
	byHash map[string]Record
	ranks  map[string]recordRank
}

// rankOf ranks a record by its own time. If it is not later than its predecessor, it ranks directly after that.
func (c recordChain) rankOf(r Record) recordRank {
	own := recordRank{timeMS: r.CompletedMS}
	prev, hasPrev := c.byHash[r.Prev]
	if !hasPrev || r.Prev == "" {
		return own
	}
	prevRank, isRanked := c.ranks[r.Prev]
	if !isRanked {
		c.ranks[r.Prev] = recordRank{} // ends the recursion if edited records form a cycle
		prevRank = c.rankOf(prev)
		c.ranks[r.Prev] = prevRank
	}
	if prevRank.timeMS >= own.timeMS {
		return recordRank{timeMS: prevRank.timeMS, steps: prevRank.steps + 1}
	}
	return own
}
