package history

import (
	"fmt"
	"slices"

	"gpcs/internal/cib"
)

// MarkDiscarded returns copies of the changes that were lost when doc was replaced by the CIB of other nodes, with
// Edit.Lost set to name. since is the last version that both CIBs had in common, and name is the name of the entry in
// "pcs cluster lost-changes". The caller must store the returned records again.
func MarkDiscarded(changes []Record, doc *cib.Document, since cib.Version, name string) []Record {
	var lost []Record
	digest := doc.Base().Digest
	for _, r := range slices.Backward(changes) {
		if r.Kind != Change || r.Edit == nil || r.After != digest || parseVersion(r.Version).Compare(since) <= 0 {
			continue
		}
		edit := *r.Edit
		edit.Lost, r.Edit = name, &edit
		lost, digest = append(lost, r), r.Before
	}
	slices.Reverse(lost)
	return lost
}

// parseVersion parses Record.Version. Invalid text results in the zero version, which is older than all others.
func parseVersion(text string) (v cib.Version) {
	_, _ = fmt.Sscanf(text, "%d.%d.%d", &v.AdminEpoch, &v.Epoch, &v.NumUpdates)
	return v
}

// precedingChange returns the ID of the change that produced the configuration to which r was applied, or "" if r is not a change.
func (r *Record) precedingChange() string {
	if r.Kind != Change || r.Edit == nil || r.Before == "" {
		return ""
	}
	return changeID(parseVersion(r.Version).Epoch-1, r.Before)
}

// keepSharedChanges removes Edit.Lost from each change on which a surviving change is based. A node that is cut off while it waits
// for the DC can apply a request that the DC has applied too. Both get the same ID, although only the node's copy is discarded.
func keepSharedChanges(sorted []Record) {
	if !slices.ContainsFunc(sorted, func(r Record) bool { return r.Edit != nil && r.Lost != "" }) {
		return
	}
	bases := map[string]bool{}
	for i, r := range slices.Backward(sorted) {
		if r.Kind != Change || r.Edit == nil || r.Lost != "" && !bases[r.ID] {
			continue
		}
		if bases[r.precedingChange()] = true; r.Lost != "" {
			edit := *r.Edit
			edit.Lost, sorted[i].Edit = "", &edit
		}
	}
}
