package store

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/history"
)

// Archive reads a node's stored history. It also works while cluster services are stopped.
type Archive struct{ dir string }

// OpenArchive returns the Archive of a node. It does not access the disk.
func OpenArchive(root paths.Root) Archive { return Archive{Dir(root)} }

// Dir returns the directory that holds the history files.
func Dir(root paths.Root) string { return filepath.Join(root.StateDir(), "history") }

const (
	recordSuffix = ".jsonl"
	gzipSuffix   = ".gz"
	DayFormat    = "20060102" // time layout of day names, which are in UTC
)

func dayOf(ms int64) string { return time.UnixMilli(ms).UTC().Format(DayFormat) }

// gapLine is the JSON form of a line that records a gap. All other lines of a file are records.
type gapLine struct {
	Gap *history.Gap `json:"gap"`
}

// files returns the names of the record files, without the compression suffix. They are sorted by day, and within a day
// in the order of their creation.
func (s Archive) files() ([]string, error) {
	entries, err := readDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var list []string
	for _, e := range entries {
		if name := strings.TrimSuffix(e.Name(), gzipSuffix); strings.HasSuffix(name, recordSuffix) && len(name) > len(DayFormat) && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	slices.SortFunc(list, func(a, b string) int {
		if a[:len(DayFormat)] == b[:len(DayFormat)] && len(a) != len(b) {
			return len(a) - len(b) // the suffix -10 sorts after -9
		}
		return strings.Compare(a, b)
	})
	return list, nil
}

// Days returns the days that have records, oldest first, in DayFormat.
func (s Archive) Days() ([]string, error) {
	files, err := s.files()
	for i := range files {
		files[i] = files[i][:len(DayFormat)]
	}
	return slices.Compact(files), err
}

// read returns the text of a record file, decompressing it if necessary.
func (s Archive) read(name string) ([]byte, error) {
	name = filepath.Join(s.dir, name)
	data, err := readFile(name)
	if !errors.Is(err, fs.ErrNotExist) {
		return data, err
	}
	return readCompressed(name + gzipSuffix)
}

func decompress(from io.Reader) ([]byte, error) {
	z, err := gzip.NewReader(from)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(z, maxTextBytes))
}

// maxTextBytes is the maximum uncompressed size that is read from one file.
const maxTextBytes = 256 << 20

// History returns all records in a time range, or those of the given kinds. It skips damaged lines. Its memory use
// grows with the result, so use a Query for anything but a short range or a rare kind.
//
// The cause of a record may be earlier than from. To get complete event groups, subtract CauseLookback from the start.
func (s Archive) History(from, to time.Time, kinds ...history.Kind) (history.History, error) {
	q := s.Query(from, to)
	h := history.History{Records: q.Records(kinds...), Gaps: q.Gaps(), Oldest: q.FirstDay()}
	if len(kinds) == 0 {
		h.Oldest = q.Oldest()
	}
	return h, q.Err()
}

// CauseLookback is the time within which nearly all events follow their root cause.
const CauseLookback = 10 * time.Minute

// parse decodes the lines of a record file into records and gaps.
func parse(data []byte) (list []history.Record, gaps []history.Gap) {
	for text := range bytes.Lines(data) {
		if isGap(text) {
			var l gapLine
			if json.Unmarshal(text, &l) == nil && l.Gap != nil {
				gaps = append(gaps, *l.Gap)
			}
			continue
		}
		var r history.Record
		if json.Unmarshal(text, &r) == nil && r.ID != "" && r.At > 0 {
			list = append(list, r)
		}
	}
	return list, gaps
}
