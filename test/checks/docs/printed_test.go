package docs

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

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
		}
	}
}
