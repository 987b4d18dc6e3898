package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cib"
)

// journal is the write-ahead log of the CIB. Appending a record takes one sync call, whereas writing cib.xml and its
// companion files takes eight. Checkpoint writes those files later.
//
// Each record holds a complete CIB and its lineage. All numbers are big-endian.
//
//	magic 8 | number u64 | lengths of base, lineage, document 3 x u32 | crc32c u32 of other fields | base | lineage | document
//
// base is the digest of cib.xml at the time when the record was written. After a checkpoint, writing restarts at offset
// 0, so stale records may follow the newest one. Record numbers are consecutive from a random start, and a gap
// identifies a stale record.
type journal struct {
	name   string
	file   *os.File
	end    int64
	number uint64  // sequence number of the last record
	last   *record // last record if it has not been checkpointed, or nil
	// unsynced is true if the last reset may not be on disk.
	unsynced bool
}

// record is the data of one Save call.
type record struct {
	base          string
	lineage, text []byte
	doc           *cib.Document // parsed form of text; nil if the record was read from disk
}

const (
	journalMagic  = "gpcs-cib"
	journalHeader = 8 + 8 + 3*4 + 4
	// journalSize is the size above which Save checkpoints the journal before it appends.
	journalSize = 4 << 20
)

// recover reads the journal that an earlier process left. It keeps the last valid record before the first gap in the
// sequence numbers.
func (j *journal) recover() error {
	j.number = rand.Uint64() / 2
	data, err := os.ReadFile(j.name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for at := 0; ; {
		r, number, size := parseRecord(data[at:])
		if r == nil || (j.last != nil && number != j.number+1) {
			return nil
		}
		at += size
		j.last, j.number, j.end = r, number, int64(at)
	}
}

func parseRecord(b []byte) (r *record, number uint64, size int) {
	if len(b) < journalHeader || string(b[:8]) != journalMagic {
		return nil, 0, 0
	}
	number = binary.BigEndian.Uint64(b[8:])
	sizes := [3]uint64{}
	total := uint64(journalHeader)
	for i := range sizes {
		sizes[i] = uint64(binary.BigEndian.Uint32(b[16+4*i:]))
		total += sizes[i]
	}
	if total > uint64(len(b)) || crc(b[:journalHeader-4], b[journalHeader:total]) != binary.BigEndian.Uint32(b[journalHeader-4:]) {
		return nil, 0, 0
	}
	rest := b[journalHeader:total]
	base, rest := rest[:sizes[0]], rest[sizes[0]:]
	return &record{base: string(base), lineage: rest[:sizes[1]], text: rest[sizes[1]:]}, number, int(total)
}

func crc(parts ...[]byte) uint32 {
	var sum uint32
	castagnoli := crc32.MakeTable(crc32.Castagnoli) // crc32 caches the table after the first call
	for _, p := range parts {
		sum = crc32.Update(sum, castagnoli, p)
	}
	return sum
}

// add appends a record and syncs it to disk.
func (j *journal) add(r record) error {
	if j.file == nil {
		var err error
		if j.file, err = os.OpenFile(j.name, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
			return err
		}
		if err := atomicfile.SyncDir(filepath.Dir(j.name)); err != nil {
			return err
		}
	}
	b := append(make([]byte, 0, journalHeader+len(r.base)+len(r.lineage)+len(r.text)), journalMagic...)
	b = binary.BigEndian.AppendUint64(b, j.number+1)
	for _, part := range []int{len(r.base), len(r.lineage), len(r.text)} {
		b = binary.BigEndian.AppendUint32(b, uint32(part))
	}
	sum := crc(b, []byte(r.base), r.lineage, r.text)
	b = append(append(append(binary.BigEndian.AppendUint32(b, sum), r.base...), r.lineage...), r.text...)
	if _, err := j.file.WriteAt(b, j.end); err != nil {
		return err
	}
	if err := unix.Fdatasync(int(j.file.Fd())); err != nil {
		return err
	}
	j.end, j.number, j.last = j.end+int64(len(b)), j.number+1, &r
	return nil
}

// reset empties the journal after a checkpoint. The reset need not be synced: a record that reappears after a crash
// either equals cib.xml or is ignored because it does not match cib.xml. If erase is true, the old records are removed
// too, because they may contain a secret that cibsecret has since moved out of the CIB.
func (j *journal) reset(erase bool) error {
	j.last, j.end, j.unsynced = nil, 0, true
	if erase {
		return os.Truncate(j.name, 0)
	}
	if j.file == nil {
		return nil
	}
	_, err := j.file.WriteAt(make([]byte, journalHeader), 0)
	return err
}

// syncReset makes the last reset durable. It must be called only after this process has added a record.
func (j *journal) syncReset() error {
	if !j.unsynced {
		return nil
	}
	err := unix.Fdatasync(int(j.file.Fd()))
	j.unsynced = err != nil
	return err
}

// matches reports whether the record is based on the given content of cib.xml, or is identical to it.
func (r *record) matches(cibXML []byte) bool {
	if len(cibXML) == 0 {
		return r.base == ""
	}
	digest := cib.DigestBytes(cibXML)
	return digest == r.base || digest == cib.DigestBytes(r.text)
}

// fromJournal returns the CIB and lineage of the last journal record. It returns nil if there is no record, or if
// cib.xml is intact but does not match the record. That happens if cib.xml is newer or was replaced by another program.
func (s *Store) fromJournal(damaged bool) (*cib.Document, []byte, error) {
	r := s.journal.last
	if r == nil {
		return nil, nil, nil
	}
	data, err := os.ReadFile(s.path("cib.xml"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("cannot read cib.xml: %w", err)
	}
	if !damaged && !r.matches(data) {
		s.journal.last, s.journal.end = nil, 0
		return nil, nil, nil
	}
	doc, err := cib.Parse(r.text)
	if err != nil {
		return nil, nil, fmt.Errorf("parse the CIB in cib.journal: %w", err)
	}
	return doc, r.lineage, nil
}
