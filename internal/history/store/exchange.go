package store

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"hash/fnv"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/history"
)

// Checksums returns a checksum for each record of a day, by record ID. Members compare checksums to find records that
// are missing or less complete.
func (s Archive) Checksums(day string) (map[string]string, error) {
	list, err := s.recordsOfDay(day)
	sums := make(map[string]string, len(list))
	for i := range list {
		sums[list[i].ID] = checksum(&list[i])
	}
	return sums, err
}

func checksum(r *history.Record) string {
	h := fnv.New64a()
	_, _ = h.Write(r.Line()) // never fails
	return fmt.Sprintf("%x", h.Sum64())
}

// MissingIDs returns the sorted IDs of the records in remote that are missing from local or have a different checksum.
func MissingIDs(local, remote map[string]string) []string {
	var ids []string
	for id, sum := range remote {
		if local[id] != sum {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// RecordsByID returns the records of a day that have the given IDs.
func (s Archive) RecordsByID(day string, ids []string) ([]history.Record, error) {
	list, err := s.recordsOfDay(day)
	wanted := make(map[string]bool, len(ids))
	for _, id := range ids {
		wanted[id] = true
	}
	return slices.DeleteFunc(list, func(r history.Record) bool { return !wanted[r.ID] }), err
}

func (s Archive) recordsOfDay(day string) ([]history.Record, error) {
	from, err := time.Parse(DayFormat, day)
	if err != nil {
		return nil, fmt.Errorf("invalid day '%s': %w", day, err)
	}
	h, err := s.History(from, from.AddDate(0, 0, 1).Add(-time.Millisecond))
	return h.Records, err
}

// CIBCopy is a CIB snapshot in the form in which it is sent to another member.
type CIBCopy struct {
	At   int64  `json:"at"`   // when the CIB was created, in Unix ms
	Text []byte `json:"text"` // gzip-compressed XML
	// Digest is the digest by which records refer to the CIB. It differs from the digest of Text if a secret has been
	// removed.
	Digest string `json:"digest,omitempty"`
}

// CIBKeys returns the keys of the snapshots of a day. A key does not depend on the time at which a member saved the
// CIB.
func (s Archive) CIBKeys(day string) ([]string, error) {
	list, err := s.Snapshots()
	held := []string{}
	for _, m := range list {
		if dayOf(m.At.UnixMilli()) == day {
			held = append(held, m.key())
		}
	}
	return held, err
}

// HeldCIBs returns the argument for another member's call of EachMissingCIB. It has the key and the moment of each
// snapshot of a day.
func (s Archive) HeldCIBs(day string) ([]string, error) {
	list, err := s.Snapshots()
	held := []string{}
	for _, m := range list {
		if dayOf(m.At.UnixMilli()) == day {
			held = append(held, m.key(), m.moment())
		}
	}
	return held, err
}

// moment identifies the configuration and the time of a snapshot. Each member saves the CIB that it has when it learns
// of a transition, with the time of that transition. Those CIBs differ only by status updates, and exchanging them all
// would cost n² imports.
func (m Snapshot) moment() string {
	return fmt.Sprint(m.Version[:strings.LastIndexByte(m.Version, '.')+1], m.Digest, "@", m.At.UnixMilli())
}

// EachMissingCIB calls yield for each snapshot of a day whose key is not in held, newest first. It skips a status
// update whose moment is in held. It stops when the total size would exceed freeBytes, or when yield returns false.
func (s Archive) EachMissingCIB(day string, held []string, freeBytes int64, yield func(CIBCopy) bool) {
	list, _ := s.Snapshots() // if the directory cannot be read, there is nothing to send
	skip := map[string]bool{}
	for _, name := range held {
		skip[name] = true
	}
	for _, m := range slices.Backward(list) {
		if skip[m.key()] || skip[m.moment()] && !strings.HasSuffix(m.Version, ".0") || dayOf(m.At.UnixMilli()) != day {
			continue
		}
		skip[m.key()] = true
		text, err := s.compressedText(m)
		if err != nil {
			continue // the file was removed in the meantime
		}
		if freeBytes -= max(int64(len(text)), diskBlock); freeBytes < 0 || !yield(CIBCopy{At: m.At.UnixMilli(), Text: text, Digest: m.Digest}) {
			return
		}
	}
}

// compressedText returns the CIB of a snapshot as gzip-compressed XML, for CIBCopy.Text.
func (s Archive) compressedText(m Snapshot) ([]byte, error) {
	if m.size == 0 {
		return readFile(filepath.Join(s.dir, cibDir, m.file))
	}
	text, err := s.text(m)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	_, _ = z.Write(text) // writes to a buffer do not fail
	_ = z.Close()
	return out.Bytes(), nil
}

// FreeBytes returns how many bytes of CIBs can be stored for a day. The space used by older days counts as free,
// because their files are removed first.
func (b *Writer) FreeBytes(day string) int64 {
	used, older := int64(0), int64(0)
	for _, k := range b.storedFiles() {
		if used += k.Bytes; dayOf(k.Day.UnixMilli()) < day {
			older += k.Bytes
		}
	}
	return b.effectiveLimit(used).Bytes - used + older
}

// ImportCIBs queues the CIBs from another member that are not stored yet, as SaveCIB does, and returns them.
func (b *Writer) ImportCIBs(list []CIBCopy) (added []CIBCopy, err error) {
	held := map[string][]string{}
	var damage error
	for _, c := range list {
		text, err := decompress(bytes.NewReader(c.Text))
		if isDamaged(err) { // the sender has lost power; its other CIBs are still useful
			damage = fmt.Errorf("skipped a damaged file: %w", err)
			continue
		} else if err != nil {
			return added, err
		}
		doc, err := cib.Parse(text)
		if err != nil {
			return added, err
		}
		day := dayOf(c.At)
		if held[day] == nil {
			if held[day], err = b.CIBKeys(day); err != nil {
				return added, err
			}
		}
		e := entry{doc: doc, at: c.At, imported: true, digest: c.Digest}
		if name := e.snapshot().key(); !slices.Contains(held[day], name) {
			held[day] = append(held[day], name)
			added = append(added, c)
			b.enqueueCIB(e)
		}
	}
	return added, damage
}
