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
