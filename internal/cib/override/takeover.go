package override

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/stopmark"
)

// Owned returns the records of doc that have an owner.
func Owned(doc *cib.Document) []Record {
	return slices.DeleteFunc(Records(doc), func(r Record) bool { return !r.IsOwned() })
}

// KeepTakenOver calls undo, which ends a command's overrides in doc, but keeps those that another command has taken
// over. For example, "pcs resource disable" takes over the disabled state that a restart has set. claimed is the
// result of Owned after the command's Claim. KeepTakenOver returns the overrides that it has kept.
func KeepTakenOver(doc *cib.Document, claimed []Record, undo func()) (kept []OverrideTarget) {
	type savedValue struct {
		target          OverrideTarget
		parent, element *cib.Element
	}
	var saved []savedValue
	owned, config := Owned(doc), &configuration{doc: doc}
	for _, r := range claimed {
		if slices.ContainsFunc(owned, func(o Record) bool { return o.OverrideTarget == r.OverrideTarget }) {
			continue
		}
		for _, v := range config.values(r.OverrideTarget) {
			if v.imposes && !stopmark.IsMark(v.element.Parent()) {
				saved = append(saved, savedValue{r.OverrideTarget, v.element.Parent(), v.element.Copy()})
			}
		}
	}
	undo()
	config = &configuration{doc: doc}
	for _, s := range saved {
		v, exists := config.values(s.target).find(cib.ID(s.element))
		if exists && v.imposes {
			continue
		}
		if exists {
			s.parent.RemoveChild(v.element)
		}
		s.parent.AddChild(s.element)
		kept = append(kept, s.target)
	}
	return slices.Compact(kept)
}
