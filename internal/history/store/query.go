package store

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gpcs/internal/history"
)

// cachedBlocks is the number of uncompressed blocks that a Query keeps.
const cachedBlocks = 48

// Query searches the records of a time range. It reads only the blocks that each search needs, so its memory use does
// not grow with the history. A Query is not safe for concurrent use.
type Query struct {
	// Visible, if set, returns the form of a record that the caller may see, or false to hide the record.
	Visible func(history.Record) (history.Record, bool)

	archive  Archive
	from, to int64    // milliseconds
	files    []string // the record files of the days in the range
	first    string   // the oldest file of the whole history
	blocks   map[string][]block
	damaged  []string // files that could not be read completely
	undos    *Excerpt // see undoContext
	err      error    // once set, nothing more is read

	indexes  indexReader
	inflater gzip.Reader
	cache    []cachedBlock // the least recently used first
	// unindexed caches the text of the most recently read file that has no index.
	unindexed struct {
		name string
		text []byte
	}
}

type cachedBlock struct {
	block *block
	text  []byte
}

// Query starts a query. Check Err after using it.
func (s Archive) Query(from, to time.Time) *Query {
	q := &Query{archive: s, from: from.UnixMilli(), to: to.UnixMilli(), blocks: map[string][]block{}}
	if q.files, q.err = s.files(); len(q.files) > 0 {
		q.first = q.files[0]
	}
	firstDay, lastDay := dayOf(q.from), dayOf(q.to)
	q.files = slices.DeleteFunc(q.files, func(name string) bool {
		return name[:len(DayFormat)] < firstDay || name[:len(DayFormat)] > lastDay
	})
	return q
}

// Err returns the error that ended the query. Results are incomplete if it is not nil.
func (q *Query) Err() error {
	if q.err != nil {
		return fmt.Errorf("the history in %s cannot be read: %w", q.archive.dir, q.err)
	}
	return nil
}

// check handles an error from reading a file. A timeout ends the query, and other errors mark the file as damaged.
func (q *Query) check(name string, err error) {
	switch {
	case err == nil, errors.Is(err, fs.ErrNotExist): // a file may be dropped at any time
	case errors.Is(err, ErrDiskTimeout):
		q.err = err
	case !slices.Contains(q.damaged, name):
		q.damaged = append(q.damaged, name)
	}
}

// blocksOf returns the blocks of a file. It indexes the file in memory if necessary.
func (q *Query) blocksOf(name string) []block {
	blocks, loaded := q.blocks[name]
	if loaded || q.err != nil {
		return blocks
	}
	path := filepath.Join(q.archive.dir, name)
	blocks, err := withReadTimeout(func() ([]block, error) {
		if _, err := os.Stat(path); err == nil { // the uncompressed file takes precedence
			return nil, errNoIndex
		}
		return q.indexes.read(path + gzipSuffix)
	})
	if errors.Is(err, ErrDiskTimeout) {
		q.err = err
	} else if err != nil {
		blocks = splitBlocks(q.fileText(name))
	}
	for i := range blocks {
		blocks[i].file = name
	}
	q.blocks[name] = blocks
	return blocks
}

func (q *Query) fileText(name string) []byte {
	if q.unindexed.name != name {
		var err error
		q.unindexed.name, q.unindexed.text = name, nil
		q.unindexed.text, err = q.archive.read(name)
		q.check(name, err)
	}
	return q.unindexed.text
}

// text returns the lines of a block, or as many as can be read.
func (q *Query) text(b *block) []byte {
	if i := slices.IndexFunc(q.cache, func(c cachedBlock) bool { return c.block == b }); i >= 0 {
		entry := q.cache[i]
		q.cache = append(slices.Delete(q.cache, i, i+1), entry)
		return entry.text
	}
	var text []byte
	switch {
	case q.err != nil:
	case b.Stored > 0:
		text = q.inflate(b)
	default:
		if all := q.fileText(b.file); b.offset+int64(b.Text) <= int64(len(all)) {
			text = bytes.Clone(all[b.offset:][:b.Text])
		}
	}
	if q.cache = append(q.cache, cachedBlock{b, text}); len(q.cache) > cachedBlocks {
		q.cache = slices.Delete(q.cache, 0, 1)
	}
	return text
}

func (q *Query) inflate(b *block) []byte {
	text, err := withReadTimeout(func() ([]byte, error) {
		f, err := os.Open(filepath.Join(q.archive.dir, b.file+gzipSuffix))
		if err != nil {
			return nil, err
		}
		defer f.Close()
		stored := make([]byte, b.Stored)
		if _, err := f.ReadAt(stored, b.offset); err != nil {
			return nil, err
		}
		if err := q.inflater.Reset(bytes.NewReader(stored)); err != nil {
			return nil, err
		}
		text := make([]byte, b.Text)
		if _, err := io.ReadFull(&q.inflater, text); err != nil {
			return nil, err
		}
		if _, err := q.inflater.Read(make([]byte, 1)); err != io.EOF { // this verifies the checksum
			return nil, gzip.ErrChecksum
		}
		return text, nil
	})
	q.check(b.file, err)
	return text
}

