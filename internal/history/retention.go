package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Limit bounds the history that a node keeps. Old files are removed as soon as either bound is exceeded.
type Limit struct {
	Bytes int64
	Days  int
}

// DefaultLimit is enough for about ten thousand CIB snapshots of a typical cluster.
var DefaultLimit = Limit{Bytes: 64 << 20, Days: 400}

// ParseLimit parses a size in MiB and an age in days. An empty string selects the default, and 0 disables the history.
// For an invalid value, ParseLimit uses the default and also returns an error.
func ParseLimit(size, days string) (Limit, error) {
	l := DefaultLimit
	var errs []error
	read := func(text string, set func(n int)) {
		n, err := strconv.Atoi(text)
		switch {
		case text == "":
		case err != nil || n < 0:
			errs = append(errs, fmt.Errorf("'%s' is not a non-negative integer", text))
		default:
			set(n)
		}
	}
	read(size, func(n int) { l.Bytes = int64(n) << 20 })
	read(days, func(n int) { l.Days = n })
	return l, errors.Join(errs...)
}

// Disabled reports whether the limit disables the history.
func (l Limit) Disabled() bool { return l.Bytes == 0 || l.Days == 0 }

// StoredFile describes one file of the history store.
type StoredFile struct {
	Name     string
	Day      time.Time // the time of its newest content
	Bytes    int64
	Document bool // true if the file holds CIBs, false if it holds records
	// StatusOnly is true for a CIB whose configuration is also in an earlier file. Each recovery saves such a CIB.
	StatusOnly bool
}

// FilesToDrop returns the files that must be removed to stay within the limit. These are all expired files, and as many
// other files as needed to fit the size limit. CIBs that differ only in their status are removed first, as long as they take
// more than an eighth of the limit. Then the oldest day is removed, its CIBs before its records.
func FilesToDrop(files []StoredFile, limit Limit, now time.Time) []StoredFile {
	files = slices.Clone(files)
	day := func(k StoredFile) string { return k.Day.UTC().Format(time.DateOnly) }
	stemLength := func(k StoredFile) int { return len(strings.TrimSuffix(k.Name, ".gz")) } // sorts DAY-10 after DAY-9
	slices.SortFunc(files, func(a, b StoredFile) int {
		return cmp.Or(cmp.Compare(day(a), day(b)), b2i(b.Document)-b2i(a.Document), a.Day.Compare(b.Day),
			cmp.Compare(stemLength(a), stemLength(b)), cmp.Compare(a.Name, b.Name))
	})
	var total, statusBytes int64
	for _, f := range files {
		if total += f.Bytes; f.StatusOnly {
			statusBytes += f.Bytes
		}
	}
	var gone, rest []StoredFile
	for _, f := range files {
		if f.StatusOnly && total > limit.Bytes && statusBytes > limit.Bytes/statusShare {
			gone, total, statusBytes = append(gone, f), total-f.Bytes, statusBytes-f.Bytes
		} else {
			rest = append(rest, f)
		}
	}
	oldest := now.AddDate(0, 0, -limit.Days)
	for _, f := range rest {
		if f.Day.Before(oldest) || total > limit.Bytes {
			gone, total = append(gone, f), total-f.Bytes
		}
	}
	return gone
}

// statusShare is the divisor of the size limit that gives the space which is reserved for files with StatusOnly.
const statusShare = 8

// ExcessBytes returns by how much the files exceed the limit once FilesToDrop has removed the CIBs that it removes first.
func ExcessBytes(files []StoredFile, limit Limit) int64 {
	var other, status int64
	for _, f := range files {
		if f.StatusOnly {
			status += f.Bytes
		} else {
			other += f.Bytes
		}
	}
	return other + min(status, limit.Bytes/statusShare) - limit.Bytes
}
