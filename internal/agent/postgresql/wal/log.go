package wal

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// Log is the WAL of one data directory. All fields but Dir come from its control file.
type Log struct {
	Dir         fs.FS // pg_wal
	SegmentSize SegmentSize
	PageSize    int
	// Checkpoint is the position of the latest checkpoint record, and CheckpointTimeline is its timeline.
	Checkpoint         LSN
	CheckpointTimeline uint32
}

// End returns the position after the last record that a recovery would replay, and the history of that record's timeline.
// replayed is the end of a record that the server is known to have replayed, or 0. It only shortens the search.
func (l Log) End(replayed LSN) (History, LSN, error) {
	history, err := l.newestHistory()
	if err != nil {
		return nil, 0, err
	}
	r := &reader{Log: l, history: history}
	defer r.close()
	// An unknown format or a missing file must not look like the end of the log.
	last, err := r.read(l.Checkpoint)
	if err != nil {
		return nil, 0, fmt.Errorf("read the checkpoint at %s: %w", l.Checkpoint, err)
	}
	endingAt := func(end LSN) (History, LSN, error) { return history[:history.indexAt(end-1)+1], end, nil }
	if replayed > last.end {
		next, err := r.read(replayed)
		if errors.Is(err, errEnd) {
			return endingAt(replayed)
		}
		// The rest of a page can hold a leftover record with a valid checksum, which only its link to the predecessor
		// gives away. Unless that link is right, the search begins at the checkpoint.
		if err == nil {
			if previous, err := r.read(next.previous); err == nil && previous.end == replayed {
				last = previous
			}
		}
	}
	for {
		next, err := r.read(last.end)
		if errors.Is(err, errEnd) || err == nil && next.previous != last.start {
			return endingAt(max(last.end, replayed))
		}
		if err != nil {
			return nil, 0, fmt.Errorf("read the WAL at %s: %w", last.end, err)
		}
		last = next
	}
}

// Timelines returns the IDs of the timelines that have a history file, in ascending order.
func (l Log) Timelines() (ids []uint32, err error) {
	entries, err := fs.ReadDir(l.Dir, ".")
	for _, entry := range entries {
		if hex, ok := strings.CutSuffix(entry.Name(), ".history"); ok {
			if id, err := strconv.ParseUint(hex, 16, 32); err == nil {
				ids = append(ids, uint32(id))
			}
		}
	}
	return ids, err
}

// History reads the history of a timeline. As in PostgreSQL, a timeline without a history file has no ancestors.
func (l Log) History(id uint32) (History, error) {
	text, err := fs.ReadFile(l.Dir, HistoryFile(id))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return ParseHistory(id, string(text))
}

// newestHistory returns the newest history that contains the checkpoint, and whose last timeline has a record. A standby
// also stores the history files of timelines that it cannot follow.
func (l Log) newestHistory() (History, error) {
	ids, err := l.Timelines()
	if err != nil {
		return nil, err
	}
	for _, id := range slices.Backward(ids) {
		if id <= l.CheckpointTimeline {
			break
		}
		history, err := l.History(id)
		if err != nil {
			return nil, err
		}
		if history[history.indexAt(l.Checkpoint)].ID != l.CheckpointTimeline {
			continue
		}
		r := &reader{Log: l, history: history}
		_, err = r.read(history.Last().Begin)
		if r.close(); !errors.Is(err, errEnd) {
			return history, err
		}
	}
	return l.History(l.CheckpointTimeline)
}

// Sample is a part of a WAL file.
type Sample struct {
	File   string
	Offset int64
	Bytes  []byte
}

// SampleBefore returns the last bytes that a timeline has before a position, as far as they are in one file. Records
// have times, checksums and links to their predecessors, so two servers that have written on their own differ there.
// The sample is empty if the position begins a file, or if the log no longer has that file.
func (l Log) SampleBefore(timeline uint32, end LSN) (Sample, error) {
	const maxSize = 64 << 10
	size := min(end-l.SegmentSize.Floor(end), maxSize)
	s := Sample{File: l.SegmentSize.File(timeline, end), Offset: int64(end - size - l.SegmentSize.Floor(end))}
	file, err := l.Dir.Open(s.File)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	} else if err != nil {
		return s, err
	}
	defer file.Close()
	content, ok := file.(io.ReaderAt)
	if !ok {
		return s, errors.ErrUnsupported
	}
	s.Bytes, err = io.ReadAll(io.NewSectionReader(content, s.Offset, int64(size)))
	return s, err
}
