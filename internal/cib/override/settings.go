package override

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/stopmark"
	"gpcs/internal/cib/value"
)

// setting is one value that an override has changed.
type setting struct {
	element       string // ID of the nvpair, operation or constraint
	before, after string
	existed       bool // false if the value was not set before
}

// configValue is an nvpair, operation attribute or constraint that an override may change.
type configValue struct {
	element *cib.Element
	text    string
	isSet   bool // false for an operation without the attribute "enabled"
	imposes bool // whether this value puts the override into effect
}

type configValues []configValue

func (values configValues) find(id string) (configValue, bool) {
	i := slices.IndexFunc(values, func(v configValue) bool { return cib.ID(v.element) == id })
	if i < 0 {
		return configValue{}, false
	}
	return values[i], true
}

// configuration looks up the values of overrides in one CIB.
type configuration struct {
	doc *cib.Document
	// resources and locations are indexed by ID, and built on first use.
	resources, locations map[string]*cib.Element
}

// values returns the configuration values that an override of t may change. When the override expires, only these
// values are restored.
func (c *configuration) values(t OverrideTarget) configValues {
	switch t.Kind {
	case Standby, NodeMaintenance:
		nodes := children(c.doc.Find("nodes"), "node")
		if i := slices.IndexFunc(nodes, func(n *cib.Element) bool { return cib.Value(n, "uname") == t.Target }); i >= 0 {
			return pairs(nodes[i], "instance_attributes", t.Kind, value.True)
		}
	case ClusterMaintenance:
		return pairs(c.doc.Find("crm_config"), cib.PropertySet, "maintenance-mode", value.True)
	case Disable:
		return pairs(c.resource(t.Target), "meta_attributes", "target-role", func(v string) bool { return strings.EqualFold(v, "Stopped") })
	case Unmanage:
		r := c.resource(t.Target)
		return append(pairs(r, "meta_attributes", "is-managed", func(v string) bool { return !value.BoolOr(v, true) }), monitors(r)...)
	case Ban:
		return c.location(banID(t))
	case Constraint:
		return c.location(t.Target)
	}
	return nil
}

func (c *configuration) resource(id string) *cib.Element {
	if c.resources == nil {
		c.resources = map[string]*cib.Element{}
		for _, r := range cib.Resources(c.doc) {
			c.resources[cib.ID(r)] = r
		}
	}
	return c.resources[id]
}

func children(parent *cib.Element, tag string) []*cib.Element {
	if parent == nil {
		return nil
	}
	return parent.SelectElements(tag)
}

// pairs returns the nvpairs with the given name in the sets of owner, which may be nil. A set with a rule applies only
// conditionally, so its values do not count as an override.
func pairs(owner *cib.Element, setTag, name string, imposes func(string) bool) configValues {
	var values configValues
	for _, set := range children(owner, setTag) {
		for _, e := range set.SelectElements("nvpair") {
			if text := cib.Value(e, "value"); cib.Value(e, "name") == name {
				values = append(values, configValue{e, text, true, imposes(text) && set.SelectElement("rule") == nil})
			}
		}
	}
	return values
}

// monitors returns the "enabled" attributes of the monitor operations, which "unmanage --monitor" changes.
func monitors(resource *cib.Element) configValues {
	var values configValues
	for _, set := range children(resource, "operations") {
		for _, op := range set.SelectElements("op") {
			if cib.Value(op, "name") == "monitor" {
				values = append(values, configValue{element: op, text: cib.Value(op, "enabled"), isSet: op.SelectAttr("enabled") != nil})
			}
		}
	}
	return values
}

// banID returns the ID of the constraint that "pcs resource ban" creates.
// HoldsConstraint reports whether the override is the location constraint with the given ID.
func (r Record) HoldsConstraint(id string) bool {
	return r.Kind == Ban && banID(r.OverrideTarget) == id || r.Kind == Constraint && r.Target == id
}

func banID(t OverrideTarget) string { return "cli-ban-" + t.Target + "-on-" + t.Node }

// location returns a location constraint. The text omits the resource, because cloning a resource transfers its constraints
// to the clone.
func (c *configuration) location(id string) configValues {
	if c.locations == nil {
		c.locations = map[string]*cib.Element{}
		for _, e := range cib.Locations(c.doc) {
			c.locations[cib.ID(e)] = e
		}
	}
	e := c.locations[id]
	if e == nil {
		return nil
	}
	return configValues{{e, strings.Join([]string{cib.Value(e, "node"), cib.Value(e, "score"), cib.Value(e, "role")}, " "), true, true}}
}

// restore resets the settings of r to their values from before the override. r must be one of the Records of c.doc.
func (c *configuration) restore(r Record) {
	current := c.values(r.OverrideTarget)
	for _, s := range r.settings {
		v, exists := current.find(s.element)
		switch e := v.element; {
		case !exists, e.Parent() == nil:
		case e.Tag == "op" && s.existed:
			e.CreateAttr("enabled", s.before)
		case e.Tag == "op":
			e.RemoveAttr("enabled")
		case stopmark.IsMark(e.Parent()):
			stopmark.Clear(c.doc, []string{r.Target})
		case e.Tag == "nvpair" && s.existed:
			e.CreateAttr("value", s.before)
		default:
			e.Parent().RemoveChild(e)
		}
	}
}

// Ended returns a copy of doc in which the overrides have ended. records must be among the Records of doc.
func Ended(doc *cib.Document, records ...Record) *cib.Document {
	config := &configuration{doc: doc.Copy()}
	for _, r := range records {
		config.restore(r)
	}
	return config.doc
}

// Permanent returns the targets whose override is in effect in doc and would not be ended by any expiry.
func Permanent(doc *cib.Document, targets []OverrideTarget) []OverrideTarget {
	config := &configuration{doc: Ended(doc, Records(doc)...)}
	return slices.DeleteFunc(slices.Clone(targets), func(t OverrideTarget) bool { return !config.values(t).impose() })
}

func (values configValues) impose() bool {
	return slices.ContainsFunc(values, func(v configValue) bool { return v.imposes })
}