type direction bool

const (
	oldestFirst direction = false
	newestFirst direction = true
)

func inDirection[T any](list []T, d direction) iter.Seq2[int, T] {
	if d == newestFirst {
		return slices.Backward(list)
	}
	return slices.All(list)
}

// eachBlock iterates over the blocks that may hold records in the query's time range. d selects the order: oldest or
// newest block first.
func (q *Query) eachBlock(d direction) iter.Seq[*block] {
	return func(yield func(*block) bool) {
		for _, name := range inDirection(q.files, d) {
			blocks := q.blocksOf(name)
			for i := range inDirection(blocks, d) {
				if b := &blocks[i]; b.Last >= q.from && b.First <= q.to && !yield(b) {
					return
				}
			}
		}
	}
}

// lines iterates over the records of a block that are in the query's time range, and yields each one's time and line.
func (q *Query) lines(b *block, d direction) iter.Seq2[int64, []byte] {
	return func(yield func(int64, []byte) bool) {
		for _, line := range inDirection(slices.Collect(bytes.Lines(q.text(b))), d) {
			if at := timeOf(line); at > 0 && at >= q.from && at <= q.to && !yield(at, line) {
				return
			}
		}
	}
}

// decode returns the record in a line, or false if the line is damaged or the caller may not see the record.
func (q *Query) decode(line []byte) (r history.Record, ok bool) {
	if r.UnmarshalJSON(line) != nil || r.ID == "" {
		return r, false
	}
	if q.Visible != nil {
		return q.Visible(r)
	}
	return r, true
}

// search returns a superset of the records that match all key sets. The caller must check each record.
func (q *Query) search(d direction, sets ...keySet) iter.Seq[history.Record] {
	return func(yield func(history.Record) bool) {
		for b := range q.eachBlock(d) {
			if slices.ContainsFunc(sets, func(s keySet) bool { return !s.intersects(b.words) }) {
				continue
			}
			for _, line := range q.lines(b, d) {
				if slices.ContainsFunc(sets, func(s keySet) bool { return !s.matchesLine(line) }) {
					continue
				}
				if r, ok := q.decode(line); ok && !yield(r) {
					return
				}
			}
		}
	}
}

// Newest iterates over the records of the range in the reverse order of their writing. It may yield several copies of a record.
func (q *Query) Newest() iter.Seq[history.Record] { return q.search(newestFirst) }

// Records returns all records of the range, or those of the given kinds. Its memory use grows with their number.
func (q *Query) Records(kinds ...history.Kind) []history.Record {
	var list []history.Record
	for r := range q.search(oldestFirst, kindKeys(kinds...)) {
		if len(kinds) == 0 || slices.Contains(kinds, r.Kind) {
			list = append(list, r)
		}
	}
	return history.Merge(list)
}

func kindKeys(kinds ...history.Kind) keySet {
	var names []string
	for _, kind := range kinds {
		names = append(names, string(kind))
	}
	return keysOf(names...)
}

// Gaps returns the periods of the range whose records were lost, or could not be read by this query.
func (q *Query) Gaps() []history.Gap {
	var gaps []history.Gap
	for _, name := range q.files {
		blocks := q.blocksOf(name)
		for i := range blocks {
			if blocks[i].HasGap {
				_, found := parse(q.text(&blocks[i]))
				gaps = append(gaps, found...)
			}
		}
		if slices.Contains(q.damaged, name) {
			gaps = append(gaps, history.Gap{From: q.from, To: q.to, Why: name + " cannot be read"})
		}
	}
	return slices.DeleteFunc(gaps, func(g history.Gap) bool { return g.To < q.from || g.From > q.to })
}

// Oldest returns the time in milliseconds at which the history begins, or 0 if it is empty. The result is the start of
// a day if that day is outside the range.
func (q *Query) Oldest() int64 {
	oldest := int64(0)
	if slices.Contains(q.files, q.first) {
		for _, b := range q.blocksOf(q.first) {
			if b.Last > 0 && (oldest == 0 || b.First < oldest) {
				oldest = b.First
			}
		}
	}
	if oldest == 0 {
		return q.FirstDay()
	}
	return oldest
}

// FirstDay returns the start of the first day of the history in milliseconds, or 0 if the history is empty.
func (q *Query) FirstDay() int64 {
	day, err := time.Parse(DayFormat, q.first[:min(len(q.first), len(DayFormat))])
	if err != nil {
		return 0
	}
	return day.UnixMilli()
}
