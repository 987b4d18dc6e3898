// Command manual adapts the links of an installed manual. A package does not contain the source tree, so a link to a file
// that is not installed becomes text with the file's path.
//
// Usage: manual DIRECTORY
package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
)

// localLink matches a Markdown link to another file of the repository. Its groups are the text and the file.
var localLink = regexp.MustCompile(`!?\[([^\]]*)\]\(([^)#:\s]+)(?:#[^)]*)?\)`)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: manual DIRECTORY")
		os.Exit(2)
	}
	if err := adaptPages(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "manual:", err)
		os.Exit(1)
	}
}

// adaptPages rewrites the Markdown files below dir, which has the layout of the repository.
func adaptPages(dir string) error {
	installed := os.DirFS(dir)
	return fs.WalkDir(installed, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		text, err := fs.ReadFile(installed, name)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, name), []byte(adaptLinks(installed, name, string(text))), 0o644)
	})
}

// adaptLinks returns the text of the page name, without links to files that are missing from installed.
func adaptLinks(installed fs.FS, name, text string) string {
	exists := func(file string) bool {
		_, err := fs.Stat(installed, file)
		return err == nil
	}
	return localLink.ReplaceAllStringFunc(text, func(link string) string {
		m := localLink.FindStringSubmatch(link)
		label, target := m[1], path.Join(path.Dir(name), m[2])
		switch {
		case exists(target):
			return link
		case target == "CHANGELOG.md" && exists("changelog.gz"): // the name that Debian requires
			return fmt.Sprintf("[%s](%s)", label, path.Join(path.Dir(m[2]), "changelog.gz"))
		case label == target:
			return fmt.Sprintf("`%s` (in the source tree)", target)
		}
		return fmt.Sprintf("%s (`%s` in the source tree)", label, target)
	})
}
