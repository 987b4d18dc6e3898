package docs

import (
	"regexp"
	"slices"
	"testing"
)

// figureCell matches a table cell that starts with a measured value. Its group is the value with its unit.
var figureCell = regexp.MustCompile(`\| ([0-9.]+ (?:s|ms|MiB))\b`)

// figureRows returns the measured values of each table row in text that has any.
func figureRows(text string) (rows [][]string) {
	for _, line := range prose(text) {
		var row []string
		for _, m := range figureCell.FindAllStringSubmatch(line, -1) {
			row = append(row, m[1])
		}
		if row != nil {
			rows = append(rows, row)
		}
	}
	return rows
}

func TestREADME_QuotesPerformancePage(t *testing.T) {
	texts := readMarkdown(t, "docs")
	quoted, measured := figureRows(texts["README.md"]), figureRows(texts["docs/reference/performance.md"])
	if len(quoted) == 0 {
		t.Fatal("README.md has no table of figures")
	}
	for _, row := range quoted {
		containsRow := func(source []string) bool {
			return !slices.ContainsFunc(row, func(figure string) bool { return !slices.Contains(source, figure) })
		}
		if !slices.ContainsFunc(measured, containsRow) {
			t.Errorf("README.md has a row with %q, but no row of docs/reference/performance.md has these figures", row)
		}
	}
}
