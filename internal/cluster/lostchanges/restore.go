package lostchanges

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/timerrun"
	"gpcs/internal/cluster/replica"
)

// Restore returns the operations that add the administrator's edits in l to the cluster's current CIB. l.Rival must not
// be nil. There are no operations if another node has restored the edits already.
//
// Restore fails if the edits could interfere with the state that agents keep in the CIB, or with a later change. The
// edits that agents made in the losing CIB are never restored, because they describe an earlier primary.
func Restore(l replica.Lost, current *cib.Document) ([]cib.Op, error) {
	if temporaryRecords(l.Doc) != temporaryRecords(l.Rival.Doc) {
		return nil, errors.New("the CIBs differ in an override, an unconfirmed change or a job")
	}
	edits, err1 := parsePatches(l.Changes, false)
	ours, err2 := parsePatches(l.Changes, true)
	theirs, err3 := parsePatches(l.Rival.Changes, true)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	if path := overlap(edits, theirs...); path != "" {
		return nil, fmt.Errorf("an agent has also changed %s", path)
	}
	merged, err := applyAll(l.Rival.Doc, edits, mergeSets)
	if err != nil {
		return nil, err
	}
	for _, p := range cib.Resources(l.Rival.Doc) {
		if cib.FindResource(merged, cib.ID(p)) == nil {
			return nil, fmt.Errorf("the changes delete the resource %s, which may have to be stopped first", cib.ID(p))
		}
	}
	agentState := pairNames(slices.Concat(ours, theirs))
	for _, name := range changedPairs(l.Rival.Doc, merged) {
		if agentState[name] || dbrecord.IsName(name) ||
			strings.HasPrefix(strings.TrimPrefix(name, promotionclaim.ReplacedPrefix), "master-") {
			return nil, fmt.Errorf("the changes include %s, which an agent maintains", name)
		}
	}
	if path := overlap(edits, cib.Diff(l.Rival.Doc, current)); path != "" {
		if overlap(edits, cib.Diff(merged, current)) == "" {
			return nil, nil
		}
		return nil, fmt.Errorf("%s has been changed since", path)
	}
	if merged, err = applyAll(current, edits, mergeSets); err != nil {
		return nil, err
	}
	diff := cib.Diff(current, merged)
	for _, change := range cib.Changes(diff) {
		if !isConfiguration(change) {
			diff.RemoveChild(change)
		}
	}
	return []cib.Op{{Kind: cib.Patch, XML: string(cib.Print(diff))}}, nil
}

// temporaryRecords returns the records in the status that end temporary changes. Patches do not include them, so a
// restored temporary change would become permanent.
func temporaryRecords(doc *cib.Document) string {
	var records []string
	for _, e := range doc.Root().FindElements("status/*") {
		if store.SurvivesRestart(e.Tag) && e.Tag != dbrecord.PositionsTag && e.Tag != timerrun.Tag && len(e.Attr)+len(e.ChildElements()) > 0 {
			records = append(records, string(cib.Print(e)))
		}
	}
	slices.Sort(records)
	return strings.Join(records, "")
}

// parsePatches returns either the patches of agents or the other ones.
func parsePatches(patches replica.Unshared, byAgents bool) (diffs []*cib.Element, err error) {
	for _, p := range patches {
		if p.ByAgents != byAgents {
			continue
		}
		diff, err := cib.ParseElement([]byte(p.Diff))
		if err != nil {
			return nil, fmt.Errorf("parse lost change: %w", err)
		}
		diffs = append(diffs, diff)
	}
	return diffs, nil
}

func isConfiguration(change *cib.Element) bool {
	return strings.HasPrefix(cib.ChangePath(change), "/cib/configuration")
}

// overlap returns the path of an element that both edits and others change, or "" if there is none.
func overlap(edits []*cib.Element, others ...*cib.Element) string {
	theirs := changedPaths(others)
	for _, a := range changedPaths(edits) {
		for _, b := range theirs {
			if strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/") {
				return b
			}
		}
	}
	return ""
}

// changedPaths returns the paths of the configuration elements that the diffs change. For a new attribute set, it returns
// those of the pairs.
func changedPaths(diffs []*cib.Element) (paths []string) {
	for _, diff := range diffs {
		for _, change := range cib.Changes(diff) {
			switch path, set := targetPath(change), createdSet(change); {
			case !isConfiguration(change):
			case set == nil:
				paths = append(paths, path)
			default:
				for _, pair := range set.ChildElements() {
					paths = append(paths, childPath(path, pair))
				}
			}
		}
	}
	return paths
}

// pairNames returns the names of the nvpairs that the diffs create or modify.
func pairNames(diffs []*cib.Element) map[string]bool {
	names := map[string]bool{}
	for _, diff := range diffs {
		for _, pair := range diff.FindElements(".//nvpair") {
			names[cib.Name(pair)] = true
		}
	}
	return names
}

// changedPairs returns the names of the node attributes and cluster properties that differ between two CIBs.
func changedPairs(a, b *cib.Document) (names []string) {
	type pair struct{ id, name, value string }
	count := map[pair]int{}
	for _, doc := range []*cib.Document{a, b} {
		for _, section := range []string{"nodes", "crm_config"} {
			for _, e := range doc.Configuration().FindElements(section + "//nvpair") {
				count[pair{cib.ID(e), cib.Name(e), cib.Value(e, "value")}]++
			}
		}
	}
	for p, n := range count {
		if n == 1 {
			names = append(names, p.name)
		}
	}
	slices.Sort(names)
	return names
}
