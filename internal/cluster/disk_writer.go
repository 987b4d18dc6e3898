package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"gpcs/internal/base/paths"
)

// startWriteTimeout returns the timeout for disk writes while cluster services start. After a boot, no resources are
// running, so the wait can be long. After a daemon restart it is short, because the daemon must be back well before its
// peers declare it lost.
func startWriteTimeout(root paths.Root) time.Duration {
	if _, err := os.Stat(filepath.Join(root.RunDir(), ballotsFile)); err != nil {
		return diskHangTimeout
	}
	return 500 * time.Millisecond
}

var errDiskTimeout = errors.New("the disk is not responding")

// lastWriters maps each directory to a channel that is closed when the most recent goWrite for it has finished.
var lastWriters sync.Map

// goWrite runs write in the background, after all earlier writers of dir have returned. A writer that was abandoned
// on a hung disk therefore cannot overwrite the files of its successor.
func goWrite(dir string, write func() error) <-chan error {
	result, done := make(chan error, 1), make(chan struct{})
	previous, hasPrevious := lastWriters.Swap(dir, done)
	go func() {
		defer close(done)
		if hasPrevious {
			<-previous.(chan struct{})
		}
		result <- write()
	}()
	return result
}

// awaitWrite returns the result of a writer, or abandons the writer after timeout.
func awaitWrite(result <-chan error, timeout time.Duration) error {
	select {
	case err := <-result:
		return err
	case <-time.After(timeout):
		return errDiskTimeout
	}
}

// keepMemoryOnDisk writes this node's persistent membership state (see memory) to disk until ctx ends. It then returns
// even if the disk hangs.
func (c *Cluster) keepMemoryOnDisk(ctx context.Context) {
	result := goWrite(c.opt.Root.StateDir(), func() error {
		return c.memory.writeToDisk(ctx, time.Second, c.onMemoryWritten)
	})
	<-ctx.Done()
	if err := awaitWrite(result, diskHangTimeout); err != nil {
		c.opt.Log.Warn("failed to store membership state before stopping", "err", err)
	}
}
