package docs

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRead_AllDocuments(t *testing.T) {
	files, err := Files("../../..")
	if err != nil || len(files) < 5 {
		t.Fatalf("Files() = %q, %v, want at least 5 documents", files, err)
	}
	for _, f := range files {
		if _, err := Read("../../..", f); err != nil {
			t.Error(err)
		}
	}
}

// Readers cannot find a page that is missing from the index.
func TestDocs_IndexesListEveryPage(t *testing.T) {
	texts := readMarkdown(t, "docs")
	for _, page := range sortedNames(texts) {
		if !strings.HasPrefix(page, "docs/") || page == "docs/README.md" {
			continue
		}
		// A directory with its own index need not be repeated in the main one.
		isListed := slices.ContainsFunc([]string{"docs/README.md", path.Join(path.Dir(page), "README.md"), "docs/reference/commands.md"},
			func(index string) bool {
				return slices.ContainsFunc(links(index, texts[index]), func(l link) bool { return l.file == page && index != page })
			})
		if !isListed {
			t.Errorf("neither docs/README.md nor the index of its directory links to %s", page)
		}
	}
}

func TestRead(t *testing.T) {
	dir := t.TempDir()
	write := func(text string) ([]*Page, error) {
		if err := os.WriteFile(filepath.Join(dir, "x.md"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return Read(dir, "x.md")
	}
	pages, err := write("# x\n<!-- page: nodes=2 start=members bmc -->\ntext\n```sh\npcs status\n```\n<!-- expect: Online -->\n" +
		"<!-- do: kill node2 -->\n<!-- on: node1 fails -->\n```sh\nfalse\n```\n```text\npcs is shown\n```\n<!-- page: nodes=1 " +
		"-->\n<!-- on: lab node1 -->\n```sh\na\nb\n```\n")
	if err != nil || len(pages) != 2 || len(pages[0].Blocks) != 2 || pages[0].Nodes != 2 || pages[0].Start != "members" {
		t.Fatalf("Read() = %+v, %v, want two pages, the first with two blocks on two members", pages, err)
	}
	one, two, three := pages[0].Blocks[0], pages[0].Blocks[1], pages[1].Blocks[0]
	if one.Text != "pcs status\n" || one.Place != "node1" || one.Expect[0] != "Online" || one.At() != "x.md:4" || one.Fails {
		t.Errorf("first block = %+v, does not match its directives", one)
	}
	if !two.Fails || two.Before[0] != "kill node2" || three.Place != "lab" || three.LabNode != "node1" || three.Text != "a\nb\n" {
		t.Errorf("later blocks = %+v and %+v, do not match their directives", two, three)
	}
	for text, want := range map[string]string{
		"    pcs status --full\n":                   "outside an sh block",
		"```\npcs status --full\n```\n":             "not have the language sh",
		"```console\n# systemctl start pcsd\n```\n": "not have the language sh",
		"```sh\npcs status\n```\n":                  "there is no node1",
		"<!-- on: mars -->\n```sh\na\n```\n":        "no such place",
		"<!-- hello -->\n":                          "malformed directive",
		"<!-- on: host -->\n":                       "not followed by a block",
		"<!-- expect: x -->\n":                      "without a preceding block",
		"```output\nOnline\n```\n":                  "must follow the sh block",
		"```sh\n":                                   "unterminated block",
		"<!-- page: nodes=1 colour=red -->\n":       "unknown page option",
	} {
		if _, err := write(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Read(%q) = %v, want an error containing %q", text, err, want)
		}
	}
}
