package option

import (
	"slices"

	"gpcs/internal/cib"
)

// Some cluster properties have an old and a new name, and the new name takes precedence. A change under either name
// must therefore also be made under the other, if the CIB has it.

// Synonym returns the other name of a cluster property, or "" if it has only one.
func Synonym(name string) string {
	if current := definitions[name].ReplacedBy; current != "" {
		return current
	}
	for old, p := range definitions {
		if name != "" && p.ReplacedBy == name {
			return old
		}
	}
	return ""
}

// SynonymPairs returns the nvpairs that set a cluster property under its other name, in the sets without a rule.
func SynonymPairs(doc *cib.Document, name string) (pairs []*cib.Element) {
	other := Synonym(name)
	if other == "" {
		return nil
	}
	for _, set := range cib.PropertySets(doc) {
		if set.SelectElement("rule") == nil {
			pairs = append(pairs, slices.DeleteFunc(slices.Clone(cib.Pairs(set)), func(p *cib.Element) bool { return cib.Name(p) != other })...)
		}
	}
	return pairs
}

// Overridden returns the old property names whose value differs from that of the new name.
func Overridden(doc *cib.Document) (names []string) {
	values := Read(doc, 0)
	for _, a := range values {
		p := definitions[a.Name]
		if p.ReplacedBy == "" {
			continue
		}
		switch {
		case a.Value == values.Get(p.ReplacedBy):
		case p.Type == "boolean" && values.Flag(a.Name) == values.Flag(p.ReplacedBy):
		case (p.Type == "duration" || p.Type == "timeout") && values.Duration(a.Name) == values.Duration(p.ReplacedBy):
		default:
			names = append(names, a.Name)
		}
	}
	return names
}
