package wal

import (
	"fmt"
	"hash/crc32"
	"slices"
	"testing/fstest"
)

// The sizes are small, so that a short input crosses many pages and files.
const (
	testPageSize                = 256
	testSegmentSize SegmentSize = 1024
	testStart                   = LSN(1<<32 - 2*testSegmentSize) // the third file has another high word
)

// writer generates WAL in PostgreSQL's format.
type writer struct {
	files    fstest.MapFS
	timeline uint32
	history  string
	at       LSN
	records  []writtenRecord
	// isCutOff is true if the next page replaces the rest of a record that a crash has cut off.
	isCutOff bool
}

type writtenRecord struct {
	start, end LSN
	timeline   uint32
	// places has the position of each byte of the record, and pages the position of each page header that was written for it.
	places, pages []LSN
}

// generate returns a log that begins with a checkpoint. Each byte of the script adds a record.
func generate(script []byte) *writer {
	const maxRecords = 64
	w := &writer{files: fstest.MapFS{}, timeline: 1, at: testStart}
	w.addRecord(90, 0)
	for _, b := range script[:min(len(script), maxRecords)] {
		switch b {
		case 255:
			w.addRecord(0, xlogSwitch)
		case 254:
			w.promote()
			w.addRecord(18, 0)
		case 253:
			w.cutOffRecord()
			w.addRecord(18, 0)
		default:
			w.addRecord(int(b)*int(b)/25, 0)
		}
	}
	return w
}

func (w *writer) log() Log {
	return Log{Dir: w.files, SegmentSize: testSegmentSize, PageSize: testPageSize, Checkpoint: w.records[0].start,
		CheckpointTimeline: 1}
}

// bytesAt returns the rest of a timeline's file from a position on. It creates the file if necessary.
func (w *writer) bytesAt(timeline uint32, at LSN) []byte {
	name := fmt.Sprintf("%08X%08X%08X", timeline, uint64(at>>32), uint32(at)/uint32(testSegmentSize))
	if w.files[name] == nil {
		w.files[name] = &fstest.MapFile{Data: make([]byte, testSegmentSize)}
	}
	return w.files[name].Data[at%LSN(testSegmentSize):]
}

// beginPage writes a page header. remaining is the size of the part of a record that did not fit on earlier pages.
func (w *writer) beginPage(remaining int) {
	header := w.bytesAt(w.timeline, w.at)
	if remaining > 0 {
		order.PutUint16(header[2:], pageContinuesRecord)
	} else if w.isCutOff {
		order.PutUint16(header[2:], pageOverwritesRecord)
	}
	order.PutUint32(header[4:], w.timeline)
	order.PutUint64(header[8:], uint64(w.at))
	order.PutUint32(header[16:], uint32(remaining))
	if w.isCutOff = false; w.at%LSN(testSegmentSize) == 0 {
		w.at += longPageHeader
	} else {
		w.at += shortPageHeader
	}
}

func (w *writer) encode(size int, info byte) []byte {
	data := make([]byte, recordHeader+size)
	for i := range size {
		data[recordHeader+i] = byte(i + size)
	}
	order.PutUint32(data, uint32(len(data)))
	if len(w.records) > 0 {
		order.PutUint64(data[8:], uint64(w.records[len(w.records)-1].start))
	}
	data[16] = info
	covered := slices.Concat(data[recordHeader:], data[:checksumOffset])
	order.PutUint32(data[checksumOffset:], crc32.Checksum(covered, crc32.MakeTable(crc32.Castagnoli)))
	return data
}

func (w *writer) addRecord(size int, info byte) {
	data, r := w.encode(size, info), writtenRecord{timeline: w.timeline}
	for remaining := 0; len(data) > 0; remaining = len(data) {
		if w.at%testPageSize == 0 {
			r.pages = append(r.pages, w.at)
			w.beginPage(remaining)
		}
		n := copy(w.bytesAt(w.timeline, w.at)[:testPageSize-w.at%testPageSize], data)
		for range n {
			r.places, w.at = append(r.places, w.at), w.at+1
		}
		data = data[n:]
	}
	if w.skipTo(alignment); info == xlogSwitch {
		w.skipTo(LSN(testSegmentSize))
	}
	r.start, r.end = r.places[0], w.at
	w.records = append(w.records, r)
}

func (w *writer) skipTo(multiple LSN) { w.at = (w.at + multiple - 1) / multiple * multiple }

// cutOffRecord writes only the first page of a record.
func (w *writer) cutOffRecord() {
	if w.at%testPageSize == 0 {
		w.beginPage(0)
	}
	w.at += LSN(copy(w.bytesAt(w.timeline, w.at)[:testPageSize-w.at%testPageSize], w.encode(testPageSize, 0)))
	w.isCutOff = true
}

// promote begins a timeline with a copy of the used part of the current file.
func (w *writer) promote() {
	w.history += fmt.Sprintf("%d\t%s\tno recovery target specified\n", w.timeline, w.at)
	w.timeline++
	w.files[HistoryFile(w.timeline)] = &fstest.MapFile{Data: []byte(w.history)}
	start := testSegmentSize.Floor(w.at)
	copy(w.bytesAt(w.timeline, start), w.bytesAt(w.timeline-1, start)[:w.at-start])
}
