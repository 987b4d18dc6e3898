package store

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"os"
	"slices"
)

// A compressed file of records is a series of gzip members. The first members are empty and carry the index in their
// extra fields (RFC 1952, 2.3.1.1). Each later member holds one block of lines. A reader that does not know the index,
// such as zcat or an older gpcs, sees just the lines.
//
// The index is a CRC-32 followed by an entry for each block: a blockHeader, the word keys and the subjects.
const (
	indexField     = "g1" // subfield ID
	maxIndexField  = 60_000
	blockTextBytes = 64 << 10
)

// blockHeader is the fixed part of a block's entry in the index.
type blockHeader struct {
	First, Last     int64  // range of the records' times in milliseconds
	Stored, Text    uint32 // size in bytes, compressed and uncompressed
	Words, Subjects uint32 // number of keys
	HasGap          bool
}

// block describes consecutive lines of a file.
type block struct {
	blockHeader
	words    []uint32  // sorted
	subjects []subject // sorted
	// offset is the position of the block's gzip member if the file has an index. Otherwise Stored is 0, and offset is
	// the position of the block's first line in the file's text.
	offset int64
	file   string
}

// splitBlocks indexes the text of a file.
func splitBlocks(text []byte) []block {
	var blocks []block
	var words []uint32
	var subjects []subject
	for offset := 0; offset < len(text); {
		b := block{offset: int64(offset), blockHeader: blockHeader{First: math.MaxInt64}}
		words, subjects = words[:0], subjects[:0]
		var recent [1024]uint32 // recently seen keys, to drop most duplicates before sorting
		for line := range bytes.Lines(text[offset:]) {
			if at := timeOf(line); at > 0 {
				b.First, b.Last = min(b.First, at), max(b.Last, at)
			}
			b.HasGap = b.HasGap || isGap(line)
			wordKeys(line, func(key uint32) bool {
				if slot := &recent[key%uint32(len(recent))]; *slot != key || key == 0 {
					*slot, words = key, append(words, key)
				}
				return true
			})
			subjects = appendSubjects(subjects, line)
			if b.Text += uint32(len(line)); b.Text >= blockTextBytes {
				break
			}
		}
		slices.Sort(words)
		slices.Sort(subjects)
		b.words, b.subjects = slices.Clone(slices.Compact(words)), slices.Clone(slices.Compact(subjects))
		b.Words, b.Subjects = uint32(len(b.words)), uint32(len(b.subjects))
		blocks, offset = append(blocks, b), offset+int(b.Text)
	}
	return blocks
}

// compressIndexed returns the content of the compressed file for a text.
func compressIndexed(text []byte) []byte {
	var members, file bytes.Buffer // writes to a buffer do not fail
	z := gzip.NewWriter(io.Discard)
	index := make([]byte, crc32.Size)
	for _, b := range splitBlocks(text) {
		start := members.Len()
		z.Reset(&members)
		_, _ = z.Write(text[b.offset:][:b.Text])
		_ = z.Close()
		b.Stored = uint32(members.Len() - start)
		for _, part := range []any{b.blockHeader, b.words, b.subjects} {
			index, _ = binary.Append(index, binary.LittleEndian, part) // all parts have a fixed size
		}
	}
	binary.LittleEndian.PutUint32(index, crc32.ChecksumIEEE(index[crc32.Size:]))
	for part := range slices.Chunk(index, maxIndexField) {
		z.Reset(&file)
		z.Extra = append(binary.LittleEndian.AppendUint16([]byte(indexField), uint16(len(part))), part...)
		_ = z.Close()
	}
	return append(file.Bytes(), members.Bytes()...)
}

var errNoIndex = errors.New("file has no valid index")

// indexReader reads indexes. It keeps its buffers from one file to the next.
type indexReader struct {
	in    bufio.Reader
	z     gzip.Reader
	index []byte
}

// read returns the blocks of a compressed file.
func (r *indexReader) read(path string) ([]block, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r.in.Reset(f)
	r.index = r.index[:0]
	var offset int64
	for r.z.Reset(&r.in) == nil && len(r.z.Extra) > 4 && string(r.z.Extra[:2]) == indexField {
		r.index = append(r.index, r.z.Extra[4:]...)
		r.z.Multistream(false)
		if _, err := io.CopyN(io.Discard, &r.z, 1); err != io.EOF || len(r.index) > maxFileBytes {
			return nil, errNoIndex
		}
		if offset, err = f.Seek(0, io.SeekCurrent); err != nil {
			return nil, err
		}
		offset -= int64(r.in.Buffered())
	}
	return decodeIndex(r.index, offset)
}

// decodeIndex returns the blocks of a file whose first block starts at offset.
func decodeIndex(index []byte, offset int64) ([]block, error) {
	le := binary.LittleEndian
	if len(index) < crc32.Size || le.Uint32(index) != crc32.ChecksumIEEE(index[crc32.Size:]) {
		return nil, errNoIndex
	}
	var blocks []block
	for rest := index[crc32.Size:]; len(rest) > 0; {
		b := block{offset: offset}
		n, err := binary.Decode(rest, le, &b.blockHeader)
		rest = rest[n:]
		if err != nil || 4*int64(b.Words)+8*int64(b.Subjects) > int64(len(rest)) ||
			b.Stored == 0 || b.Stored > maxTextBytes || b.Text > maxTextBytes {
			return nil, errNoIndex
		}
		b.words, b.subjects = make([]uint32, b.Words), make([]subject, b.Subjects)
		for i := range b.words {
			b.words[i], rest = le.Uint32(rest), rest[4:]
		}
		for i := range b.subjects {
			b.subjects[i], rest = subject(le.Uint64(rest)), rest[8:]
		}
		blocks, offset = append(blocks, b), offset+int64(b.Stored)
	}
	return blocks, nil
}
