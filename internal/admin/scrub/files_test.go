package scrub

import (
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib/redact"
	"gpcs/internal/history/store"
	"gpcs/test/testutil/filetest"
)

func TestPass_CompressedSchedulerInput(t *testing.T) {
	program, err := exec.LookPath("bzip2")
	if err != nil {
		t.Skipf("NOT RUN: %v", err)
	}
	compress := exec.CommandContext(t.Context(), program, "-c")
	compress.Stdin = bytes.NewReader(cibWith(t, "1", "Tulip-1").Bytes())
	compressed, err := compress.Output()
	check(t, err)
	root := paths.Root(t.TempDir())
	files := map[string][]byte{"pe-input-0.bz2": compressed, "pe-warn-0.bz2": compressed[:len(compressed)-2]}
	for name, data := range files {
		filetest.Write(t, filepath.Join(root.SchedulerInputs(), name), string(data), 0o600)
	}
	s := New(root, slog.New(slog.DiscardHandler))
	s.Update(cibWith(t, "2", redact.StashedValue))
	if err := s.pass(t.Context()); err == nil {
		t.Error("pass() without bzip2 succeeded, want an error so that it is repeated")
	}
	check(t, errors.Join(os.MkdirAll(root.Join("/usr/bin"), 0o755), os.Symlink(program, root.Join("/usr/bin/bzip2"))))
	check(t, s.pass(t.Context()))
	for name := range files {
		data, err := os.ReadFile(filepath.Join(root.SchedulerInputs(), name))
		check(t, err)
		text, err := io.ReadAll(bzip2.NewReader(bytes.NewReader(data)))
		if want := cibWith(t, "1", redact.StashedValue).Bytes(); err != nil || !bytes.Equal(text, want) {
			t.Errorf("%s = %s, %v, want %s", name, text, err, want)
		}
	}
}

// If RewriteDocuments read a bundle twice, a failure of the second read would make the bundle look clean.
func TestRewriteDocuments_ReadsABundleOnce(t *testing.T) {
	text := cibWith(t, "1", "Tulip-1").Bytes()
	var bundle bytes.Buffer
	for _, member := range [][]byte{fmt.Appendln(nil, 1, "0.1.0", "digest", len(text)), text} {
		z := gzip.NewWriter(&bundle)
		_, err := z.Write(member)
		check(t, errors.Join(err, z.Close()))
	}
	root := paths.Root(t.TempDir())
	path := filepath.Join(store.Dir(root), "docs", "0000000000001_0.1.0.several.gz")
	filetest.Write(t, path, bundle.String(), 0o600)
	watch, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	check(t, err)
	defer unix.Close(watch)
	_, err = unix.InotifyAddWatch(watch, path, unix.IN_OPEN|unix.IN_CLOSE_NOWRITE) // also watch closes, because inotify merges equal consecutive events
	check(t, err)

	data, err := store.OpenArchive(root).RewriteDocuments(path, func(text []byte) []byte { return bytes.ReplaceAll(text, []byte("Tulip"), nil) })
	check(t, err)
	if size, err := unix.Read(watch, make([]byte, 4096)); err != nil || size != 2*unix.SizeofInotifyEvent {
		t.Errorf("the bundle was opened %d times (%v), want 1", size/(2*unix.SizeofInotifyEvent), err)
	}
	z, err := gzip.NewReader(bytes.NewReader(data))
	check(t, err)
	if got, err := io.ReadAll(z); err != nil || !bytes.HasSuffix(got, cibWith(t, "1", "-1").Bytes()) {
		t.Errorf("RewriteDocuments() = %s, %v, want the rewritten CIB", got, err)
	}
}
