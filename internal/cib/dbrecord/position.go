package dbrecord

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/jobrecord"
)

// A record consists of a decision and, as its last word, a confirmed WAL position. The primary raises that position
// periodically. The DC stores such an update in the status section, so that the configuration and its version stay the
// same. The update applies only as long as the configuration has the same decision.

const (
	// PositionsTag is the tag of the element in the status section that holds the updates.
	PositionsTag = "database_positions"

	positionTag  = "database_position"
	positionWord = " confirmed="
)

// split returns the decision and the position of a record. A missing or invalid position is 0.
func split(text string) (decision string, position uint64) {
	decision, word, _ := strings.Cut(text, positionWord)
	var high, low uint32
	if _, err := fmt.Sscanf(word+"\n", "%X/%X\n", &high, &low); err != nil {
		return text, 0
	}
	return decision, uint64(high)<<32 | uint64(low)
}

func isSameDecision(a, b string) bool {
	a, _ = split(a)
	b, _ = split(b)
	return a == b && a != ""
}

// isAhead reports whether record a has the decision of record b and a higher position.
func isAhead(a, b string) bool {
	_, positionA := split(a)
	_, positionB := split(b)
	return positionA > positionB && isSameDecision(a, b)
}

// Selector returns an XPath step that selects the nvpair of the named record if it still has the decision of text. The
// nvpair can have an earlier position than Text returns.
func Selector(name, text string) string {
	decision, _ := split(text)
	return fmt.Sprintf("nvpair[@id='%s'][@value='%s' or starts-with(@value, '%s')]", name, decision, decision+positionWord)
}

// selectedDecision returns the decision that the Selector at the end of a path requires, or "" if it has none.
func selectedDecision(path string) string {
	_, selector, _ := strings.CutLast(path, "nvpair[@id='"+SetID)
	_, rest, _ := strings.Cut(selector, "[@value='")
	decision, _, _ := strings.Cut(rest, "'")
	return decision
}

// positions returns the records in the status section by name.
func positions(doc *cib.Document) map[string]string {
	records := map[string]string{}
	if section := jobrecord.Find(doc, PositionsTag); section != nil {
		for _, e := range section.ChildElements() {
			records[cib.Name(e)] = cib.PairValue(e)
		}
	}
	return records
}

// setPositions replaces the records in the status section. It omits those that are not ahead of the configuration.
func setPositions(doc *cib.Document, records map[string]string) {
	section, current := cib.NewElement(PositionsTag), configured(doc)
	for _, name := range slices.Sorted(maps.Keys(records)) {
		if isAhead(records[name], current[name]) {
			section.AddChild(cib.NewElement(positionTag, "name", name, "value", records[name]))
		}
	}
	if len(section.Child) > 0 {
		jobrecord.Replace(doc, PositionsTag, section)
	} else if jobrecord.Find(doc, PositionsTag) != nil {
		jobrecord.Replace(doc, PositionsTag, nil)
	}
}

// PositionsChanged reports whether two CIBs have different positions in their status sections.
func PositionsChanged(old, next *cib.Document) bool {
	return !cib.SameTree(jobrecord.Find(old, PositionsTag), jobrecord.Find(next, PositionsTag))
}

// AsStatusChange returns the CIB to store for a change from old to next. If the change only raises positions in the
// configuration, the result has the configuration and the epoch of old, and the positions in its status section. Otherwise
// the result is next. The error wraps cib.ErrOlder if the change lowers a position.
func AsStatusChange(old, next *cib.Document) (*cib.Document, error) {
	reverted, before, updates := next.Copy(), configured(old), map[string]string{}
	for _, pair := range pairs(reverted) {
		name, text := cib.ID(pair), cib.PairValue(pair)
		if text == before[name] || !isSameDecision(text, before[name]) {
			continue
		}
		if isAhead(Text(old, name), text) {
			return nil, fmt.Errorf("%w: %s already has a later confirmed position", cib.ErrOlder, name)
		}
		updates[name] = text
		pair.CreateAttr("value", before[name])
	}
	if len(updates) == 0 || cib.ConfigurationChanged(old, reverted) {
		return next, nil
	}
	reverted.Root().Attr = nil
	for _, a := range old.Root().Attr {
		reverted.Root().CreateAttr(a.FullKey(), a.Value)
	}
	all := positions(old)
	maps.Copy(all, updates)
	setPositions(reverted, all)
	if reverted.BumpVersion(old); reverted.Version() == old.Version() {
		return old, nil
	}
	return reverted, nil
}

// RaiseOps returns an operation for each record that has a higher position in replaced than in winner. The operation
// restores that position, and fails if the record has moved on.
func RaiseOps(replaced, winner *cib.Document) (ops []cib.Op) {
	for _, pair := range pairs(replaced) {
		name := cib.ID(pair)
		if text := Text(replaced, name); isAhead(text, Text(winner, name)) {
			ops = append(ops, cib.Op{Kind: cib.Replace, XML: string(cib.Print(newPair(name, text))),
				Path: "/cib/configuration/crm_config/" + cib.PropertySet + "/" + Selector(name, text)})
		}
	}
	return ops
}
