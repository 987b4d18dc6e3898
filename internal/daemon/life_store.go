package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/daemon/lifecycle"
)

// lifeStore holds the lifecycle.State of cluster services, and keeps it in /run. State.Supervises is stored as the run
// marker, which clients read too. It is safe for concurrent use.
type lifeStore struct {
	root paths.Root
	log  *slog.Logger

	mu    sync.Mutex
	state lifecycle.State
}

func (s *lifeStore) file() string { return filepath.Join(s.root.RunDir(), "services.json") }

// load reads the state that the previous daemon left.
func (s *lifeStore) load() {
	var saved lifecycle.State
	data, err := os.ReadFile(s.file())
	if err == nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("failed to read the state of cluster services", "file", s.file(), "err", err)
	}
	_, err = os.Stat(systemd.RunningMarker(s.root))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = lifecycle.Resume(saved, err == nil)
}

func (s *lifeStore) get() lifecycle.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// apply changes the state and stores it. It returns an error only if the run marker cannot be changed, because a daemon
// can do without the rest.
func (s *lifeStore) apply(e lifecycle.Event) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = s.state.After(e)
	markerErr := s.saveMarker()
	data, _ := json.Marshal(s.state) // cannot fail for strings and flags
	if err := atomicfile.Write(s.file(), data, 0o600); err != nil {
		s.log.Warn("failed to save the state of cluster services; a restart of gpcsd may cancel a stop", "err", err)
		_ = os.Remove(s.file()) // it is outdated
	}
	if markerErr != nil {
		return fmt.Errorf("update run marker: %w", markerErr)
	}
	return nil
}

// saveMarker stores State.Supervises. The marker must not be empty, because release 0.5.0 would then discard the
// rest of the state after a downgrade.
func (s *lifeStore) saveMarker() error {
	marker := systemd.RunningMarker(s.root)
	if info, err := os.Stat(marker); s.state.Supervises && err == nil && info.Size() > 0 {
		return nil
	}
	if err := setMarker(marker, s.state.Supervises); err != nil || !s.state.Supervises {
		return err
	}
	return os.Truncate(marker, 1) // unlike a write, this works if /run is full
}

// applyOrLog is like apply, but logs the error.
func (s *lifeStore) applyOrLog(e lifecycle.Event) {
	if err := s.apply(e); err != nil {
		s.log.Warn("failed to save the state of cluster services", "err", err)
	}
}
