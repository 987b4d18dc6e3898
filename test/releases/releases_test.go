package releases

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/version"
	"gpcs/test/testutil/filetest"
)

var repository = os.DirFS("../..")

func TestAll_HaveFixtures(t *testing.T) {
	for _, r := range All() {
		if _, err := fs.Stat(repository, fmt.Sprintf("test/fixtures/format-%d", r.Format)); err != nil {
			t.Errorf("release %s has no stored files: %v", r.Version, err)
		}
	}
}

func TestChangelog_HasASectionForEachRelease(t *testing.T) {
	text, err := fs.ReadFile(repository, "CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	var got, want []string
	for _, match := range regexp.MustCompile(`(?m)^## (\d+\.\d+\.\d+)`).FindAllSubmatch(text, -1) {
		got = append(got, string(match[1]))
	}
	for _, r := range All() {
		want = append(want, r.Version)
	}
	want = append(want, version.Version)
	if slices.Reverse(got); !slices.Equal(slices.Compact(got), slices.Compact(want)) {
		t.Errorf("CHANGELOG.md has sections for %q, want the versions in releases.txt and the current one: %q", got, want)
	}
}

// The manual has a table of the stored formats, with the first release of each.
func TestManual_NamesTheReleaseOfEachFormat(t *testing.T) {
	row := regexp.MustCompile(`(?m)^\| (\d+) \| (\d+\.\d+\.\d+)[^|]*\(([0-9a-f]{7,})\) \|`)
	var got, want []string
	err := fs.WalkDir(repository, "docs", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		text, err := fs.ReadFile(repository, name)
		for _, match := range row.FindAllSubmatch(text, -1) {
			got = append(got, fmt.Sprintf("%s %s %s", match[3], match[2], match[1]))
		}
		return err
	})
	for _, r := range slices.CompactFunc(All(), func(a, b Release) bool { return a.Format == b.Format }) {
		want = append(want, fmt.Sprint(r.Commit, " ", r.Version, " ", r.Format))
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("the table of formats in docs has %q (error %v), want the lines of releases.txt: %q", got, err, want)
	}
}

func TestUpgradeGuard_AcceptsOnlyTheLastRelease(t *testing.T) {
	for _, r := range All() {
		dir := t.TempDir()
		filetest.Write(t, filepath.Join(dir, "gpcs"), "#!/bin/sh\necho 'gpcs "+r.Version+"'\n", 0o755)
		guard := exec.Command("sh", "../../packaging/upgrade-guard")
		guard.Env = []string{"PATH=" + dir}
		out, err := guard.CombinedOutput()
		refused := err != nil && strings.Contains(string(out), "cannot share a cluster")
		if want := r != Last(); refused != want || err != nil && !refused {
			t.Errorf("packaging/upgrade-guard on a running %s: %v, %q; want a refusal: %t", r.Version, err, out, want)
		}
	}
}
