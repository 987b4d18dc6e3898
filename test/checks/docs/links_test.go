package docs

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// localLink matches a Markdown link within the repository. Its groups are the file and the anchor.
var localLink = regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`)

// link is the target of a Markdown link.
type link struct {
	file   string // relative to the root of the repository
	anchor string
}

// prose returns the lines of text that are not in fenced blocks.
func prose(text string) (lines []string) {
	fenced := false
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			fenced = !fenced
		} else if !fenced {
			lines = append(lines, line)
		}
	}
	return lines
}

// links returns the local links in text, which is the content of the file name.
func links(name, text string) (found []link) {
	for _, m := range localLink.FindAllStringSubmatch(strings.Join(prose(text), ""), -1) {
		file := name
		if m[1] != "" {
			file = path.Join(path.Dir(name), m[1])
		}
		found = append(found, link{file, m[2]})
	}
	return found
}

var (
	heading     = regexp.MustCompile(`^#{1,6} (.*)`)
	notInAnchor = regexp.MustCompile(`[^\pL\pN_ -]`)
)

// anchors returns the anchors that GitHub gives to the headings of text.
func anchors(text string) (found []string) {
	seen := map[string]int{}
	for _, line := range prose(text) {
		m := heading.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		anchor := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		if seen[anchor]++; seen[anchor] > 1 {
			anchor += "-" + strconv.Itoa(seen[anchor]-1)
		}
		found = append(found, anchor)
	}
	return found
}

func TestAnchors(t *testing.T) {
	const text = "# From version 0.2\n```sh\n# a comment\n```\n## `pcs why`, step-by-step\n## Verify\n### Verify\n"
	want := []string{"from-version-02", "pcs-why-step-by-step", "verify", "verify-1"}
	if got := anchors(text); !slices.Equal(got, want) {
		t.Errorf("anchors(%q) = %q, want %q", text, got, want)
	}
}

func TestDocs_LinkTargetsExist(t *testing.T) {
	texts := readMarkdown(t, "docs", "internal", "test")
	for _, name := range sortedNames(texts) {
		for _, l := range links(name, texts[name]) {
			target, isMarkdown := texts[l.file]
			if _, err := os.Stat(path.Join("../../..", l.file)); err != nil {
				t.Errorf("%s links to %s, which does not exist", name, l.file)
			} else if isMarkdown && l.anchor != "" && !slices.Contains(anchors(target), l.anchor) {
				t.Errorf("%s links to %s#%s, but that page has no such heading", name, l.file, l.anchor)
			}
		}
	}
}

func TestManual_PagesAreTwoClicksFromREADME(t *testing.T) {
	texts := readMarkdown(t, "docs")
	reached := map[string]bool{"README.md": true}
	for _, first := range links("README.md", texts["README.md"]) {
		reached[first.file] = true
		for _, second := range links(first.file, texts[first.file]) {
			reached[second.file] = true
		}
	}
	for _, name := range sortedNames(texts) {
		if !reached[name] {
			t.Errorf("%s is more than two clicks from README.md; link to it from docs/README.md", name)
		}
	}
}
