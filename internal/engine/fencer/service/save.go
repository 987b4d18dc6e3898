package service

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

const (
	saveRetry        = 10 * time.Second // delay before a failed write is retried
	finalSaveTimeout = 2 * time.Second  // how long Run waits for the last write
)

// save writes the ledger and the watchdog file after each change, and once more when ctx ends.
func (s *Service) save(ctx context.Context) {
	var retry <-chan time.Time // not nil while writes fail
	for last := false; !last; {
		select {
		case <-ctx.Done():
			last = true
		case <-s.unsaved:
		case <-retry:
		}
		err := errors.Join(s.ledger.Flush(), s.watchdogs.flush())
		if err == nil {
			retry = nil
			continue
		}
		if retry == nil {
			s.opt.Log.Error("cannot save the fencing ledger or watchdog timeouts; keeping them in memory", "err", err)
		}
		retry = time.After(saveRetry)
	}
}

// watchdogFile keeps the watchdog timeouts that nodes announced, for the next cold start of the cluster.
type watchdogFile struct {
	path string

	mu sync.Mutex
	// timeouts is replaced, never modified. It is empty unless the cluster fences by watchdog.
	timeouts fence.Watchdogs
	unsaved  bool
}

// loadWatchdogs reads the file. The result is usable even if the error is not nil.
func loadWatchdogs(root paths.Root) (*watchdogFile, error) {
	f := &watchdogFile{path: filepath.Join(root.StateDir(), "watchdogs.json")}
	data, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return f, err
	}
	return f, json.Unmarshal(data, &f.timeouts)
}

func (f *watchdogFile) get() fence.Watchdogs {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.timeouts
}

// update merges the watchdog timeouts that nodes have announced in doc, and reports whether anything changed.
func (f *watchdogFile) update(doc *cib.Document, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := fence.Watchdogs{}
	if fence.ByWatchdogs(doc, now.Unix()) {
		maps.Copy(next, f.timeouts)
		maps.Copy(next, fence.AnnouncedWatchdogs(doc))
	}
	if maps.Equal(next, f.timeouts) {
		return false
	}
	f.timeouts = next
	f.unsaved = true
	return true
}

// flush writes the file if it has changed. It does not hold the lock while it writes.
func (f *watchdogFile) flush() error {
	f.mu.Lock()
	timeouts, unsaved := f.timeouts, f.unsaved
	f.unsaved = false
	f.mu.Unlock()
	if !unsaved {
		return nil
	}
	data, err := json.Marshal(timeouts)
	if err == nil {
		err = atomicfile.Write(f.path, data, 0o640)
	}
	if err != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.unsaved = true
	}
	return err
}
