package override

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// Current is like Records, but also sets Record.Hold for the overrides that must not end yet.
func Current(doc *cib.Document, now time.Time) []Record {
	records := Records(doc)
	setHolds(doc, records, now)
	return records
}

// unmanages reports whether the override takes resources out of the cluster's control.
func (r Record) unmanages() bool {
	return r.Kind == NodeMaintenance || r.Kind == ClusterMaintenance || r.Kind == Unmanage
}

// setHolds sets the field Hold of the records that must not end yet. A node can leave the cluster while unmanaged
// resources keep running on it. If they became managed again, the cluster would start them a second time or fence the
// node. The records of one change are held together, because they end together.
func setHolds(doc *cib.Document, records []Record, now time.Time) {
	if !slices.ContainsFunc(records, Record.unmanages) {
		return
	}
	before, beforeErr := strandedResources(doc, now)
	if beforeErr == nil && len(before) == 0 {
		return
	}
	byChange := map[int64][]Record{}
	for _, r := range records {
		if r.unmanages() {
			byChange[r.Change] = append(byChange[r.Change], r)
		}
	}
	holds := map[int64]string{}
	for change, group := range byChange {
		after, err := strandedResources(Ended(doc, group...), now)
		if beforeErr != nil || err != nil {
			holds[change] = "the CIB can be read. See 'pcs cluster verify'"
		} else if i := slices.IndexFunc(before, func(s stranded) bool { return !slices.Contains(after, s) }); i >= 0 {
			holds[change] = fmt.Sprintf("node %s has rejoined, because %s may still be running there", before[i].node, before[i].resource)
		}
	}
	for i, r := range records {
		if r.unmanages() {
			records[i].Hold = holds[r.Change]
		}
	}
}

// stranded is an unmanaged resource that a node left running when it stopped its cluster services. Lost nodes are
// excluded, because the cluster must be able to fence them.
type stranded struct{ resource, node string }

func strandedResources(doc *cib.Document, now time.Time) (list []stranded, err error) {
	cluster, err := model.UnpackWithDeparted(doc, now.Unix())
	if err != nil {
		return nil, err
	}
	for _, n := range cluster.Nodes {
		for _, r := range n.Active {
			if n.LeftCleanly() && !r.Managed && !r.IsFenceDevice && !r.IsRemoteConnection {
				list = append(list, stranded{r.ConfiguredID(), n.Name})
			}
		}
	}
	return list, nil
}
