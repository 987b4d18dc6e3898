package listing

import (
	"slices"
	"strings"

	"gpcs/internal/admin/nvset"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
)

// ResourceUtilization formats the utilization attributes of one primitive, or of all primitives sorted by ID if
// id is empty.
func ResourceUtilization(r Resources, id string) ([]string, report.List) {
	lines := []string{"Resource Utilization:"}
	found := id == ""
	for _, p := range slices.SortedFunc(slices.Values(r.Primitives), func(a, b Primitive) int { return strings.Compare(a.ID, b.ID) }) {
		if id != "" && p.ID != id {
			continue
		}
		found = true
		if pairs := nvset.FirstPairs(p.Utilization); len(pairs) > 0 || id != "" {
			lines = append(lines, " "+p.ID+": "+edit.NameValues(pairs))
		}
	}
	if !found {
		return nil, report.Fatalf("Unable to find a resource: %s", id)
	}
	return lines, nil
}
