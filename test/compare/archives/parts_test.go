package archives

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/archive"
	"gpcs/internal/history/reconstruct"
)

// toleranceMS allows for the detection of a loss, which a part may not show, and for times that a CIB has rounded.
const toleranceMS = 15_000

// A part of an archive may say less than the whole, but must not contradict it.
func TestExplain_PartsAgreeWithWhole(t *testing.T) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			packed := archiveOf(t, s)
			whole, err := archive.Explain(t.Context(), packed, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			for name, dir := range partsOf(t, packed) {
				part, err := archive.Explain(t.Context(), dir, time.Now())
				if err != nil {
					if !strings.Contains(err.Error(), "found no") { // a remote node logs no event
						t.Errorf("%s: %v", name, err)
					}
					continue
				}
				text := strings.Join(part.Lines(), "\n")
				if len(whole.Incidents) > 0 && strings.Contains(text, "The files show no incident") {
					t.Errorf("%s gives an all-clear:\n%s", name, text)
				}
				for _, i := range part.Incidents {
					if problem := contradiction(i, whole); problem != "" {
						t.Errorf("%s: %s:\n%s", name, problem, text)
					}
				}
			}
			if t.Failed() {
				t.Log("the whole archive:\n" + strings.Join(whole.Lines(), "\n"))
			}
		})
	}
}

// contradiction describes what an incident claims against the explanation of the whole archive. It returns "" if they agree.
func contradiction(i reconstruct.Incident, whole *archive.Explanation) string {
	var resources, story []string
	var outageMS int64
	for _, w := range whole.Incidents {
		resources, outageMS = append(resources, w.Resources...), max(outageMS, w.OutageMS)
		story = append(append(story, w.Cause), w.Actions...)
	}
	for _, e := range whole.Events {
		story = append(append(story, e.Cause), e.Effects...)
	}
	isOwnView := strings.Contains(i.Cause, "as seen by")
	switch {
	case slices.ContainsFunc(i.Resources, func(id string) bool { return !slices.Contains(resources, id) }):
		return "a resource has failed that has not"
	case !isOwnView && slices.ContainsFunc(i.Nodes, func(node string) bool { return !isTroubled(node, whole, story) }):
		return "a node has failed that has not"
	case !i.OutageAtMost && i.OutageMS > outageMS+toleranceMS:
		return "the outage is too long"
	}
	return ""
}

func isTroubled(node string, whole *archive.Explanation, story []string) bool {
	return slices.ContainsFunc(whole.Incidents, func(w reconstruct.Incident) bool { return slices.Contains(w.Nodes, node) }) ||
		slices.ContainsFunc(story, func(text string) bool { return strings.Contains(text, node+" was fenced") })
}

// partsOf unpacks a report, and returns directories with each node's files, each node's logs, and all logs.
func partsOf(t *testing.T, packed string) map[string]string {
	unpacked, parts := t.TempDir(), map[string]string{}
	if output, err := exec.Command("tar", "-xf", packed, "-C", unpacked, "--strip-components=1").CombinedOutput(); err != nil {
		t.Fatalf("unpack %s: %v\n%s", packed, err, output)
	}
	err := fs.WalkDir(os.DirFS(unpacked), ".", func(name string, _ fs.DirEntry, err error) error {
		node, _, isNested := strings.Cut(name, "/")
		data, unreadable := os.ReadFile(filepath.Join(unpacked, name)) // crm_report replaces equal files with links
		if err != nil || !isNested || unreadable != nil {
			return err
		}
		names := []string{"the files of " + node}
		if reconstruct.IsLog(data[:min(len(data), 4096)]) {
			names = append(names, "the logs of "+node, "all logs")
		}
		for _, part := range names {
			if parts[part] == "" {
				parts[part] = t.TempDir()
			}
			if err := copyTo(filepath.Join(parts[part], name), data, filepath.Join(unpacked, name)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil || parts["the logs of node1"] == "" {
		t.Fatalf("the parts of %s are %v with the error %v, want the logs of node1", packed, parts, err)
	}
	return parts
}

// copyTo writes a file with the modification time of the original.
func copyTo(name string, data []byte, original string) error {
	info, err := os.Stat(original)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(name), 0o700)
	}
	if err == nil {
		err = os.WriteFile(name, data, 0o600)
	}
	if err != nil {
		return err
	}
	return os.Chtimes(name, time.Time{}, info.ModTime())
}
