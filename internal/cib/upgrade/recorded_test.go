package upgrade

import (
	"errors"
	"path"
	"sort"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/test/testutil/recordings"
)

// upgrades lists Pacemaker's regression cases for each upgrade, with the number of cases whose result must match the
// recording. The numbers must never decrease.
var upgrades = []struct {
	folder, last string // directory of the recordings, and suffix of the file with the final result
	upgrade      func(*cib.Document)
	asRecorded   int
}{
	{"test-2", ".ref-2", To3, 26},
	{"test-3", ".ref-99", upgradeLikePacemaker, 25},
}

// upgradeLikePacemaker is like upgradeTo4, but omits the one intended difference from Pacemaker; see mergeLifetime.
func upgradeLikePacemaker(doc *cib.Document) {
	upgradeTo4(doc)
	for _, rule := range findAll(doc.Root(), "rule") {
		if strings.HasSuffix(cib.ID(rule), "-lifetime-and-rule") {
			for _, name := range []string{"score", "score-attribute", "role"} {
				rule.RemoveAttr(name)
			}
		}
	}
}

// This test runs Pacemaker's regression cases for the upgrades from schema 2.10 to 3.0 and from 3.10 to 4.0. The cases
// are stored outside the repository.
func TestUpgrade_MatchesRecordedCases(t *testing.T) {
	files, err := recordings.Archive("corpus/cli/schemas.tar.gz")
	if errors.Is(err, recordings.ErrMissing) {
		t.Skipf("NOT RUN: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, u := range upgrades {
		t.Run(u.folder, func(t *testing.T) {
			var same, differ []string
			for name := range files {
				if !strings.Contains(name, u.folder+"/xml/") || !strings.HasSuffix(name, ".xml") {
					continue
				}
				id := strings.TrimSuffix(name[strings.LastIndexByte(name, '/')+1:], ".xml")
				doc, want := parseBare(t, files[name]), parseBare(t, files[strings.NewReplacer("/xml/", "/ref/", ".xml", u.last).Replace(name)])
				if u.upgrade(doc); cib.DiffEmpty(cib.Diff(doc, want)) {
					same = append(same, id)
				} else {
					differ = append(differ, id)
					t.Logf("%s:\n%s\nrecorded:\n%s", id, doc.Bytes(), want.Bytes())
				}
			}
			sort.Strings(differ)
			t.Logf("%d of %d as recorded; not: %q", len(same), len(same)+len(differ), differ)
			if len(same) != u.asRecorded {
				t.Errorf("%d cases match the recording, want %d; these differ: %q", len(same), u.asRecorded, differ)
			}
		})
	}
}

// schedulerInputs is the number of recorded scheduler inputs whose upgrade must match the recording. It must never
// decrease. Of the remaining inputs, 15 contain resources that the scheduler generated for guest nodes, and one is
// invalid under its own schema.
const schedulerInputs = 553

// This test upgrades the inputs of Pacemaker's scheduler regression cases, which use many schemas, and compares the
// results with Pacemaker's.
func TestUpgradeSchema_MatchesRecordedSchedulerInputs(t *testing.T) {
	upgraded, err := recordings.Archive("corpus/scheduler/upgraded.tar.gz")
	if errors.Is(err, recordings.ErrMissing) {
		t.Skipf("NOT RUN: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	inputs, err := recordings.Archive("corpus/scheduler/cases.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	same := 0
	for name, text := range upgraded {
		id := strings.TrimSuffix(path.Base(name), ".xml")
		input := inputs["shared/"+id+"/input.xml"]
		if input == "" {
			t.Fatalf("%s has no input", id)
		}
		doc, err := cib.Parse([]byte(input))
		if err != nil {
			t.Fatalf("%s: %v", id, err)
		}
		UpgradeSchema(doc)
		doc.Root().Attr = nil
		want := parseBare(t, text)
		for _, d := range []*cib.Document{doc, want} {
			drop(d.Section("status")) // the scheduler modifies this section
		}
		if diff := cib.Diff(doc, want); cib.DiffEmpty(diff) {
			same++
		} else {
			t.Logf("%s differs:\n%s", id, cib.Print(diff))
		}
	}
	t.Logf("%d of %d as recorded", same, len(upgraded))
	if same != schedulerInputs {
		t.Errorf("%d inputs match the recording, want %d", same, schedulerInputs)
	}
}

// parseBare parses a CIB and removes the attributes of its root, including the version and schema.
func parseBare(t *testing.T, text string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	doc.Root().Attr = nil
	return doc
}
