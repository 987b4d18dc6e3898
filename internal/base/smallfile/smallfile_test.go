package smallfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestWrite_ReplacesContent(t *testing.T) {
	name := filepath.Join(t.TempDir(), "f")
	for _, text := range []string{strings.Repeat("x", 5000), "short", ""} {
		if err := Write(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if all, err := os.ReadFile(name); err != nil || string(all) != text {
			t.Errorf("the file has %d bytes, %v, want %d", len(all), err, len(text))
		}
		if got, err := Read(name); err != nil || string(got) != text[:min(len(text), 4096)] {
			t.Errorf("Read() returned %d of %d bytes, %v, want at most 4096", len(got), len(text), err)
		}
	}
}

func TestErrors_KeepTheirCause(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing", "f")
	_, readErr := Read(missing)
	_, openErr := Open(missing, os.O_RDONLY, 0)
	for _, err := range []error{readErr, openErr, Write(missing, nil, 0o600)} {
		if !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("error = %v, want fs.ErrNotExist", err)
		}
	}
	if err := Write("/dev/full", []byte("x"), 0); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Write(/dev/full) = %v, want ENOSPC", err)
	}
}
