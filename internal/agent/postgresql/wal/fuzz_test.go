package wal

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/fstest"

	"gpcs/test/testutil/fuzztest"
)

// addScripts calls add with scripts for generate.
func addScripts(add func(script []byte, random *rand.Rand)) {
	random := rand.New(rand.NewPCG(1, 0))
	for length := range 24 {
		script := make([]byte, length)
		for i := range script {
			if script[i] = byte(random.Uint32()); random.IntN(3) == 0 {
				script[i] = 255 - byte(random.IntN(3))
			}
		}
		add(script, random)
	}
}

func FuzzEnd_FindsLastRecord(f *testing.F) {
	addScripts(func(script []byte, random *rand.Rand) { f.Add(script, random.Uint()) })
	f.Fuzz(func(t *testing.T, script []byte, hint uint) {
		w := generate(script)
		for _, replayed := range []LSN{0, w.records[hint%uint(len(w.records))].end} {
			history, end, err := w.log().End(replayed)
			if err != nil || end != w.at || history.Last().ID != w.timeline {
				t.Fatalf("End(%s) = %v, %s, %v; want %s on timeline %d", replayed, history, end, err, w.at, w.timeline)
			}
		}
	})
}

// damage destroys a record in one of four ways.
func (w *writer) damage(r writtenRecord, kind byte, offset uint, mask byte) {
	at := r.places[offset%uint(len(r.places))]
	switch kind %= 4; {
	case kind == 0: // a truncated file
		file := w.files[testSegmentSize.File(r.timeline, at)]
		file.Data = file.Data[:at%LSN(testSegmentSize)]
	case kind == 1 && len(r.pages) > 0: // a page of a recycled file
		page := r.pages[offset%uint(len(r.pages))]
		order.PutUint64(w.bytesAt(r.timeline, page)[8:], uint64(page)-uint64(testSegmentSize))
	case kind == 2: // a page that never reached the disk
		clear(w.bytesAt(r.timeline, at-at%testPageSize)[:testPageSize])
	default:
		w.bytesAt(r.timeline, at)[0] ^= max(mask, 1)
	}
}

func FuzzEnd_StopsAtDamage(f *testing.F) {
	addScripts(func(script []byte, random *rand.Rand) {
		for kind := range byte(4) {
			f.Add(script, random.Uint(), kind, random.Uint(), byte(random.Uint32()))
		}
	})
	for index := range uint(2) { // a damaged length that reaches an overwriting page
		f.Add([]byte{0, 253}, index, byte(3), uint(1), byte(1))
	}
	f.Fuzz(func(t *testing.T, script []byte, index uint, kind byte, offset uint, mask byte) {
		w := generate(script)
		damaged := w.records[index%uint(len(w.records))]
		w.damage(damaged, kind, offset, mask)
		var intact, previous LSN // the ends of the last record on earlier pages, and of the previous record
		for _, r := range w.records {
			if r.end <= damaged.start-damaged.start%testPageSize {
				intact = r.end
			}
			if r.end <= damaged.start {
				previous = r.end
			}
		}
		for _, replayed := range []LSN{0, previous} {
			_, end, err := w.log().End(replayed)
			if end > damaged.start || end < intact || err == nil && end < w.records[0].end {
				t.Fatalf("End = %s, %v; want a position from %s to the damaged record at %s", end, err, intact, damaged.start)
			}
		}
	})
}

func FuzzEnd_ArbitraryFiles(f *testing.F) {
	addScripts(func(script []byte, _ *rand.Rand) {
		w := generate(script)
		f.Add(w.bytesAt(1, testStart), w.bytesAt(2, testStart), w.history, uint64(w.records[0].start), uint64(0))
	})
	f.Fuzz(func(t *testing.T, first, second []byte, history string, checkpoint, replayed uint64) {
		log := Log{SegmentSize: testSegmentSize, PageSize: testPageSize, Checkpoint: LSN(checkpoint), CheckpointTimeline: 1}
		log.Dir = fstest.MapFS{
			testSegmentSize.File(1, log.Checkpoint): {Data: first},
			testSegmentSize.File(2, log.Checkpoint): {Data: second},
			HistoryFile(2):                          {Data: []byte(history)},
		}
		fuzztest.LimitAllocation(t, len(first)+len(second)+len(history), func() {
			found, end, err := log.End(LSN(replayed))
			limit := max(testSegmentSize.Floor(log.Checkpoint)+LSN(testSegmentSize), LSN(replayed))
			if err == nil && (len(found) == 0 || end <= log.Checkpoint || end > limit) {
				t.Fatalf("End = %v, %s; want a position after %s and up to %s", found, end, log.Checkpoint, limit)
			}
		})
	})
}

// A standby overwrites only the used part of a page. The rest can hold valid records from another page, as in a file that
// was recycled, or that pg_rewind has copied. PostgreSQL stops there, because such a record links to another predecessor.
func FuzzEnd_IgnoresLeftoverRecord(f *testing.F) {
	addScripts(func(script []byte, random *rand.Rand) { f.Add(script, random.Uint()) })
	f.Fuzz(func(t *testing.T, script []byte, predecessor uint) {
		w := generate(append([]byte{1}, script...))
		records, want := w.records, w.at
		w.records = slices.Clone(records[:1+predecessor%uint(len(records)-1)])
		w.addRecord(16, 0)
		for _, r := range append(records, writtenRecord{}) {
			if _, end, err := w.log().End(r.end); err != nil || end != want {
				t.Fatalf("End(%s) = %s, %v; want %s", r.end, end, err, want)
			}
		}
	})
}
