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

// guardedNode is the state of a node as packaging/upgrade-guard sees it.
type guardedNode struct {
	installed, peer string // versions
	// isRunning is true if cluster services respond. hasMarker is also true while their daemon is down.
	isRunning, hasMarker bool
}

// isRefused runs the guard, and reports whether it refuses the upgrade.
func (n guardedNode) isRefused(t *testing.T) bool {
	t.Helper()
	dir := t.TempDir()
	filetest.Write(t, filepath.Join(dir, "gpcs"), fmt.Sprintf("#!/bin/sh\n[ $1 = version ] || { %t; exit; }\n"+
		"printf 'gpcs %s\\n\\nNodes:\\n  peer: %s\\n\\nStands for:\\n  pcs 0.12.3\\n'\n", n.isRunning, n.installed, n.peer), 0o755)
	if n.hasMarker {
		filetest.Write(t, filepath.Join(dir, "running"), "", 0o644)
	}
	script, err := fs.ReadFile(repository, "packaging/upgrade-guard")
	if err != nil {
		t.Fatal(err)
	}
	guard := exec.Command("sh", "-ec", strings.ReplaceAll(string(script), "/run/gpcs", dir))
	guard.Env = []string{"PATH=" + dir}
	out, err := guard.CombinedOutput()
	if err != nil && !strings.Contains(string(out), "cannot share a cluster") {
		t.Fatalf("packaging/upgrade-guard on %+v: %v, %q; want success or a refusal", n, err, out)
	}
	return err != nil
}

func TestUpgradeGuard_AcceptsOnlyTheLastReleaseWhileServicesRun(t *testing.T) {
	for _, r := range All() {
		isTooOld := r != Last()
		for n, want := range map[guardedNode]bool{
			{installed: r.Version, peer: "unknown", isRunning: true}:      isTooOld,
			{installed: r.Version, peer: "unknown", hasMarker: true}:      isTooOld,
			{installed: Last().Version, peer: r.Version, isRunning: true}: isTooOld,
			{installed: r.Version, peer: r.Version}:                       false,
		} {
			if got := n.isRefused(t); got != want {
				t.Errorf("packaging/upgrade-guard refuses %+v: %t, want %t", n, got, want)
			}
		}
	}
}
