package runner

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"testing"

	"gpcs/internal/base/smallfile"
)

func TestReadSmallFile_MatchesReadFile(t *testing.T) {
	n := newNode(t)
	n.file("/empty", "")
	n.file("/text", "two\nlines\n")
	for _, name := range []string{n.root.Join("/empty"), n.root.Join("/text"), n.root.Join("/missing"), n.root.Join("/"),
		"/proc/self/oom_score_adj", "/proc/self/cgroup"} {
		want, wantErr := os.ReadFile(name)
		got, err := smallfile.Read(name)
		if !bytes.Equal(got, want) || (err == nil) != (wantErr == nil) || errors.Is(err, fs.ErrNotExist) != errors.Is(wantErr, fs.ErrNotExist) {
			t.Errorf("smallfile.Read(%s) = %q, %v, want %q, %v", name, got, err, want, wantErr)
		}
	}
}
