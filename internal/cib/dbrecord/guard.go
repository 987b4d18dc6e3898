package dbrecord

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/jobrecord"
)

// Guard discards what an edit has done to the records in next, which it has derived from old. An old record, as in a
// checkpoint or a saved CIB, could name a primary that lacks acknowledged commits. The records change in only three cases:
//   - One of the edit's operations, ops, is aimed at a record or at their set. A patch never is.
//   - A deleted database loses its record.
//   - A new database gets a record that has only an ID. The ID is derived from nonce, which must be unique.
func Guard(next, old *cib.Document, ops []cib.Op, nonce string) {
	jobrecord.Guard(next, old, PositionsTag, nil)
	if next.FindConfiguration() == old.FindConfiguration() {
		return
	}
	wanted, given := configured(old), configured(next)
	if !maps.Equal(wanted, given) && (IsWrite(ops) || removesOnlyRecords(old, ops)) {
		wanted = maps.Clone(given)
	}
	before, after := databases(old), databases(next)
	maps.DeleteFunc(wanted, func(name, _ string) bool {
		// An agent can write its record again while its deleted resource stops. Any edit may remove that leftover.
		return !slices.Contains(after, name) && (slices.Contains(before, name) || given[name] == "")
	})
	for _, name := range after {
		if !slices.Contains(before, name) {
			sum := sha256.Sum256([]byte(nonce + " " + old.Version().String() + " " + name))
			wanted[name] = fmt.Sprintf("id=%x", sum[:4])
		}
	}
	setRecords(next, old, wanted)
	if len(ops) > 0 && !maps.Equal(wanted, configured(old)) { // a client must not need write access to the status
		setPositions(next, positions(next))
	}
}

// CarryOver copies the records of current to restored, a CIB from a backup, for the databases that both have.
func CarryOver(restored, current *cib.Document) {
	wanted := configured(restored)
	for _, name := range databases(restored) {
		if text := Text(current, name); text != "" {
			wanted[name] = text
		}
	}
	setRecords(restored, current, wanted)
}

// IsWrite reports whether one of the operations writes records and nothing else.
func IsWrite(ops []cib.Op) bool {
	return slices.ContainsFunc(ops, func(op cib.Op) bool {
		if op.Kind == cib.Patch || !strings.Contains(op.XML, SetID) {
			return false
		}
		e, err := cib.ParseElement([]byte(op.XML))
		if err != nil {
			return false
		}
		for op.Kind == cib.Modify && !isSet(e) && len(e.ChildElements()) == 1 { // the ancestors only select the place
			e = e.ChildElements()[0]
		}
		return isRecord(e) || isSet(e) || e.Tag == "nvpair" && cib.Name(e) == "" && IsName(cib.ID(e))
	})
}

// removesOnlyRecords reports whether one of the operations deletes or replaces records of doc and nothing else.
func removesOnlyRecords(doc *cib.Document, ops []cib.Op) bool {
	return slices.ContainsFunc(ops, func(op cib.Op) bool {
		if op.Kind != cib.Delete && op.Kind != cib.Replace || op.Path == "" {
			return false
		}
		found, _ := doc.XPath(op.Path) // an invalid path has already failed the edit
		return len(found) > 0 && !slices.ContainsFunc(found, func(e *cib.Element) bool { return !isRecord(e) && !isSet(e) })
	})
}

// PatchesOnlyRecords reports whether a diff changes records, and nothing else in the configuration.
func PatchesOnlyRecords(diff *cib.Element) (found bool) {
	for _, change := range cib.Changes(diff) {
		if path := cib.ChangePath(change); strings.Contains(path, "/"+cib.PropertySet+"[@id='"+SetID+"']") {
			found = true
		} else if strings.HasPrefix(path, "/cib/configuration") {
			return false
		}
	}
	return found
}

// setRecords makes wanted the only records of doc. It does not modify doc if they already are.
func setRecords(doc, old *cib.Document, wanted map[string]string) {
	if len(pairs(doc)) == len(wanted) && maps.Equal(wanted, configured(doc)) {
		return
	}
	section, set := doc.Section("crm_config"), cib.NewElement(cib.PropertySet, "id", SetID)
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		set.AddChild(newPair(name, wanted[name]))
	}
	for _, existing := range cib.PropertySets(doc) {
		for _, pair := range cib.Pairs(existing) {
			if isRecord(pair) || wanted[cib.ID(pair)] != "" {
				existing.RemoveChild(pair)
			} else if isSet(existing) {
				set.AddChild(pair)
			}
		}
		if isSet(existing) {
			section.RemoveChild(existing)
		}
	}
	if len(set.Child) == 0 {
		return
	}
	if len(cib.PropertySets(doc)) == 0 { // properties are written to the first set
		section.AddChild(cib.NewElement(cib.PropertySet, "id", cib.PropertySetID))
	}
	at := len(section.Child)
	if previous := findSet(old); previous != nil { // a move would count as a change of the configuration
		at = min(at, max(1, previous.Index()))
	}
	section.InsertChildAt(at, set)
}
