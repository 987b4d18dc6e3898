package docs

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// releasedPaths lists the paths that a released program or package names in its messages, each with the page that has
// the content now. Such a path must remain, as a link to that page.
var releasedPaths = map[string]string{
	"docs/differences.md":         "docs/reference/differences.md",
	"docs/install.md":             "docs/start/install.md",
	"docs/logs.md":                "docs/operate/troubleshooting.md",
	"docs/metrics.md":             "docs/operate/alerts.md",
	"docs/migrate.md":             "docs/migrate/from-pacemaker.md",
	"docs/migrate-back.md":        "docs/migrate/back-to-pacemaker.md",
	"docs/migration-checklist.md": "docs/migrate/from-pacemaker.md",
	"docs/upgrade.md":             "docs/operate/upgrade.md",
}

func TestManual_ReleasedPathsLeadToTheirPages(t *testing.T) {
	texts := readMarkdown(t, "docs")
	for _, released := range sortedNames(releasedPaths) {
		page := releasedPaths[released]
		if !slices.ContainsFunc(links(released, texts[released]), func(l link) bool { return l.file == page }) {
			t.Errorf("%s is missing or does not link to %s, but a release names it", released, page)
		}
	}
}

var pagePath = regexp.MustCompile(`docs/[a-z/-]+\.md\b`)

// Messages and comments name pages by their path, and no compiler notices if a page is renamed.
func TestManual_PagesNamedInCodeExist(t *testing.T) {
	root, named := os.DirFS("../../.."), map[string]string{}
	for _, dir := range []string{"cmd", "internal", "packaging"} {
		err := fs.WalkDir(root, dir, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(root, name)
			for _, page := range pagePath.FindAll(text, -1) {
				named[string(page)] = name
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, page := range sortedNames(named) {
		if _, err := fs.Stat(root, page); err != nil {
			t.Errorf("%s names %s, which does not exist", named[page], page)
		} else if current, isOld := releasedPaths[page]; isOld {
			t.Errorf("%s names %s, want %s", named[page], page, current)
		}
	}
}
