package wal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
)

// The layout of pages and records, from PostgreSQL's xlog_internal.h and xlogrecord.h.
const (
	shortPageHeader = 24
	longPageHeader  = 40
	recordHeader    = 24
	checksumOffset  = 20
	alignment       = 8

	pageContinuesRecord  = 0x1
	pageOverwritesRecord = 0x8 // the record that should continue here was cut off by a crash

	xlogResourceManager = 0
	xlogSwitch          = 0x40
)

// errEnd means that there is no valid record at a position. Any other error means that the answer is unknown.
var errEnd = errors.New("no valid WAL record")

var order = binary.NativeEndian

// reader reads the records of one history.
type reader struct {
	Log
	history History

	file     fs.File
	fileName string
	page     []byte
	pageAt   LSN
	pageOf   int // index in history of the timeline for which page was read
}

func (r *reader) close() {
	if r.file != nil {
		_ = r.file.Close() // the file was only read
		r.file, r.fileName = nil, ""
	}
}

// open opens the file that has a position of the timeline with the given index. A new timeline starts with a copy of its
// parent's last file, and the original may then be gone.
func (r *reader) open(index int, at LSN) error {
	for _, timeline := range r.history[index:] {
		if r.SegmentSize.Floor(timeline.Begin) > at {
			break
		}
		name := r.SegmentSize.File(timeline.ID, at)
		if name == r.fileName {
			return nil
		}
		file, err := r.Dir.Open(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			r.close()
			r.file, r.fileName = file, name
		}
		return err
	}
	return errEnd
}

// loadPage reads the page that begins at a position, and returns the size of its header.
func (r *reader) loadPage(index int, at LSN) (header int, err error) {
	if header = shortPageHeader; at == r.SegmentSize.Floor(at) {
		header = longPageHeader
	}
	if r.page != nil && r.pageAt == at && r.pageOf == index {
		return header, nil
	}
	if err := r.open(index, at); err != nil {
		return 0, err
	}
	file, ok := r.file.(io.ReaderAt)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	page := r.page
	if r.page = nil; page == nil {
		page = make([]byte, r.PageSize)
	}
	if n, err := file.ReadAt(page, int64(at-r.SegmentSize.Floor(at))); n < len(page) && err != io.EOF {
		return 0, err
	} else if n < len(page) || LSN(order.Uint64(page[8:])) != at { // a recycled file has the addresses of its former life
		return 0, errEnd
	}
	r.page, r.pageAt, r.pageOf = page, at, index
	return header, nil
}

// record is the place of a valid record.
type record struct {
	start, previous LSN
	end             LSN // where the next record, or its page header, begins
}

// read reads the record that follows a position, and verifies its checksum.
func (r *reader) read(at LSN) (record, error) {
	from, index, table := at, r.history.indexAt(at), crc32.MakeTable(crc32.Castagnoli)
	var (
		start    LSN
		header   = make([]byte, 0, recordHeader)
		left     int
		checksum uint32
	)
	for start == 0 || left > 0 {
		pageAt := at - at%LSN(r.PageSize)
		size, err := r.loadPage(index, pageAt)
		if err != nil {
			return record{}, err
		}
		flags := order.Uint16(r.page[2:])
		if start != 0 && flags&pageOverwritesRecord != 0 {
			start, header, checksum = 0, header[:0], 0
		}
		if at == pageAt {
			continues := flags&pageContinuesRecord != 0
			if continues != (start != 0) || continues && int(order.Uint32(r.page[16:])) != left {
				return record{}, errEnd
			}
			at += LSN(size)
		}
		data := r.page[at-pageAt:]
		if start == 0 {
			if len(data) < alignment || order.Uint32(data) < recordHeader {
				return record{}, errEnd
			}
			start, left = at, int(order.Uint32(data))
		}
		data = data[:min(left, len(data))]
		left, at = left-len(data), at+LSN(len(data))
		n := min(recordHeader-len(header), len(data))
		header, checksum = append(header, data[:n]...), crc32.Update(checksum, table, data[n:])
	}
	if crc32.Update(checksum, table, header[:checksumOffset]) != order.Uint32(header[checksumOffset:]) {
		return record{}, errEnd
	}
	previous := LSN(order.Uint64(header[8:]))
	if previous >= from { // a damaged length has led past complete records to an overwriting page
		return record{}, errEnd
	}
	end := (at + alignment - 1) &^ (alignment - 1)
	if header[17] == xlogResourceManager && header[16]&0xF0 == xlogSwitch {
		end = r.SegmentSize.Floor(end + LSN(r.SegmentSize) - 1)
	}
	return record{start: start, previous: previous, end: end}, nil
}
