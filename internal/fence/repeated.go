package fence

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
)

// IsAutomatic reports whether the cluster or its lock manager requested the fencing, and not an administrator.
func (r Record) IsAutomatic() bool {
	program, _, _ := strings.Cut(r.Client, ".") // remove the process ID
	return program == "pacemaker-controld" || program == "dlm_stonith"
}

// IsCompletedFencing reports whether the record proves that its target was powered off, rebooted or cut off. It is
// false for a failed attempt, an unfencing and a clean leave.
func (r Record) IsCompletedFencing() bool {
	return r.State == Success && (r.Action == Off || r.Action == Reboot)
}

// CountRepeated returns the number of automatic fencings of a node within the period that ends with its latest fencing.
// It returns 0 if an administrator requested that latest fencing.
func CountRepeated(doc *cib.Document, node string, period time.Duration) (count int) {
	list := slices.DeleteFunc(Records(doc), func(r Record) bool {
		return !r.IsCompletedFencing() || !strings.EqualFold(r.Target, node)
	})
	if len(list) == 0 || !list[len(list)-1].IsAutomatic() {
		return 0
	}
	for _, r := range list {
		if r.IsAutomatic() && list[len(list)-1].CompletedMS-r.CompletedMS <= period.Milliseconds() {
			count++
		}
	}
	return count
}

// MayLackOlder reports whether older records may have been dropped from list, which is a result of Records.
func MayLackOlder(list []Record) bool { return len(list) >= maxRecords }
