package edit

import (
	"sort"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// Pair is one name=value option as the administrator entered it.
type Pair struct{ Name, Value string }

// Pairs is an ordered list of options with unique names.
type Pairs []Pair

// Get returns the value for name and reports whether it is present.
func (p Pairs) Get(name string) (string, bool) {
	for _, pair := range p {
		if pair.Name == name {
			return pair.Value, true
		}
	}
	return "", false
}

// With returns a copy of p with name set to value. A new name is appended.
func (p Pairs) With(name, value string) Pairs {
	out := append(Pairs{}, p...)
	for i := range out {
		if out[i].Name == name {
			out[i].Value = value
			return out
		}
	}
	return append(out, Pair{name, value})
}

// Without returns a copy of p without the given name.
func (p Pairs) Without(name string) Pairs {
	var out Pairs
	for _, pair := range p {
		if pair.Name != name {
			out = append(out, pair)
		}
	}
	return out
}

// Names returns the names, sorted.
func (p Pairs) Names() []string {
	names := make([]string, len(p))
	for i, pair := range p {
		names[i] = pair.Name
	}
	sort.Strings(names)
	return names
}

// Sorted returns the pairs ordered by name.
func (p Pairs) Sorted() Pairs {
	out := append(Pairs{}, p...)
	sort.SliceStable(out, func(i, j int) bool { return out[i].Name < out[j].Name })
	return out
}

// NewNvset appends a new attribute set to parent and returns it. tag is "instance_attributes", "meta_attributes" or
// "utilization". The pairs are sorted by name.
func (b *IDs) NewNvset(parent *cib.Element, tag string, pairs Pairs) *cib.Element {
	set := cib.NewElement(tag, "id", b.ChildID(parent, tag))
	parent.AddChild(set)
	for _, p := range pairs.Sorted() {
		b.AddNvpair(set, p)
	}
	return set
}

// AddNvpair appends an nvpair to set. The set must not contain the name yet.
func (b *IDs) AddNvpair(set *cib.Element, p Pair) {
	set.AddChild(cib.NewElement("nvpair", "id", b.ChildID(set, p.Name), "name", p.Name, "value", p.Value))
}

// SetNvpair adds or updates an nvpair in set. An empty value removes all nvpairs with that name.
func (b *IDs) SetNvpair(set *cib.Element, p Pair) {
	old := FindNvpair(set, p.Name)
	switch {
	case p.Value == "" && old != nil:
		for old != nil {
			set.RemoveChild(old)
			old = FindNvpair(set, p.Name)
		}
	case p.Value == "":
	case old != nil:
		old.CreateAttr("value", p.Value)
	default:
		b.AddNvpair(set, p)
	}
}

// UpdateNvset calls SetIn with the pairs sorted by name. If parent has no set with the tag, the new set becomes its
// last child.
func (b *IDs) UpdateNvset(parent *cib.Element, tag string, pairs Pairs) {
	b.SetIn(parent, tag, pairs.Sorted(), len(parent.Child))
}

// ExtendNvset is like UpdateNvset, but keeps the pairs in the given order.
func (b *IDs) ExtendNvset(parent *cib.Element, tag string, pairs Pairs) {
	b.SetIn(parent, tag, pairs, len(parent.Child))
}

// MarkNvset is like UpdateNvset, but a new set becomes the first child of parent. pcs does that for attributes such as
// target-role.
func (b *IDs) MarkNvset(parent *cib.Element, tag string, pairs Pairs) {
	b.SetIn(parent, tag, pairs.Sorted(), 0)
}

// SetIn sets options in those attribute sets of parent that have the given tag and no rule. An existing option is
// updated in place. A new option goes into the set that UnconditionalSet returns for position at. An empty value
// removes the option.
func (b *IDs) SetIn(parent *cib.Element, tag string, pairs Pairs, at int) {
	for _, p := range pairs {
		if p.Value == "" {
			b.Unset(parent, tag, p.Name)
			continue
		}
		set := UnconditionalSetWith(parent, tag, p.Name)
		if set == nil {
			set = UnconditionalSet(parent, tag, func() string { return b.ChildID(parent, tag) }, at)
		}
		b.SetNvpair(set, p)
	}
}

// Unset removes an option from every attribute set of parent that has the given tag and no rule. Removing it from only
// one set would expose the value in the next. Unset reports whether it found the option.
func (b *IDs) Unset(parent *cib.Element, tag, name string) bool {
	found := false
	for set := UnconditionalSetWith(parent, tag, name); set != nil; set = UnconditionalSetWith(parent, tag, name) {
		b.SetNvpair(set, Pair{Name: name})
		found = true
	}
	return found
}

// UnconditionalSetWith returns the attribute set of parent that takes precedence among those that have the given tag,
// contain name and have no rule. That is the last set with the highest rank. It returns nil if there is none.
func UnconditionalSetWith(parent *cib.Element, tag, name string) (best *cib.Element) {
	for _, set := range parent.SelectElements(tag) {
		if set.SelectElement("rule") == nil && FindNvpair(set, name) != nil &&
			(best == nil || cib.SetRank(set) >= cib.SetRank(best)) {
			best = set
		}
	}
	return best
}

// UnconditionalSet returns the first attribute set of parent with the given tag for which option.IsPlainSet is true. If
// there is none, it creates one. The last set takes precedence, so the new set follows the last set without a rule, or
// else precedes the sets with rules. If parent has no set with the tag, the new set is inserted at position at.
func UnconditionalSet(parent *cib.Element, tag string, newID func() string, at int) *cib.Element {
	sets := parent.SelectElements(tag)
	for _, set := range sets {
		if option.IsPlainSet(set) {
			return set
		}
	}
	if len(sets) > 0 {
		at = sets[0].Index()
	}
	for _, set := range sets {
		if set.SelectElement("rule") == nil {
			at = set.Index() + 1
		}
	}
	set := cib.NewElement(tag, "id", newID())
	parent.InsertChildAt(at, set)
	return set
}

// AnyValue reports whether any pair has a non-empty value, and so sets an option rather than removing it.
func AnyValue(pairs Pairs) bool {
	for _, p := range pairs {
		if p.Value != "" {
			return true
		}
	}
	return false
}

// FindNvpair returns the first nvpair in set with the given name, or nil.
func FindNvpair(set *cib.Element, name string) *cib.Element {
	for _, nv := range set.SelectElements("nvpair") {
		if nv.SelectAttrValue("name", "") == name {
			return nv
		}
	}
	return nil
}

// NvsetValue returns the value of an option in the attribute sets of parent with the given tag. See
// option.Unconditional for the precedence.
func NvsetValue(parent *cib.Element, tag, name string) (string, bool) {
	return option.Unconditional(parent, tag).Lookup(name)
}

// NvsetPairs returns the nvpairs of set in document order.
func NvsetPairs(set *cib.Element) Pairs {
	var pairs Pairs
	for _, nv := range set.SelectElements("nvpair") {
		pairs = append(pairs, Pair{nv.SelectAttrValue("name", ""), nv.SelectAttrValue("value", "")})
	}
	return pairs
}

// Has reports whether p contains name.
func (p Pairs) Has(name string) bool {
	_, ok := p.Get(name)
	return ok
}

// Names of cluster properties. OptionProperty is the term for a cluster property in messages.
const (
	WatchdogTimeoutProperty       = "fencing-watchdog-timeout"
	LegacyWatchdogTimeoutProperty = "stonith-watchdog-timeout"
	ClusterNameProperty           = "cluster-name"
	OptionProperty                = "cluster property"
)
