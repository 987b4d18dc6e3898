package docs

import (
	"errors"
	"slices"
	"testing"
)

func TestBlock_CheckOutput(t *testing.T) {
	const printed = "03:01:35  node1 was lost (silent for 0.9 s)  v2\n\tweb moved to node2\n\nmonitor timeout=20s\n"
	for shown, want := range map[string]bool{
		printed: true,
		"08:14:02 node1 was lost (silent for 1.0 s) v17\nweb moved to node2\nmonitor timeout=20s\n": true,
		"...\nweb moved to node2\n...\n":                      true,
		"...\nweb moved to node2\n...\nmonitor timeout=20s\n": true,
		"...\nweb moved ...\n...\n":                           true,
		"...\nweb stopped ...\n...\n":                         false,
		"web moved to node2\n...\n":                           false,
		"...\nweb moved to node2\n":                           false,
		"...\nweb moved to node3\n...\n":                      false,
		"...\nmonitor timeout=30s\n":                          false,
		"...\nmonitor timeout=20s\nweb moved to node2\n...\n": false,
		printed + "Done\n":                                    false,
	} {
		if err := (&Block{Output: shown}).CheckOutput(printed); (err == nil) != want || err != nil && !errors.Is(err, ErrOutput) {
			t.Errorf("CheckOutput with the output block %q = %v, want a match: %v", shown, err, want)
		}
	}
}

func TestManual_CommandPagesShowTestedOutput(t *testing.T) {
	for _, name := range []string{"alerts", "automation", "changes", "drill", "maintenance", "status", "troubleshooting"} {
		pages, err := Read("../../..", "docs/operate/"+name+".md")
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(pages, func(p *Page) bool {
			return slices.ContainsFunc(p.Blocks, func(b *Block) bool { return b.Output != "" })
		}) {
			t.Errorf("docs/operate/%s.md has no output block", name)
		}
	}
}
