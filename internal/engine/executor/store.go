package executor

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/smallfile"
	"gpcs/internal/engine/lrm"
)

// Store keeps a node's operation record in /run, with one file per resource. The files contain resource parameters
// and are readable only by their owner.
type Store struct{ dir string }

// The suffixes of the files for resources and for fence devices. The previous release's daemon may have written them.
const resourceSuffix, deviceSuffix = ".json", ".device"

// NewStore returns the store of the node at root.
func NewStore(root paths.Root) *Store { return &Store{filepath.Join(root.RunDir(), "operations")} }

// Load returns the entries that can be read, and an error that names the unreadable files.
func (s *Store) Load() (entries []lrm.Entry, err error) {
	files, err := os.ReadDir(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	hasFailedWrite := map[string]bool{}
	for _, file := range files {
		if name, isUnfinished := strings.CutSuffix(file.Name(), ".new"); isUnfinished {
			hasFailedWrite[name] = true
		}
	}
	for _, file := range files {
		suffix := filepath.Ext(file.Name())
		if suffix != resourceSuffix && suffix != deviceSuffix {
			continue
		}
		var e lrm.Entry
		data, readErr := os.ReadFile(filepath.Join(s.dir, file.Name()))
		if readErr == nil {
			readErr = json.Unmarshal(data, &e)
		}
		if readErr != nil {
			err = errors.Join(err, fmt.Errorf("read operation record %s: %w", file.Name(), readErr))
			continue
		}
		if hasFailedWrite[strings.TrimSuffix(file.Name(), suffix)] {
			e.Run = "" // the entry is outdated, so the resource must be probed
		}
		entries = append(entries, e)
	}
	return entries, err
}

// Active returns the IDs of the resources that may be active according to the stored record.
func (s *Store) Active() (ids []string, err error) {
	entries, err := s.Load()
	for _, e := range entries {
		if e.MayBeActive() {
			ids = append(ids, e.Rsc.ID)
		}
	}
	return ids, err
}

// Connected returns the remote nodes whose connection is open according to the stored record. It skips unreadable entries.
func (s *Store) Connected() (nodes []string) {
	entries, _ := s.Load()
	for _, e := range entries {
		if e.Connected {
			nodes = append(nodes, e.Rsc.ID)
		}
	}
	return nodes
}

// Save replaces the entry of a resource atomically. It does not sync, because the files are in /run and do not survive
// a reboot. If /run is full, the empty temporary file that remains tells Load that the entry is outdated.
func (s *Store) Save(e lrm.Entry) error {
	name := filepath.Join(s.dir, url.PathEscape(e.Rsc.ID))
	suffix := resourceSuffix
	if e.Rsc.Class == "stonith" {
		suffix = deviceSuffix
	}
	if e.Empty() {
		if err := os.Remove(name + suffix); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	data, err := json.Marshal(e)
	if err != nil {
		return err
	}
	if err = smallfile.Write(name+".new", data, 0o600); errors.Is(err, fs.ErrNotExist) {
		if err = os.MkdirAll(s.dir, 0o700); err == nil {
			err = smallfile.Write(name+".new", data, 0o600)
		}
	}
	if err != nil {
		return err
	}
	return os.Rename(name+".new", name+suffix)
}

// Remove deletes the whole record.
func (s *Store) Remove() error { return os.RemoveAll(s.dir) }
