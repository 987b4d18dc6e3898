package history

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
)

// A configuration change is flushed to the CIB's journal before it is acknowledged. Its record is flushed later, because
// nothing may wait for the history. A power loss of all nodes can therefore keep the last changes and lose their records. At
// its next start, each node replaces those records with one recovered change. That record has the ID of the last change
// that it covers, so the original takes its place if another node still has it.

// IsRecovered reports whether r was derived from the stored CIB, after the original records had been lost.
func (r *Record) IsRecovered() bool { return r.Edit != nil && r.RecoveredAfter != "" }

// LastRecorded returns the record of the change that produced the configuration of doc, and true. If that record is missing,
// it returns the last change to an earlier version, or nil, and false. The changes must come newest first.
func LastRecorded(doc *cib.Document, changes iter.Seq[*Record]) (last *Record, isCurrent bool) {
	base := doc.Base()
	base.Version.NumUpdates = 0
	for r := range changes {
		switch order := parseVersion(r.Version).Compare(base.Version); {
		case order == 0 && r.After == base.Digest:
			return r, true
		case order < 0 && r.Lost == "":
			return r, false
		}
	}
	return nil, false
}

// Recovered returns one record for all changes between the recorded change last and doc. before is the CIB that last has
// produced. If it is nil, the record lists no differences. now is the time at which doc was loaded, in the node's time zone.
func (r *Recorder) Recovered(last *Record, before, doc *cib.Document, now time.Time) Record {
	r.learn(doc)
	version, update := doc.Version(), cib.LastUpdate(doc)
	version.NumUpdates = 0
	e := &Edit{RecoveredAfter: last.ID, Before: last.After, After: r.digest}
	change := Record{ID: changeID(version.Epoch, e.After), At: last.At + 1, Kind: Change, Version: version.String(), Edit: e}
	// cib-last-written has no time zone, so it counts only if it is plausible.
	if at, err := time.ParseInLocation(time.ANSIC, update.Time, now.Location()); err == nil && !at.After(now) {
		change.At = max(change.At, at.UnixMilli())
	}
	if before != nil {
		r.learn(before)
		e.Parts, e.More = recordedParts(before, doc, &r.secrets)
	}
	// Older releases ignore RecoveredAfter, but they show the command.
	e.Command = recoveredText(parseVersion(last.Version), version, update)
	if change.Text = e.summary(); change.changesOnlyDatabaseRecords() {
		e.Command = "" // so that it counts as a change by the cluster
	}
	return change
}

// recoveredText describes the changes after version last, up to version current. It does not present the CIB's update
// attributes as the author, because they describe only one change, and an empty value leaves the previous one in place.
func recoveredText(last, current cib.Version, update cib.Update) string {
	what := fmt.Sprintf("change %d", current.Epoch)
	if last.AdminEpoch != current.AdminEpoch || last.Epoch+1 != current.Epoch {
		what = fmt.Sprintf("the changes after %d, up to %d", last.Epoch, current.Epoch)
	}
	text := what + ", recovered from the CIB after a power loss or crash"
	writer := slices.DeleteFunc([]string{update.User, update.Client, update.Origin}, func(s string) bool { return s == "" })
	if len(writer) > 0 {
		text += " (last writer in the CIB: " + strings.Join(writer, ", ") + ")"
	}
	return text
}

// RecoveredCIB returns the CIB to save with a change whose own copy was lost. It has the configuration of doc. The status at
// the time of the change is unknown, so it has the status of saved, the last CIB in the history, unless that is nil.
func RecoveredCIB(doc, saved *cib.Document) *cib.Document {
	result := doc.Copy()
	if saved != nil {
		result = saved.Copy()
		replaceConfiguration(result, doc.Copy())
		for _, name := range []string{"dc-uuid", "have-quorum"} {
			if v := cib.Value(saved.Root(), name); v != "" {
				result.Root().CreateAttr(name, v)
			}
		}
	}
	version := doc.Version()
	version.NumUpdates = 0
	result.SetVersion(version)
	return result
}
