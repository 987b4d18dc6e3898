package verify

import (
	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// checkMetaValues refuses the values in a set of meta attributes that the cluster cannot parse. The cluster would use
// the default, so a resource with target-role=Stoped would be started.
func (c *structureCheck) checkMetaValues(set *cib.Element) {
	switch parent := set.Parent(); {
	case cib.IsResource(parent) || parent.Tag == "template":
		c.checkResourceMeta(set, "resource '"+cib.ID(parent)+"'")
	case parent.Tag == "rsc_defaults":
		c.checkResourceMeta(set, "the resource defaults")
	case parent.Tag == "op_defaults":
		c.refuseFor(set, "The operation defaults", resource.CheckFailureThreshold(edit.NvsetPairs(set)))
	case parent.Tag == "op":
		op := edit.NvsetPairs(set).With("name", cib.Name(parent)).With("interval", cib.Value(parent, "interval"))
		c.refuseFor(parent, "Operation '"+cib.ID(parent)+"'", resource.CheckMonitorThreshold(op))
	}
}

func (c *structureCheck) checkResourceMeta(set *cib.Element, owner string) {
	meta := edit.NvsetPairs(set)
	for _, p := range meta {
		if allowed := expectedMetaValue(p); allowed != "" {
			c.refuse(set.Parent(), "'%s' is not a valid %s value for %s, use %s", p.Value, p.Name, owner, allowed)
		}
	}
	c.add(set.Parent(), resource.CheckDrainTime(c.doc, meta)...)
}

// refuseFor records the errors of a command's check for the element e, which subject names.
func (c *structureCheck) refuseFor(e *cib.Element, subject string, errors report.List) {
	for _, r := range errors {
		c.refuse(e, "%s: %s", subject, r.Text)
	}
}

// checkOwnProperties refuses invalid values of gpcs's properties in a set other than the main one, which
// property.CheckChanges checks. Such a set may also contain the data of agents.
func (c *structureCheck) checkOwnProperties(set *cib.Element) {
	if cib.ID(set) == cib.PropertySetID {
		return
	}
	table := option.Properties()
	for _, p := range edit.NvsetPairs(set) {
		if allowed := option.ExpectedOwn(table, p.Name, p.Value); allowed != "" {
			c.refuse(set, "'%s' is not a valid %s value in the set '%s', use %s", p.Value, p.Name, cib.ID(set), allowed)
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
