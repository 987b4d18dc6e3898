package docs

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// readMarkdown returns the Markdown files at the top of the repository and below dirs, by their relative path.
func readMarkdown(t *testing.T, dirs ...string) map[string]string {
	t.Helper()
	root := os.DirFS("../../..")
	texts := map[string]string{}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		top, _, _ := strings.Cut(name, "/")
		switch {
		case err != nil || name == ".":
			return err
		case entry.IsDir() && (!slices.Contains(dirs, top) || entry.Name() == "node_modules"):
			return fs.SkipDir
		case path.Ext(name) != ".md":
			return nil
		}
		text, err := fs.ReadFile(root, name)
		texts[name] = string(text)
		return err
	})
	if err != nil || len(texts) < 20 {
		t.Fatalf("found %d Markdown files and error %v, want at least 20 files", len(texts), err)
	}
	return texts
}

// sortedNames returns the keys of texts in order, so that failures are reported in the same order in each run.
func sortedNames(texts map[string]string) []string { return slices.Sorted(maps.Keys(texts)) }

// hexWord matches a word that has the alphabet and the length of a commit ID.
var hexWord = regexp.MustCompile(`\b[0-9a-f]{7,40}\b`)

// commitIDs returns the words of text that look like commit IDs. Decimal numbers and English words do not.
func commitIDs(text string) []string {
	return slices.DeleteFunc(hexWord.FindAllString(text, -1), func(word string) bool {
		return !strings.ContainsAny(word, "0123456789") || !strings.ContainsAny(word, "abcdef")
	})
}

func TestCommitIDs(t *testing.T) {
	const text = "0.2.0 (b16bfb6d) and `5a88f8d` effaced 20261123-0.jsonl in 0x1234abcd."
	if got, want := commitIDs(text), []string{"b16bfb6d", "5a88f8d"}; !slices.Equal(got, want) {
		t.Errorf("commitIDs(%q) = %q, want %q", text, got, want)
	}
}

func TestManual_NamesNoCommits(t *testing.T) {
	// upgrade.md maps versions to commits. CONTRIBUTING.md is not part of the manual, and may cite a commit as an example.
	allowed := []string{"docs/operate/upgrade.md", "CONTRIBUTING.md"}
	texts := readMarkdown(t, "docs")
	for _, name := range sortedNames(texts) {
		if ids := commitIDs(texts[name]); len(ids) > 0 && !slices.Contains(allowed, name) {
			t.Errorf("%s contains the commit IDs %q, want version names such as 0.2.0", name, ids)
		}
	}
}
