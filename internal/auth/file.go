package auth

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
)

// timestampResolution is the coarsest modification time resolution of any supported file system. A file modified more
// recently than this could change again without getting a new timestamp, so it is not cached yet.
const timestampResolution = time.Second

// cachedFile holds the parsed content of a file, and parses it again only after the file has changed.
type cachedFile[T any] struct {
	path string
	// parse decodes the file content. It is called with empty data if the file does not exist.
	parse func(data []byte) (T, error)

	mu    sync.Mutex
	info  fs.FileInfo // identifies the file version in value; nil if nothing is cached
	value T
}

// load returns the current content. The result is shared, so the caller must not modify it.
func (c *cachedFile[T]) load() (T, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	info, statErr := os.Stat(c.path)
	if statErr == nil && c.info != nil && os.SameFile(info, c.info) && info.Size() == c.info.Size() &&
		info.ModTime().Equal(c.info.ModTime()) {
		return c.value, nil
	}
	c.info = nil
	settled := statErr == nil && time.Since(info.ModTime()).Abs() > timestampResolution
	value, err := c.read()
	if err == nil && settled {
		c.info, c.value = info, value
	}
	return value, err
}

// read parses the file without using the cache. The caller owns the result.
func (c *cachedFile[T]) read() (value T, err error) {
	data, err := os.ReadFile(c.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return value, err
	}
	if value, err = c.parse(data); err != nil {
		return value, fmt.Errorf("%s: %w", c.path, err)
	}
	return value, nil
}

// WithConfigLock runs fn while no other goroutine or process updates tokens, known hosts or permissions
// through this package. It is not reentrant.
func WithConfigLock(root paths.Root, fn func() error) error { return withDirLock(root.PcsdDir(), fn) }

// withDirLock runs fn while it holds an exclusive lock on dir. The lock excludes other processes too,
// so that the daemon cannot write back a token that the CLI has just revoked. It is not reentrant.
func withDirLock(dir string, fn func() error) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX)
	}
	if err != nil {
		return fmt.Errorf("lock %s: %w", dir, err)
	}
	// Unlock explicitly. A forked child may share the descriptor, so closing it might not release the lock.
	defer func() { _ = unix.Flock(int(f.Fd()), unix.LOCK_UN) }()
	return fn()
}
