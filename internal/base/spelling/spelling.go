// Package spelling suggests corrections for mistyped names.
package spelling

import (
	"slices"
	"strings"
)

// maxSuggestions is the maximum number of equally close names that Closest returns.
const maxSuggestions = 3

// Closest returns the sorted names in known that are closest to typed, ignoring case. It returns nil if typed is one
// of them, if none is close enough to be a likely typo, or if too many are equally close.
func Closest(typed string, known []string) []string {
	if slices.Contains(known, typed) {
		return nil
	}
	word := []rune(strings.ToLower(typed))
	limit := min(2, len(word)/3)
	var best []string
	for _, name := range known {
		other := []rune(strings.ToLower(name))
		if max(len(word)-len(other), len(other)-len(word)) > limit {
			continue
		}
		if d := distance(word, other); d < limit {
			limit, best = d, []string{name}
		} else if d == limit {
			best = append(best, name)
		}
	}
	slices.Sort(best)
	if best = slices.Compact(best); len(best) > maxSuggestions {
		return nil
	}
	return best
}

// distance returns the number of insertions, deletions, substitutions and swaps of adjacent characters that turn a
// into b (the optimal string alignment distance).
func distance(a, b []rune) int {
	older, previous, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		older, previous, row = previous, row, older
		row[0] = i
		for j := 1; j <= len(b); j++ {
			row[j] = min(previous[j], row[j-1], previous[j-1]) + 1
			if a[i-1] == b[j-1] {
				row[j] = min(row[j], previous[j-1])
			} else if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], older[j-2]+1)
			}
		}
	}
	return row[len(b)]
}
