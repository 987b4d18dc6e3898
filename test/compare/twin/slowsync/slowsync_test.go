package slowsync

import (
	"os/exec"
	"testing"
	"time"
)

func TestSlow_DelaysChildrenWithThatRoot(t *testing.T) {
	if err := Install(); err != nil {
		t.Skip("NOT RUN:", err)
	}
	const delay = 50 * time.Millisecond
	dir := t.TempDir()
	for _, c := range []struct {
		name, root string
		args       []string
		want       int
	}{
		{"fsync", "/", []string{dir}, 1},
		{"fdatasync", "/", []string{"--data", dir, dir}, 2},
		{"another root", dir, []string{dir}, 0},
	} {
		disk, err := Slow(c.root, delay)
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if out, err := exec.Command("sync", c.args...).CombinedOutput(); err != nil {
			t.Errorf("%s: sync %q: %v: %s", c.name, c.args, err, out)
		}
		elapsed, minimum := time.Since(start), time.Duration(c.want)*delay
		if got := disk.Restore(); got != c.want || elapsed < minimum {
			t.Errorf("%s: %d delayed calls in %v, want %d in at least %v", c.name, got, elapsed, c.want, minimum)
		}
	}
}
