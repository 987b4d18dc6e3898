// Package wal reads PostgreSQL's write-ahead log (WAL), to find out how much data a server has. That works whether or
// not the server is running, and includes the records that it has received but not yet replayed.
package wal

import (
	"fmt"
	"strconv"
	"strings"
)

// LSN is a byte position in the WAL.
type LSN uint64

// ParseLSN parses PostgreSQL's notation, such as 16/B374D848.
func ParseLSN(text string) (LSN, error) {
	first, second, _ := strings.Cut(text, "/")
	high, highErr := strconv.ParseUint(first, 16, 32)
	low, lowErr := strconv.ParseUint(second, 16, 32)
	if highErr != nil || lowErr != nil {
		return 0, fmt.Errorf("%q is not a WAL position", text)
	}
	return LSN(high<<32 | low), nil
}

func (l LSN) String() string { return fmt.Sprintf("%X/%X", uint64(l)>>32, uint32(l)) }

// Timeline identifies a branch of the WAL. Each promotion begins a new one. Two servers that are promoted without knowing
// of each other choose the same ID, so the ID alone is not enough.
type Timeline struct {
	ID    uint32
	Begin LSN // where it branches off its parent; 0 for the first timeline
}

// History lists a timeline after its ancestors, oldest first.
type History []Timeline

// HistoryFile returns the name of the file in which PostgreSQL stores the history of a timeline.
func HistoryFile(id uint32) string { return fmt.Sprintf("%08X.history", id) }

// ParseHistory parses the history file of a timeline. The first timeline has an empty history file.
func ParseHistory(id uint32, text string) (History, error) {
	var history History
	var begin LSN
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		ancestor, err := strconv.ParseUint(fields[0], 10, 32)
		if err != nil || len(fields) < 2 {
			return nil, fmt.Errorf("the history of timeline %d has the invalid line %q", id, line)
		}
		history = append(history, Timeline{uint32(ancestor), begin})
		if begin, err = ParseLSN(fields[1]); err != nil {
			return nil, fmt.Errorf("the history of timeline %d: %w", id, err)
		}
	}
	return append(history, Timeline{id, begin}), nil
}

// AncestorHistories returns the history files of a timeline's ancestors, by their IDs. text is the timeline's own file, which
// begins with its parent's.
func AncestorHistories(text string) map[uint32]string {
	files := map[uint32]string{}
	var before string
	for line := range strings.Lines(text) {
		if ancestors, err := ParseHistory(0, line); err == nil && len(ancestors) == 2 && ancestors[0].ID > 1 {
			files[ancestors[0].ID] = strings.TrimRight(before, "\n") + "\n"
		}
		before += line
	}
	return files
}

// Last returns the timeline to which the history belongs.
func (h History) Last() Timeline { return h[len(h)-1] }

// Contains reports whether the history does not leave the timeline with the given ID before a position.
func (h History) Contains(id uint32, at LSN) bool {
	for i, timeline := range h[:len(h)-1] {
		if timeline.ID == id && at > h[i+1].Begin {
			return false
		}
	}
	return true
}

// indexAt returns the index of the timeline that contains a position.
func (h History) indexAt(at LSN) int {
	i := len(h) - 1
	for i > 0 && h[i].Begin > at {
		i--
	}
	return i
}

// SegmentSize is the size of the WAL files of a database.
type SegmentSize uint64

// File returns the name of the WAL file that contains a position.
func (s SegmentSize) File(timeline uint32, at LSN) string {
	return fmt.Sprintf("%08X%08X%08X", timeline, uint64(at)>>32, uint64(uint32(at))/uint64(s))
}

// Start returns the first position of the WAL file with the given name. ok is false for any other file.
func (s SegmentSize) Start(name string) (at LSN, ok bool) {
	name = strings.TrimSuffix(name, ".partial")
	if len(name) != 24 {
		return 0, false
	}
	number, err := strconv.ParseUint(name[8:], 16, 64)
	return LSN(number&^0xFFFFFFFF + uint64(uint32(number))*uint64(s)), err == nil
}

// Floor returns the first position of the WAL file that contains a position.
func (s SegmentSize) Floor(at LSN) LSN { return at - at%LSN(s) }
