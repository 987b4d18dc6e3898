package history

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/test/safety/oracle"
)

// checkVersions requires that the changes which must be kept have distinct versions that increase over time. Otherwise, one of
// them has been rolled back. The events must be sorted by At.
func checkVersions(events []Event) (found []oracle.Violation) {
	report := func(e Event, format string, args ...any) {
		found = append(found, oracle.Violation{Rule: VersionOrder, At: e.At, Text: fmt.Sprintf(format, args...)})
	}
	// The command-line client does not learn the version.
	ended := slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.Outcome != oracle.Kept || e.Version == "" })
	owner := map[string]Event{}
	var highest Event
	for _, e := range sortedBy(ended, beginning) {
		for ; len(ended) > 0 && ended[0].At < e.Began; ended = ended[1:] {
			if isOlder(highest.Version, ended[0].Version) {
				highest = ended[0]
			}
		}
		if previous, isTaken := owner[e.Version]; isTaken {
			report(e, "%s and %s were both acknowledged as version %s", previous.ID, e.ID, e.Version)
		} else if !isOlder(highest.Version, e.Version) {
			report(e, "%s was acknowledged as version %s after %s was acknowledged as %s", e.ID, e.Version, highest.ID, highest.Version)
		}
		owner[e.Version] = e
	}
	return found
}

// isOlder reports whether version a precedes b. The empty version precedes all others.
func isOlder(a, b string) bool {
	if a == "" || b == "" {
		return a == "" && b != ""
	}
	x, y := strings.Split(a, "."), strings.Split(b, ".")
	for i := range min(len(x), len(y)) {
		m, _ := strconv.Atoi(x[i])
		n, _ := strconv.Atoi(y[i])
		if m != n {
			return m < n
		}
	}
	return false
}
