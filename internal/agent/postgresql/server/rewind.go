package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

// Rewinder saves the WAL that only this node has, and undoes its changes with pg_rewind.
type Rewinder struct {
	*installation
	data        *Data
	volumes     *Volumes
	credentials *Credentials
	stash       *Stash
}

// SaveWAL copies the WAL of the stopped server from fork to end into a new directory, which it returns.
func (r *Rewinder) SaveWAL(control Control, fork, end wal.LSN) (dir string, err error) {
	size := r.data.WAL(control).SegmentSize
	entries, err := os.ReadDir(r.inData("pg_wal"))
	if err != nil {
		return "", err
	}
	dir = sibling(filepath.Join(r.Dir, "wal"), "diverged")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	hasFork := false
	for _, entry := range entries {
		start, isSegment := size.Start(entry.Name())
		hasDiverged := isSegment && start >= size.Floor(fork) && start <= end
		if hasDiverged || strings.HasSuffix(entry.Name(), ".history") {
			hasFork = hasFork || (isSegment && start == size.Floor(fork))
			if err := copyFile(r.inData("pg_wal", entry.Name()), filepath.Join(dir, entry.Name())); err != nil {
				return "", errors.Join(fmt.Errorf("save the diverged WAL: %w", err), os.RemoveAll(dir))
			}
		}
	}
	if !hasFork {
		return "", errors.Join(ErrWALMissing, os.RemoveAll(dir))
	}
	return dir, errors.Join(atomicfile.SyncDir(dir), atomicfile.SyncDir(r.Dir))
}

// ErrWALMissing means that some changes since the fork are only in the data files.
var ErrWALMissing = errors.New("the WAL at the fork has been removed")

// Rewind runs pg_rewind on the stopped server. After any error but ErrNoSession, the data directory may be unusable.
func (r *Rewinder) Rewind(ctx context.Context, primary Peer, progress func(percent int64)) error {
	if err := r.stash.removeStashed(); err != nil {
		return err
	}
	before := tablespacesIn(r.DataDir)
	dataDir, err := r.beginRewind()
	if err != nil {
		return fmt.Errorf("prepare the rewind: %w", err)
	}
	err = retrySession(ctx, func() error {
		err := r.transfer(r.command(ctx, "pg_rewind", "--progress", "--no-ensure-shutdown", "--target-pgdata="+dataDir,
			"--source-server="+r.credentials.conninfo(primary)), func(percent, _ int64) error {
			progress(percent)
			return nil
		})
		if err != nil && strings.HasPrefix(err.Error(), "pg_rewind: error: connection to server ") {
			return fmt.Errorf("%w: %w", ErrNoSession, err)
		}
		return err
	})
	if err != nil && !errors.Is(err, ErrNoSession) {
		return err
	}
	if err := r.endRewind(before); err != nil {
		return fmt.Errorf("complete the rewind: %w", err)
	}
	return errors.Join(err, r.stash.unstash(true))
}
