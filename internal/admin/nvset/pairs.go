package nvset

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// Changes returns the pairs of after that are not in before, and an empty value for each name that was removed.
func Changes(before, after edit.Pairs) edit.Pairs {
	changes := slices.DeleteFunc(slices.Clone(after), func(p edit.Pair) bool { return slices.Contains(before, p) })
	for _, p := range before {
		if !after.Has(p.Name) {
			changes = append(changes, edit.Pair{Name: p.Name})
		}
	}
	return changes
}

// AllPairs returns the values in all sets of e with the given tag. The first value of each name wins. e may be nil.
func AllPairs(e *cib.Element, tag string) (pairs edit.Pairs) {
	if e == nil {
		return nil
	}
	for _, set := range e.SelectElements(tag) {
		for _, p := range edit.NvsetPairs(set) {
			if p.Name != "" && !pairs.Has(p.Name) {
				pairs = append(pairs, p)
			}
		}
	}
	return pairs
}
