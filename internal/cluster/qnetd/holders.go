package qnetd

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"gpcs/internal/base/atomicfile"
)

// This file saves the vote holders. A restarted server grants the vote at once to a partition that has all saved
// holders, so the file must never omit a node that may have the vote. It may list too many nodes, or lack the cluster:
// the restarted server then waits. Only a grant to an unlisted node therefore waits for the disk. The survivor of a
// failure is listed, and gets the vote even if the disk hangs.

// holders lists, by cluster name, the nodes that hold the vote.
type holders map[string][]uint32

// omits reports whether a restarted server would overlook that one of the nodes may have the cluster's vote.
func (h holders) omits(cluster string, nodes []uint32) bool {
	listed := h[cluster]
	return listed != nil && slices.ContainsFunc(nodes, func(id uint32) bool { return !slices.Contains(listed, id) })
}

// holdersState tracks the file of the vote holders. Server.mu guards it.
type holdersState struct {
	current holders // as of the last grant
	saved   holders // the content of the file
	// saving is the content that is being written. It is nil while no goroutine runs saveHolders.
	saving holders
	// isDirty is true if current has changed since the last write began.
	isDirty bool
	// unsaved holds the clusters with a grant that the file may omit. Their clients get no message until it is saved.
	unsaved map[string]bool
}

// loadHolders reads the file of the vote holders. It fails if the file is read-only: the previous run may then have
// been unable to update or remove it.
func loadHolders(name string) (saved holders, err error) {
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(file)
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err != nil {
		return nil, err
	}
	return saved, nil
}

// recordHoldersLocked logs the clusters whose vote has moved, and starts to save the holders.
func (s *Server) recordHoldersLocked(current holders) {
	h := &s.holders
	if maps.EqualFunc(current, h.current, slices.Equal) {
		return
	}
	for cluster, nodes := range current {
		if slices.Equal(nodes, h.current[cluster]) {
			continue
		}
		s.Log.Info("vote granted", "cluster", cluster, "nodes", nodes)
		if h.saved.omits(cluster, nodes) || h.saving.omits(cluster, nodes) {
			h.unsaved[cluster] = true
		}
	}
	h.current = current
	h.isDirty = true
	if h.saving == nil {
		h.saving = current
		s.saves.Go(s.saveHolders)
	}
}

// saveHolders writes the file until it has the current holders. It does not hold s.mu while it waits for the disk.
func (s *Server) saveHolders() {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := &s.holders
	for h.isDirty {
		next := h.current
		h.saving = next
		h.isDirty = false
		s.mu.Unlock()
		err := s.writeHolders(s.Holders, next)
		if err != nil { // retried at the next change; without the file, a restarted server delays its vote
			s.Log.Error("failed to save vote state", "err", err)
			// A missing file is safer than a stale one. If it cannot be removed either, loadHolders rejects it.
			_ = os.Remove(s.Holders)
			_ = atomicfile.SyncDir(filepath.Dir(s.Holders))
			next = nil
		}
		s.mu.Lock()
		h.saved = next
		maps.DeleteFunc(h.unsaved, func(cluster string, _ bool) bool { return !next.omits(cluster, h.current[cluster]) })
		s.sendWithheldLocked()
	}
	h.saving = nil
}

func writeHolders(name string, h holders) error {
	text, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return atomicfile.Write(name, append(text, '\n'), 0o600)
}

// sendWithheldLocked sends the messages that have waited for the file, unless their cluster still has to wait.
func (s *Server) sendWithheldLocked() {
	for _, c := range s.conns {
		if cluster, _ := s.core.Identify(c.number); s.holders.unsaved[cluster] {
			continue
		}
		for _, m := range c.withheld {
			c.send(m)
		}
		c.withheld = nil
	}
}
