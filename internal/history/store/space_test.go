package store

import (
	"path/filepath"
	"testing"
)

// The history shrinks on a disk that is nearly full, so the tests must not depend on the disk of their host.
func TestMain(m *testing.M) {
	measureDisk = func(string) (size, free int64) { return 1 << 40, 1 << 39 }
	m.Run()
}

func TestDiskSpace_MeasuresNearestExistingDirectory(t *testing.T) {
	if size, free := diskSpace(filepath.Join(t.TempDir(), "not", "created")); size <= 0 || free < 0 || free > size {
		t.Errorf("size = %d and free = %d, want a size and at most that much free space", size, free)
	}
}
