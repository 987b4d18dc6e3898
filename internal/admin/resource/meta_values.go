package resource

import (
	"fmt"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/strict"
)

// CheckMetaValues returns an error for each invalid value of a meta attribute that gpcs defines, followed by the
// result of CheckDrainTime. As in pcs, the values of Pacemaker's meta attributes are not checked.
func CheckMetaValues(doc *cib.Document, meta edit.Pairs) report.List {
	return append(checkOwnValues(option.MetaAttributes(), meta), CheckDrainTime(doc, meta)...)
}

// checkOwnValues returns an error for each invalid value of an option in table that gpcs defines. An empty value is
// valid, because it removes the option.
func checkOwnValues(table []option.Property, values edit.Pairs) (out report.List) {
	for _, p := range values {
		if expected := option.ExpectedOwn(table, p.Name, p.Value); expected != "" {
			out = append(out, edit.InvalidValue(p.Name, p.Value, expected, report.Never, false))
		}
	}
	return out
}

// CheckDrainTime warns if meta has a health-drain-time that the cluster would shorten. That is not an error, because
// the administrator may be about to raise shutdown-escalation.
func CheckDrainTime(doc *cib.Document, meta edit.Pairs) report.List {
	text, _ := meta.Get(option.HealthDrainTime)
	wanted, ok := strict.Duration{}.Parse(text)
	if !ok {
		return nil
	}
	if limit := option.Read(doc, 0).MaxDrainTime(); wanted > limit {
		return report.List{report.NewWarning("DRAIN_TIME_LIMITED", fmt.Sprintf("%s=%s exceeds half of shutdown-escalation, "+
			"so the cluster drains for only %s. To drain longer, raise that property",
			option.HealthDrainTime, text, strict.FormatDuration(limit)))}
	}
	return nil
}
