package wal

import (
	"slices"
	"strconv"
	"strings"
)

// This file says which files a restore reads. Their names sort in the order of the history, with each history file
// before the segments of its timeline.

// FileTimeline returns the ID of the timeline to which a file in pg_wal belongs, or 0 if it belongs to none.
func FileTimeline(name string) uint32 {
	const digits = 8
	if len(name) <= digits {
		return 0
	}
	id, _ := strconv.ParseUint(name[:digits], 16, 32)
	return uint32(id)
}

// Oldest returns the position from which the named files have all WAL up to end.
func (s SegmentSize) Oldest(names []string, end LSN) LSN {
	isPresent := map[LSN]bool{}
	for _, name := range names {
		if start, ok := s.Start(name); ok && !strings.HasSuffix(name, ".partial") {
			isPresent[start] = true
		}
	}
	for end > 0 && isPresent[s.Floor(end-1)] {
		end = s.Floor(end - 1)
	}
	return end
}

// Has reports whether the history includes the timeline with the given ID.
func (h History) Has(id uint32) bool {
	return slices.ContainsFunc(h, func(t Timeline) bool { return t.ID == id })
}

// Needs reports whether a restore along the history reads a file, and whether that file is complete at the position end.
// A segment that contains a fork is read from the later timeline.
func (h History) Needs(size SegmentSize, name string, end LSN) bool {
	start, isSegment := size.Start(name)
	if !isSegment {
		id := FileTimeline(name)
		return name == HistoryFile(id) && h[1:].Has(id)
	}
	last := start + LSN(size) - 1
	return last < end && name == size.File(h[h.indexAt(last)].ID, start)
}

// AncestorFiles returns the files that a restore reads before the last timeline, and that sort after the given name.
func (h History) AncestorFiles(size SegmentSize, after string) (names []string) {
	for i, timeline := range h[:len(h)-1] {
		if timeline.ID < FileTimeline(after) {
			continue
		}
		if name := HistoryFile(timeline.ID); i > 0 && name > after {
			names = append(names, name)
		}
		at := size.Floor(timeline.Begin)
		if start, ok := size.Start(after); ok && timeline.ID == FileTimeline(after) {
			at = max(at, start+LSN(size))
		}
		for ; at < size.Floor(h[i+1].Begin); at += LSN(size) {
			names = append(names, size.File(timeline.ID, at))
		}
	}
	return names
}
