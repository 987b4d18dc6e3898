// Package bounded reads input of unknown size with a limit, so that a wrong file name cannot exhaust memory.
package bounded

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// SmallFile is the limit in bytes for configuration files, keys, certificates, init scripts and agent metadata.
const SmallFile = 4 << 20

// TooLargeError reports input that exceeds a limit in bytes.
type TooLargeError struct{ Limit int64 }

func (e TooLargeError) Error() string {
	return fmt.Sprintf("larger than the limit of %d bytes", e.Limit)
}

// ReadAll is like io.ReadAll, but returns a TooLargeError if r has more than limit bytes.
func ReadAll(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if int64(len(data)) > limit {
		return nil, TooLargeError{limit}
	}
	return data, err
}

// ReadFile is like os.ReadFile, but returns a *fs.PathError that wraps a TooLargeError if the file exceeds limit bytes.
func ReadFile(name string, limit int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	tooLarge := TooLargeError{limit}
	if info, err := f.Stat(); err != nil || info.Size() <= limit { // pipes and devices have no size
		if data, err := ReadAll(f, limit); err != tooLarge {
			return data, err
		}
	}
	return nil, &fs.PathError{Op: "read", Path: name, Err: tooLarge}
}

// Buffer collects at most Limit bytes. A write that would exceed the limit fails with a TooLargeError.
type Buffer struct {
	Limit    int64
	Bytes    []byte
	Exceeded bool
}

// Write appends p.
func (b *Buffer) Write(p []byte) (int, error) {
	if int64(len(b.Bytes)+len(p)) > b.Limit {
		b.Exceeded = true
		return 0, TooLargeError{b.Limit}
	}
	b.Bytes = append(b.Bytes, p...)
	return len(p), nil
}
