// Package linediff compares texts line by line.
package linediff

import (
	"slices"
	"strings"

	"github.com/sergi/go-diff/diffmatchpatch"
)

// Compare prefixes removed lines with "- ", added lines with "+ " and unchanged lines with two spaces.
func Compare(a, b []string) []string {
	text := func(lines []string) string { return strings.Join(append(slices.Clip(lines), ""), "\n") }
	differ := diffmatchpatch.New()
	differ.DiffTimeout = 0 // the result must not depend on the machine's speed
	runesA, runesB, lines := differ.DiffLinesToRunes(text(a), text(b))
	marks := map[diffmatchpatch.Operation]string{diffmatchpatch.DiffDelete: "- ", diffmatchpatch.DiffInsert: "+ ", diffmatchpatch.DiffEqual: "  "}
	var out []string
	for _, d := range differ.DiffCharsToLines(differ.DiffMainRunes(runesA, runesB, false), lines) {
		for line := range strings.Lines(d.Text) {
			out = append(out, strings.TrimRight(marks[d.Type]+line, " \n"))
		}
	}
	return out
}
