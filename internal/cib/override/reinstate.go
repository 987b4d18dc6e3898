package override

import (
	"time"

	"gpcs/internal/cib"
)

// Reinstate completes an edit that has brought back the configuration of the CIB earlier, or a part of it. current is
// the CIB before the edit, and edited is the CIB after it.
//
// An override that was temporary in earlier, and that the edit puts into effect again, keeps its deadline: Reinstate
// requests the expiry for edited. If the deadline has passed, or the override belonged to a command, Reinstate removes
// it from edited, and returns it.
func Reinstate(current, edited, earlier *cib.Document, now time.Time) (ended []OverrideTarget) {
	before, after := &configuration{doc: current}, &configuration{doc: edited}
	for _, r := range Records(earlier) {
		if before.values(r.OverrideTarget).impose() || !r.retain(after) {
			continue
		}
		if left := r.Left(now); left > 0 {
			seconds := int64(max(left.Round(time.Second), MinDuration) / time.Second)
			RequestExpiry(edited, Expiry{OverrideTarget: r.OverrideTarget, Seconds: seconds})
		} else {
			after.restore(r)
			ended = append(ended, r.OverrideTarget)
		}
	}
	return ended
}
