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

// The maximum numbers of words, as wc -w counts them. If a page exceeds its limit, split it by task.
// Do not compress its sentences.
const (
	maxPageWords = 1200
	maxListWords = 2499 // a page in lookupPages
)

// lookupPages lists the pages that describe no task. Readers search them, so each is more useful in one piece.
var lookupPages = []string{"docs/README.md", "docs/differences.md", "docs/limits.md"}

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

// isGenerated reports whether test/checks/docs/reference has written a page. That package rejects any other page in
// docs/reference that has its footer.
func isGenerated(name, text string) bool {
	return path.Dir(name) == "docs/reference" && strings.HasSuffix(text, "`go test ./test/checks/docs/reference -update`.\n")
}

func TestManual_WordLimits(t *testing.T) {
	texts := readMarkdown(t, "docs")
	for _, name := range sortedNames(texts) {
		if !strings.HasPrefix(name, "docs/") || isGenerated(name, texts[name]) {
			continue
		}
		limit, words := maxPageWords, len(strings.Fields(texts[name]))
		if slices.Contains(lookupPages, name) {
			limit = maxListWords
		}
		if words > limit {
			t.Errorf("%s has %d words, want a maximum of %d", name, words, limit)
		}
	}
}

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
	allowed := []string{"docs/upgrade.md", "CONTRIBUTING.md"}
	texts := readMarkdown(t, "docs")
	for _, name := range sortedNames(texts) {
		if ids := commitIDs(texts[name]); len(ids) > 0 && !slices.Contains(allowed, name) {
			t.Errorf("%s contains the commit IDs %q, want version names such as 0.2.0", name, ids)
		}
	}
}
