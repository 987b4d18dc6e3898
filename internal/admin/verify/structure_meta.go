package verify

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// checkMetaValues refuses the values in a set of resource meta attributes that the scheduler cannot parse. The
// scheduler would use the default, so a resource with target-role=Stoped would be started.
func (c *structureCheck) checkMetaValues(set *cib.Element) {
	owner := "the resource defaults"
	if cib.IsResource(set.Parent()) {
		owner = "resource '" + cib.ID(set.Parent()) + "'"
	} else if set.Parent().Tag != "rsc_defaults" {
		return
	}
	for _, p := range edit.NvsetPairs(set) {
		if allowed := expectedMetaValue(p); allowed != "" {
			c.refuse(set.Parent(), "'%s' is not a valid %s value for %s, use %s", p.Value, p.Name, owner, allowed)
		}
	}
}

var knownMeta = append(option.MetaAttributes(), option.CloneMetaAttributes()...)

// expectedMetaValue describes the valid values of a meta attribute. It returns "" if p is valid or unknown. As in pcs,
// the instance counts of a clone are not checked.
func expectedMetaValue(p edit.Pair) string {
	if known, _ := option.Lookup(knownMeta, p.Name); known.Type != "integer" {
		return known.Expected(p.Value)
	}
	return ""
}
