package lab

import (
	"slices"
	"testing"

	"gpcs/test/checks/docs"
)

// This test runs the documented commands that need a real host. All pages share the tutorial's cluster, and run in the
// order in which an operator reads them.
func TestDocs_LabCommands(t *testing.T) {
	const root = "../.."
	l := bootForPackages(t, 2)
	l.copyRepository()
	ran := 0
	for _, file := range []string{installPage, "", "docs/operate/troubleshooting.md", "docs/operate/alerts.md", "docs/operate/upgrade.md",
		"docs/services/own-service.md"} {
		if file == "" {
			l.tutorial()
			continue
		}
		ran += l.runPage(root, file)
	}
	files, err := docs.Files(root)
	if err != nil {
		t.Fatal(err)
	}
	all := 0
	for _, file := range files {
		// TestMigration_ToGpcsAndBack, TestGuide and TestApplication run the other pages.
		if file != migrationPage && file != migrationBackPage && file != guidePage && file != applicationPage {
			all += len(labBlocks(t, root, file))
		}
	}
	if ran != all || ran == 0 {
		t.Errorf("%d blocks were run, the documents have %d for the lab", ran, all)
	}
}

// dnfNodes takes the place of a node's name in the blocks for Fedora and RHEL. Only the tests with dnf run those blocks.
const dnfNodes = "dnf"

// labBlocks returns a document's blocks for Debian nodes.
func labBlocks(t *testing.T, root, file string) []*docs.Block {
	t.Helper()
	return slices.DeleteFunc(allLabBlocks(t, root, file), func(b *docs.Block) bool { return b.LabNode == dnfNodes })
}

// dnfBlocks returns a document's blocks for nodes with dnf.
func dnfBlocks(t *testing.T, file string) []*docs.Block {
	t.Helper()
	return slices.DeleteFunc(allLabBlocks(t, "../..", file), func(b *docs.Block) bool { return b.LabNode != dnfNodes })
}

// script returns the commands of a block, with the variables that the manual tells its reader to set.
func script(b *docs.Block) string {
	return "set -e; REPO=file://" + repositoryDir + "\n" + b.Text
}

func allLabBlocks(t *testing.T, root, file string) []*docs.Block {
	t.Helper()
	pages, err := docs.Read(root, file)
	if err != nil {
		t.Fatal(err)
	}
	var list []*docs.Block
	for _, p := range pages {
		for _, b := range p.Blocks {
			if b.Place == "lab" {
				list = append(list, b)
			}
		}
	}
	return list
}

// runPage runs a document's lab blocks and returns their number.
func (l *testLab) runPage(root, file string) int {
	l.t.Helper()
	blocks := labBlocks(l.t, root, file)
	for _, b := range blocks {
		l.runBlock(b)
	}
	return len(blocks)
}

// runBlock runs one block of a document.
func (l *testLab) runBlock(b *docs.Block) {
	l.t.Helper()
	on := []string{b.LabNode}
	if b.LabNode == "all" {
		on = l.names
	}
	for _, node := range on {
		out, err := l.try(node, script(b))
		if (err != nil) != b.Fails {
			l.t.Errorf("%s on %s: %v\n%s\n%s", b.At(), node, err, b.Text, out)
		}
		if err := b.CheckOutput(out); err != nil {
			l.t.Errorf("%s on %s: %v", b.At(), node, err)
		}
	}
}
