package store

import (
	"bytes"
	"errors"
	"os"
	"time"
)

// readTimeout is the timeout for one read from the disk. Tests change it.
var readTimeout = 3 * time.Second

// ErrDiskTimeout is returned if a read does not finish within readTimeout.
var ErrDiskTimeout = errors.New("the disk is not responding; try another node")

// withReadTimeout returns the result of read, or ErrDiskTimeout if that takes longer than readTimeout. This lets the
// caller report a hung disk. The goroutine that runs read may stay blocked indefinitely.
func withReadTimeout[T any](read func() (T, error)) (T, error) {
	type result struct {
		what T
		err  error
	}
	done := make(chan result, 1)
	go func() {
		what, err := read()
		done <- result{what, err}
	}()
	timer := time.NewTimer(readTimeout)
	defer timer.Stop()
	select {
	case a := <-done:
		return a.what, a.err
	case <-timer.C:
		var none T
		return none, ErrDiskTimeout
	}
}

func readFile(name string) ([]byte, error) {
	return withReadTimeout(func() ([]byte, error) { return os.ReadFile(name) })
}

func readDir(name string) ([]os.DirEntry, error) {
	return withReadTimeout(func() ([]os.DirEntry, error) { return os.ReadDir(name) })
}

func readCompressed(name string) ([]byte, error) {
	data, err := readFile(name)
	if err != nil {
		return nil, err
	}
	return decompress(bytes.NewReader(data))
}
