package override

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/value"
)

// maxReasonLength is the maximum number of characters of a reason that a Record stores. The history has the whole text.
const maxReasonLength = 200

// Apply is like option.Apply, but also maintains the expiry records. It discards direct edits to the records, drops the
// records of overrides that the request has changed, and runs the request's Expire operations.
func Apply(doc *cib.Document, r txn.Request, now time.Time) (*cib.Document, error) {
	ops, expiries, err := SplitExpiries(r.Ops)
	if err != nil {
		return nil, err
	}
	r.Ops = ops
	next, err := option.Apply(doc, r, now.Format(time.ANSIC))
	if err != nil {
		return nil, err
	}
	sameEpoch := next.Version().Configuration() == doc.Version().Configuration()
	if len(expiries) == 0 && sameSection(doc, next) && (sameEpoch || sectionOf(doc) == nil) {
		return next, nil
	}
	next = next.Copy() // next may be doc itself, or share elements with doc
	if sameEpoch {
		v := doc.Version()
		next.SetVersion(cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch + 1})
	}
	records, err := nextRecords(doc, next, r, expiries, now)
	if err != nil {
		return nil, err
	}
	store(next, records)
	if sameEpoch && sameSection(doc, next) { // there is nothing to save to disk
		next.SetVersion(doc.Version())
		if next.BumpVersion(doc); next.Version() == doc.Version() {
			return doc, nil
		}
	}
	return next, nil
}

// nextRecords returns the records for next, which is the result of applying r to doc.
func nextRecords(doc, next *cib.Document, r txn.Request, expiries []Expiry, now time.Time) ([]Record, error) {
	existing := Records(doc)
	// If an override is being extended, it must still restore the values from before it was first set.
	earlier, config := &configuration{doc: Ended(doc, existing...)}, &configuration{doc: next}
	var records, changed []Record
	for _, record := range existing {
		if record.retain(config) {
			records = append(records, record)
		}
	}
	for _, x := range expiries {
		if x.Step != "" {
			var affected []Record
			records, affected = applyStep(records, x, r, &configuration{doc: doc}, config)
			changed = append(changed, affected...)
			continue
		}
		if i := slices.IndexFunc(records, func(old Record) bool { return old.OverrideTarget == x.OverrideTarget }); i >= 0 {
			changed = append(changed, records[i])
			records = slices.Delete(records, i, i+1)
		}
		if x.Seconds == 0 {
			continue
		}
		record, err := newRecord(earlier, config, x, now)
		if err != nil {
			return nil, err
		}
		record.User, record.Reason = xmlText(r.User), xmlText(r.Reason)
		records, changed = append(records, record), append(changed, record)
	}
	if len(changed) == 0 || r.As == nil {
		return records, nil
	}
	// Setting an expiry requires the same ACL permissions as ending the override.
	if _, err := option.Apply(next, txn.Request{As: r.As, Ops: patch(next, Ended(next, changed...))}, ""); err != nil {
		return nil, err
	}
	return records, nil
}

// newRecord returns the expiry record for an override that is set in config. The values to restore are read from the
// configuration passed as earlier.
func newRecord(earlier, config *configuration, x Expiry, now time.Time) (Record, error) {
	r := Record{OverrideTarget: x.OverrideTarget, Change: config.doc.Version().Epoch, Duration: value.Seconds(x.Seconds)}
	r.Until = now.Add(r.Duration)
	if r.Duration < MinDuration || r.Duration > MaxDuration {
		return r, fmt.Errorf("%w: override duration of %d seconds is out of range", cib.ErrInvalid, x.Seconds)
	}
	r.settings = changedSettings(x.OverrideTarget, earlier, config)
	if earlier.values(x.OverrideTarget).impose() || !r.retain(config) {
		return r, fmt.Errorf("%w: the %s cannot expire, because this change does not put it into effect", cib.ErrInvalid, Describe(x.OverrideTarget))
	}
	return r, nil
}

// changedSettings returns the values of an override that are set in config, and that were different earlier.
func changedSettings(t OverrideTarget, earlier, config *configuration) (settings []setting) {
	before := earlier.values(t)
	for _, v := range config.values(t) {
		if old, _ := before.find(cib.ID(v.element)); v.isSet && (!old.isSet || old.text != v.text) {
			settings = append(settings, setting{element: cib.ID(v.element), before: old.text, after: v.text, existed: old.isSet})
		}
	}
	return settings
}

func xmlText(text string) string {
	runes := []rune(cibacl.Caller{User: text}.Author())
	return string(runes[:min(len(runes), maxReasonLength)])
}

// store replaces the expiry records in the status section of doc.
func store(doc *cib.Document, records []Record) {
	status := doc.Section("status")
	at := len(status.Child)
	for _, old := range slices.Backward(status.SelectElements(Tag)) {
		at = old.Index()
		status.RemoveChild(old)
	}
	if section := sectionFor(records); section != nil {
		status.InsertChildAt(at, section)
	}
}

func sameSection(a, b *cib.Document) bool {
	x, y := sectionOf(a), sectionOf(b)
	return x == y || x != nil && y != nil && bytes.Equal(cib.Print(x), cib.Print(y))
}

func patch(from, to *cib.Document) []cib.Op {
	return []cib.Op{{Kind: cib.Patch, XML: string(cib.PrintPatch(cib.Diff(from, to)))}}
}
