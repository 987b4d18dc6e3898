package server

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/base/atomicfile"
)

// This file has what a primary needs to start again without a recovery, which would empty its unlogged tables.

// HasUnloggedData reports whether a recovery would change an unlogged table or sequence of the stopped server. A recovery
// replaces each of them with its initialization fork.
func (s *Server) HasUnloggedData() bool {
	isChanged := func(fork string) bool {
		fork, main := s.inData(fork), s.inData(strings.TrimSuffix(fork, "_init"))
		if fileSize(main) != fileSize(fork) {
			return true
		}
		initial, _ := os.ReadFile(fork) // it has a few pages; an unreadable file counts as empty
		current, _ := os.ReadFile(main)
		return !bytes.Equal(initial, current)
	}
	return slices.ContainsFunc([]string{"base/*/*_init", "pg_tblspc/*/*/*/*_init"}, func(pattern string) bool {
		forks, _ := fs.Glob(os.DirFS(s.DataDir), pattern) // the patterns are valid
		return slices.ContainsFunc(forks, isChanged)
	})
}

// MarkPrimary makes the stopped server start without a recovery.
func (s *Server) MarkPrimary() error {
	if err := removeIfExists(s.inData("standby.signal")); err != nil {
		return err
	}
	return atomicfile.SyncDir(s.DataDir)
}

// IsContinuedInArchive reports whether the archive has the WAL file of the last checkpoint. A server that has shut down has not
// completed that file, so the data has been restored to an earlier state. An archive that cannot be read counts as having nothing.
func (s *Server) IsContinuedInArchive(ctx context.Context, c Control) bool {
	if !s.MayReadArchive(ctx) {
		return false
	}
	log := s.Log(c)
	name := log.SegmentSize.File(log.CheckpointTimeline, log.Checkpoint)
	defer os.Remove(filepath.Join(s.fetchDir(), name))
	command, _ := s.restoreCommand(ctx) // MayReadArchive has read it
	status, err := s.fetchArchived(ctx, command, name)
	return err == nil && status == 0
}
