package ipc

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOpenRing_AcceptsResizedHeader(t *testing.T) {
	name := filepath.Join(t.TempDir(), "ring")
	created, err := newRing(name, os.Getuid(), os.Getgid(), os.Getpagesize())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = created.close() }()
	if err := os.Truncate(name+"-header", ringHeader-4); err != nil {
		t.Fatal(err)
	}
	opened, err := openRing(name)
	if err != nil {
		t.Fatalf("openRing with a resized header: %v, want no error", err)
	}
	if err := opened.close(); err != nil {
		t.Fatal(err)
	}
}
