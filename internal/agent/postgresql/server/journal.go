package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gpcs/internal/base/atomicfile"
)

// journal stores the replacement that is in progress, so that it can be completed after a crash.
type journal struct {
	*installation
}

// replacement is the journal of an unfinished move or copy. Without it, the tablespaces could not be found after a
// crash.
type replacement struct {
	// Stamp is the time in the names of the moved directories. It is "" unless a move is in progress.
	Stamp string `json:"stamp,omitempty"`
	// Links has the tablespaces of the data that is being moved.
	Links tablespaces `json:"links,omitempty"`
	// Owned maps the locations of tablespaces to the major version whose files there belong to this node.
	Owned map[string]string `json:"owned,omitempty"`
}

func (j *journal) file() string { return filepath.Join(j.Dir, "replacement.json") }

func (j *journal) load() (r replacement, err error) {
	r = replacement{Links: tablespaces{}, Owned: map[string]string{}}
	text, err := os.ReadFile(j.file())
	if errors.Is(err, os.ErrNotExist) {
		return r, nil
	}
	if err := errors.Join(err, json.Unmarshal(text, &r)); err != nil {
		return r, fmt.Errorf("read %s: %w", j.file(), err)
	}
	return r, nil
}

func (j *journal) store(r replacement) error {
	text, err := json.Marshal(r)
	err = errors.Join(err, os.MkdirAll(j.Dir, 0o700))
	if err != nil {
		return err
	}
	return atomicfile.Write(j.file(), text, 0o600)
}

// end must be called only if the data directory is complete, or has been moved with its tablespaces.
func (j *journal) end() error {
	if !exists(j.file()) {
		return nil
	}
	return errors.Join(os.Remove(j.file()), atomicfile.SyncDir(j.Dir))
}
