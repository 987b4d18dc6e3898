package decisions

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// SetPairs expands the order and colocation constraints that have resource sets into pairs of resource IDs, keyed by
// constraint ID. An order pair is (first, then), and a colocation pair is (dependent, primary). nowS is the current
// Unix time.
func SetPairs(doc *cib.Document, nowS int64) (map[string][][2]string, error) {
	pairs, owner := map[string][][2]string{}, map[string]string{}
	for _, e := range cib.Constraints(doc) {
		sets := cib.ResourceSets(e)
		switch {
		case e.Tag == "rsc_order" && len(sets) > 0:
			after := map[string][]prerequisite{}
			readSetPrerequisites(e, after)
			for _, set := range sets {
				for _, id := range cib.SetMembers(set) {
					for _, f := range after[id] {
						pairs[cib.ID(e)] = append(pairs[cib.ID(e)], [2]string{f.resource, id})
					}
				}
			}
		case e.Tag == "rsc_colocation" && len(sets) > 0:
			owner[cib.ID(e)] = cib.ID(e)
			for _, set := range sets {
				owner[cib.ID(set)] = cib.ID(e)
			}
		}
	}
	if len(owner) == 0 {
		return pairs, nil
	}
	c, err := model.Unpack(doc, nowS)
	if err != nil {
		return nil, err
	}
	with := sched.ReadColocations(c)
	for _, r := range c.All {
		for _, l := range with.With(r) {
			pair := [2]string{l.Dependent.ConfiguredID(), l.Primary.ConfiguredID()}
			if id := owner[l.ID]; id != "" && !slices.Contains(pairs[id], pair) {
				pairs[id] = append(pairs[id], pair)
			}
		}
	}
	return pairs, nil
}
