package docs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A row whose cell count differs from the header's is rendered incorrectly, or is in the wrong table.
func TestDocs_TableRowsMatchHeader(t *testing.T) {
	files, err := Files("../../..")
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	for _, f := range files {
		text, err := os.ReadFile(filepath.Join("../../..", f))
		if err != nil {
			t.Fatal(err)
		}
		want, fenced := 0, false
		for i, line := range strings.Split(string(text), "\n") {
			if strings.HasPrefix(line, "```") {
				fenced = !fenced
			}
			if fenced || !strings.HasPrefix(line, "|") {
				want = 0
				continue
			}
			cells := strings.Count(strings.ReplaceAll(line, `\|`, ""), "|") - 1
			if rows++; want == 0 {
				want = cells
			}
			if cells != want {
				t.Errorf("%s:%d: %d cells, the table header has %d", f, i+1, cells, want)
			}
		}
	}
	if rows < 100 {
		t.Errorf("only %d rows found", rows)
	}
}
