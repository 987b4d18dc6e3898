package alert

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	targets "gpcs/internal/engine/alert"
)

// NewErrors returns an error for each element of BuiltinErrors that is not in known, the result for an earlier CIB.
func NewErrors(doc *cib.Document, now time.Time, known []string) (out report.List) {
	for _, text := range BuiltinErrors(doc, now) {
		if !slices.Contains(known, text) {
			out = append(out, report.NewError("INVALID_ALERT_SETTING", text))
		}
	}
	return out
}

// NewPathWarnings returns a warning for each element of PathErrors that is not in known, the result for an earlier CIB. Such
// a path is not an error, because pcs and earlier releases accept any.
func NewPathWarnings(doc *cib.Document, known []string) (out report.List) {
	for _, text := range PathErrors(doc) {
		if !slices.Contains(known, text) {
			out = append(out, report.NewWarning("INVALID_ALERT_SETTING", text))
		}
	}
	return out
}

// PathErrors describes the alerts whose path is a misspelled built-in alert.
func PathErrors(doc *cib.Document) (list []string) {
	for _, a := range cib.ReadAlerts(doc) {
		if err := targets.CheckPath(a.Path); err != nil {
			list = append(list, fmt.Sprintf("Alert '%s' cannot work: %v", a.ID, err))
		}
	}
	return list
}

// BuiltinErrors describes the invalid settings of the enabled built-in alerts.
func BuiltinErrors(doc *cib.Document, now time.Time) (list []string) {
	for _, t := range targets.Targets(doc, now) {
		if !t.IsBuiltin() {
			continue
		}
		if err := t.Check(); err != nil {
			list = append(list, fmt.Sprintf("Alert '%s' cannot work: %v", t.Alert, err))
		}
	}
	return slices.Compact(list)
}
