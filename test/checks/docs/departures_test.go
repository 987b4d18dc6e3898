package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	testDeclaration = regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	codeSpan        = regexp.MustCompile("`([^`]+)`")
)

// testsAndMutants returns the names of all tests and mutants in the repository.
func testsAndMutants(t *testing.T) map[string]bool {
	t.Helper()
	root, names := os.DirFS("../../.."), map[string]bool{}
	for _, dir := range []string{"internal", "test"} {
		err := fs.WalkDir(root, dir, func(name string, _ fs.DirEntry, err error) error {
			if mutant, found := strings.CutSuffix(path.Base(name), ".txtar"); found && path.Dir(name) == "test/safety/mutants" {
				names[mutant] = true
			}
			if err != nil || !strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(root, name)
			for _, m := range testDeclaration.FindAllSubmatch(text, -1) {
				names[string(m[1])] = true
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return names
}

// Each departure from Pacemaker names the tests of its assumption, and the mutant with which its gain is measured.
func TestDepartures_NameExistingTestsAndMutants(t *testing.T) {
	const page = "internal/engine/controller/DESIGN.md"
	_, table, _ := strings.Cut(readMarkdown(t, "docs", "internal")[page], "| Departure | Gain | Assumption | Tests |\n| --- | --- | --- | --- |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	if table == "" {
		t.Fatalf("%s has no table of departures", page)
	}
	known, named := testsAndMutants(t), map[string]bool{}
	for row := range strings.Lines(table) {
		cells := strings.Split(strings.TrimSpace(row), "|")
		if len(cells) != 6 {
			t.Fatalf("%s: row %q does not have 4 cells", page, row)
		}
		if strings.HasPrefix(cells[1], " **") {
			continue
		}
		spans := codeSpan.FindAllStringSubmatch(cells[4], -1)
		if len(spans) == 0 {
			t.Errorf("%s: the departure%snames no test", page, cells[1])
		}
		for _, m := range codeSpan.FindAllStringSubmatch(cells[2], -1) {
			if strings.HasPrefix(m[1], "speed-") {
				spans = append(spans, m)
			}
		}
		for _, m := range spans {
			if named[m[1]] = true; !known[m[1]] {
				t.Errorf("%s names %s, which is neither a test nor a mutant", page, m[1])
			}
		}
	}
	for name := range known {
		if strings.HasPrefix(name, "speed-") && !named[name] {
			t.Errorf("%s has no row for the mutant %s", page, name)
		}
	}
}

var testName = regexp.MustCompile("`(Test[A-Z]\\w*)`")

// The guarantees and the designs name the test of each rule.
func TestDocs_NamedTestsExist(t *testing.T) {
	known := testsAndMutants(t)
	for page, text := range readMarkdown(t, "docs", "internal", "test") {
		for _, m := range testName.FindAllStringSubmatch(text, -1) {
			if isPattern := m[1] == "TestUnit_Behaviour"; !known[m[1]] && !isPattern {
				t.Errorf("%s names %s, which is not a test", page, m[1])
			}
		}
	}
}
