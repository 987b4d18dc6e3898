package machine

import (
	"os"

	"golang.org/x/sys/unix"
)

// Memory shares memory between processes.
type Memory interface {
	// Map maps the first size bytes of a file for reading and writing, and loads their pages. The mapping keeps the file
	// open, and thereby its locks.
	Map(f *os.File, size int) ([]byte, error)
	// Unmap releases a result of Map.
	Unmap(mapping []byte) error
}

func (local) Map(f *os.File, size int) ([]byte, error) {
	return unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_POPULATE)
}

func (local) Unmap(mapping []byte) error { return unix.Munmap(mapping) }
