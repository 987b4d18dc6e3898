package nvset

import (
	"sort"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rule/syntax"
)

// FirstPairs returns the pairs of the first set. pcs commands can create only one set of each type.
func FirstPairs(sets []Set) edit.Pairs {
	var pairs edit.Pairs
	if len(sets) > 0 {
		for _, nv := range sets[0].Pairs {
			pairs = append(pairs, edit.Pair{Name: nv.Name, Value: nv.Value})
		}
	}
	return pairs
}

// Nvset is one set of name-value pairs.
type Set struct {
	ID      string            `json:"id"`
	Options edit.Pairs        `json:"options"`
	Rule    *syntax.Condition `json:"rule"`
	Pairs   []Pair            `json:"nvpairs"` // sorted by name
}

// Nvpair is a name-value pair in an Nvset.
type Pair struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Attributes holds the meta and instance attribute sets of a resource, operation or alert.
type Attributes struct {
	Meta     []Set `json:"meta_attributes"`
	Instance []Set `json:"instance_attributes"`
}

// Read returns the sets with the given tag among the children of e. Their rules are evaluated at now.
func Read(e *cib.Element, tag string, now time.Time) []Set {
	sets := []Set{}
	for _, s := range e.SelectElements(tag) {
		set := Set{ID: cib.ID(s), Options: syntax.AttributesExcept(s, "id"), Pairs: []Pair{}}
		if rule := s.SelectElement("rule"); rule != nil {
			c := syntax.Read(rule, now)
			set.Rule = &c
		}
		for _, nv := range s.SelectElements("nvpair") {
			set.Pairs = append(set.Pairs, Pair{cib.ID(nv), nv.SelectAttrValue("name", ""), nv.SelectAttrValue("value", "")})
		}
		sort.SliceStable(set.Pairs, func(i, j int) bool { return set.Pairs[i].Name < set.Pairs[j].Name })
		sets = append(sets, set)
	}
	return sets
}

// ReadAttributes returns the meta and instance attribute sets of e.
func ReadAttributes(e *cib.Element, now time.Time) Attributes {
	return Attributes{Read(e, "meta_attributes", now), Read(e, "instance_attributes", now)}
}
