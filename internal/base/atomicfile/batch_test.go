package atomicfile

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"
)

var (
	oldFiles = map[string]string{"a/replaced": "old", "a/replaced.sig": "digest", "b/same": "same"}
	newFiles = map[string]string{"a/replaced": "new", "b/same": "same", "c/created": "new"}
)

// newBatch writes oldFiles to a new directory, and returns the changes that turn them into newFiles.
func newBatch(t *testing.T) (dir string, b Batch, changes []Change) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range oldFiles {
		if err := Write(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"a/replaced", "b/same", "c/created"} {
		changes = append(changes, Change{Path: filepath.Join(dir, name), Data: []byte(newFiles[name]), Mode: 0o600})
	}
	for _, name := range []string{"a/replaced.sig", "a/missing"} {
		changes = append(changes, Change{Path: filepath.Join(dir, name), Remove: true})
	}
	return dir, Batch(filepath.Join(dir, "log")), changes
}

// wantFiles checks the names and contents of all files below dir.
func wantFiles(t *testing.T, when, dir string, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		got[name] = string(data)
		return err
	})
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("%s: files = %v, %v; want %v", when, got, err, want)
	}
}

func runSteps(t *testing.T, steps []func() error) {
	t.Helper()
	for _, step := range steps {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestBatch_RecoversFromKillAfterAnyStep(t *testing.T) {
	for done, last := 0, false; !last; done++ {
		dir, b, changes := newBatch(t)
		steps, want := b.steps(changes), oldFiles
		if last = done == len(steps); last {
			want = newFiles
		}
		runSteps(t, steps[:done])
		if err := b.Recover(); err != nil {
			t.Errorf("Recover() after %d steps = %v", done, err)
		}
		wantFiles(t, "after Recover", dir, want)
		if err := b.Apply(changes); err != nil {
			t.Errorf("Apply() after %d steps and Recover = %v", done, err)
		}
		wantFiles(t, "after the next Apply", dir, newFiles)
	}
}

func TestBatch_RollsBackAfterError(t *testing.T) {
	for _, unwritable := range []string{"b/same/child", "b"} {
		dir, b, changes := newBatch(t)
		if err := b.Apply(append(changes, Change{Path: filepath.Join(dir, unwritable), Data: []byte("x")})); err == nil {
			t.Errorf("Apply() with %s succeeded, want an error", unwritable)
		}
		wantFiles(t, "after failing to write "+unwritable, dir, oldFiles)
	}
}

func TestBatch_RecoverKeepsLaterChange(t *testing.T) {
	dir, b, changes := newBatch(t)
	steps := b.steps(changes)
	runSteps(t, steps[:len(steps)-1])
	runSteps(t, []func() error{func() error { return Write(changes[0].Path, []byte("later"), 0o600) }, b.Recover})
	want := maps.Clone(oldFiles)
	want["a/replaced"] = "later"
	wantFiles(t, "after Recover", dir, want)
}
