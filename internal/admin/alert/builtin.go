package alert

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	targets "gpcs/internal/engine/alert"
)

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
