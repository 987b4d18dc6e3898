package store

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/history"
)

// Snapshot describes a stored CIB.
type Snapshot struct {
	At      time.Time // when the CIB was created, with millisecond precision
	Version string
	Digest  string // the digest of its configuration, as in cib.Base
	file    string
	// from and size locate the CIB in the uncompressed content of a bundle. size is 0 if the CIB has its own file.
	from, size int
}

const cibDir = "docs"

// fileName returns the name of the snapshot's file if it is not in a bundle. The names sort by time.
func (m Snapshot) fileName() string {
	return fmt.Sprintf("%013d_%s.xml%s", m.At.UnixMilli(), m.key(), gzipSuffix)
}

// key returns a string that identifies the CIB, regardless of when it was saved.
func (m Snapshot) key() string { return m.Version + "_" + m.Digest }

// Snapshots returns the stored snapshots, oldest first.
func (s Archive) Snapshots() ([]Snapshot, error) {
	entries, err := readDir(filepath.Join(s.dir, cibDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var list []Snapshot
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), bundleSuffix) {
			list = append(list, s.readBundle(e.Name())...)
			continue
		}
		parts := strings.Split(strings.TrimSuffix(e.Name(), ".xml"+gzipSuffix), "_")
		if len(parts) != 3 || !strings.HasSuffix(e.Name(), gzipSuffix) {
			continue
		}
		if ms, err := strconv.ParseInt(parts[0], 10, 64); err == nil {
			list = append(list, Snapshot{At: time.UnixMilli(ms), Version: parts[1], Digest: parts[2], file: e.Name()})
		}
	}
	// A bundle may hold CIBs that are newer than the next file.
	slices.SortStableFunc(list, func(a, b Snapshot) int { return a.At.Compare(b.At) })
	return list, nil
}

// Document reads the CIB of a snapshot.
func (s Archive) Document(m Snapshot) (*cib.Document, error) {
	data, err := s.text(m)
	if err != nil {
		return nil, fmt.Errorf("the configuration from %s cannot be read: %w", m.At.Format(time.DateTime), err)
	}
	return cib.Parse(data)
}

// At returns the last intact snapshot that is not newer than the given time.
func (s Archive) At(at time.Time) (Snapshot, error) {
	list, err := s.Snapshots()
	if err != nil {
		return Snapshot{}, err
	}
	for _, m := range slices.Backward(list) {
		if m.At.After(at) {
			continue
		}
		if _, err := s.text(m); !isDamaged(err) {
			return m, nil
		}
	}
	if len(list) == 0 || !list[0].At.After(at) {
		return Snapshot{}, errors.New("no earlier configuration is stored on this node")
	}
	return Snapshot{}, fmt.Errorf("the oldest configuration stored on this node is from %s", list[0].At.In(at.Location()).Format(time.DateTime))
}

// CIBsAround returns the CIBs before and after a change. A result is nil if that CIB is not stored, or is damaged.
func (s Archive) CIBsAround(change *history.Record) (before, after *cib.Document, err error) {
	list, err := s.Snapshots()
	if err != nil || change.Edit == nil {
		return nil, nil, err
	}
	// The old configuration may have been saved several times. Use the last snapshot before the change.
	for _, m := range slices.Backward(list) {
		var doc **cib.Document
		switch {
		case m.Digest == change.After && m.Version == change.Version:
			doc = &after
		case m.Digest == change.Before && m.At.UnixMilli() <= change.At:
			doc = &before
		default:
			continue
		}
		if *doc != nil {
			continue
		}
		if *doc, err = s.Document(m); err != nil && !isDamaged(err) {
			return nil, nil, err
		}
	}
	return before, after, nil
}
