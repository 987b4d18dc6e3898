package reconstruct

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
)

// Snapshot is a CIB at one moment. It stays unparsed, because an archive can have thousands.
type Snapshot struct {
	Name string // its path in the archive
	At   time.Time
	XML  []byte
	// IsInput is true if the scheduler ran on this CIB.
	IsInput bool

	version     cib.Version
	hasFileTime bool // At is the time of the file
}

// ErrNotCIB is returned for a file that has no cib element.
var ErrNotCIB = errors.New("the file is not a CIB")

var numericAttribute = lazyregexp.Of(`\s([a-z_-]+)\s*=\s*["'](\d{1,11})["']`)

// NewSnapshot returns the snapshot of a file in UTF-8. Its time is the CIB's execution-date, or else the time of the file.
func NewSnapshot(name string, modified time.Time, xml []byte) (Snapshot, error) {
	_, tag, isCIB := bytes.Cut(xml, []byte("<cib"))
	if !isCIB {
		return Snapshot{}, ErrNotCIB
	}
	tag, _, _ = bytes.Cut(tag[:min(len(tag), 4<<10)], []byte(">"))
	numbers := map[string]int64{}
	for _, m := range numericAttribute().FindAllSubmatch(tag, -1) {
		numbers[string(m[1])], _ = strconv.ParseInt(string(m[2]), 10, 64) // the pattern limits the digits
	}
	s := Snapshot{Name: name, At: modified, XML: xml, hasFileTime: numbers["execution-date"] == 0,
		version: cib.Version{AdminEpoch: numbers["admin_epoch"], Epoch: numbers["epoch"], NumUpdates: numbers["num_updates"]}}
	if seconds := numbers["execution-date"]; seconds > 0 {
		s.At = time.Unix(seconds, 0)
	}
	return s, nil
}

// Sort puts snapshots in chronological order. Within one second, the CIB's version decides.
func Sort(list []Snapshot) {
	slices.SortStableFunc(list, func(a, b Snapshot) int {
		return cmp.Or(cmp.Compare(a.At.Unix(), b.At.Unix()), a.version.Compare(b.version))
	})
}
