package cib

import (
	"strings"

	"gpcs/internal/cib/trait"
)

// This file has the accessors for the configuration section. None of them modifies the CIB. A missing section yields
// an empty list, and a missing attribute an empty string.

// SectionEntries returns the children of a section that have the given tag.
func SectionEntries(doc *Document, section, tag string) []*Element {
	if s := doc.Find(section); s != nil {
		return s.SelectElements(tag)
	}
	return nil
}

// ReferencedIDs returns the IDs of the children of e that have the given tag. The result is never nil.
func ReferencedIDs(e *Element, tag string) []string {
	ids := []string{}
	for _, ref := range e.SelectElements(tag) {
		ids = append(ids, ID(ref))
	}
	return ids
}

// SchemaName returns the schema that the CIB declares in validate-with.
func SchemaName(doc *Document) string { return Value(doc.Root(), "validate-with") }

// Name returns the name of an nvpair, an op or another element with a name attribute.
func Name(e *Element) string { return Value(e, "name") }

// Description returns the description of a resource, an alert, a recipient or an ACL role.
func Description(e *Element) string { return Value(e, "description") }

// PropertySets returns the sets of cluster properties.
func PropertySets(doc *Document) []*Element { return SectionEntries(doc, "crm_config", PropertySet) }

// Pairs returns the nvpairs of a set. It does not follow id-ref or evaluate rules; package option does that.
func Pairs(set *Element) []*Element { return set.SelectElements("nvpair") }

// PairValue returns the value of an nvpair.
func PairValue(pair *Element) string { return Value(pair, "value") }

// Nodes returns the entries of the nodes section.
func Nodes(doc *Document) []*Element { return SectionEntries(doc, "nodes", "node") }

// NodeName returns the name of a node, given its entry in the nodes section or its node_state.
func NodeName(e *Element) string { return Value(e, "uname") }

// NodeType returns the type of an entry in the nodes section. The default is "member".
func NodeType(node *Element) string { return node.SelectAttrValue("type", "member") }

// ClusterNodeNames returns the names in the nodes section, without remote, guest and ping nodes.
func ClusterNodeNames(doc *Document) []string {
	var names []string
	for _, n := range Nodes(doc) {
		if kind := NodeType(n); kind == "member" || kind == "normal" {
			names = append(names, NodeName(n))
		}
	}
	return names
}

// AllPrimitives returns all primitives in document order, including those in groups, clones and bundles.
func AllPrimitives(doc *Document) []*Element {
	if section := doc.Find("resources"); section != nil {
		return Primitives(section)
	}
	return nil
}

// AgentClass returns the agent class of a primitive, a template or a resource history.
func AgentClass(e *Element) string { return Value(e, "class") }

// AgentProvider returns the agent provider of a primitive, a template or a resource history.
func AgentProvider(e *Element) string { return Value(e, "provider") }

// AgentType returns the agent name of a primitive, a template or a resource history.
func AgentType(e *Element) string { return Value(e, "type") }

// AgentOf returns the agent of a primitive, a template or a resource history.
func AgentOf(e *Element) trait.Agent {
	return trait.Agent{Standard: AgentClass(e), Provider: AgentProvider(e), Type: AgentType(e)}
}

// TemplateID returns the ID of the template that a primitive refers to.
func TemplateID(primitive *Element) string { return Value(primitive, "template") }

// Locations returns the location constraints.
func Locations(doc *Document) []*Element { return SectionEntries(doc, "constraints", "rsc_location") }

// LocationPath returns the XPath of the location constraint with the given ID.
func LocationPath(id string) string {
	return "/cib/configuration/constraints/rsc_location[@id='" + id + "']"
}

// Orderings returns the ordering constraints.
func Orderings(doc *Document) []*Element { return SectionEntries(doc, "constraints", "rsc_order") }

// ResourceSets returns the resource sets of a constraint.
func ResourceSets(constraint *Element) []*Element { return constraint.SelectElements("resource_set") }

// SetMembers returns the IDs in a resource set. The result is never nil.
func SetMembers(set *Element) []string { return ReferencedIDs(set, "resource_ref") }

// Rules returns the rules that are direct children of e.
func Rules(e *Element) []*Element { return e.SelectElements("rule") }

// Tags returns the entries of the tags section.
func Tags(doc *Document) []*Element { return SectionEntries(doc, "tags", "tag") }

// TagMembers returns the IDs that a tag refers to. The result is never nil.
func TagMembers(tag *Element) []string { return ReferencedIDs(tag, "obj_ref") }

// FencingLevel is an entry of the fencing topology. It selects nodes by Target, by TargetPattern, or by
// TargetAttribute and TargetValue.
type FencingLevel struct {
	Index                        string // a number in a valid CIB
	Devices                      []string
	Target, TargetPattern        string
	TargetAttribute, TargetValue string
}

// FencingLevels returns the fencing topology in document order.
func FencingLevels(doc *Document) []FencingLevel {
	var levels []FencingLevel
	for _, e := range SectionEntries(doc, "fencing-topology", "fencing-level") {
		levels = append(levels, FencingLevel{Index: Value(e, "index"), Devices: strings.Split(Value(e, "devices"), ","),
			Target: Value(e, "target"), TargetPattern: Value(e, "target-pattern"),
			TargetAttribute: Value(e, "target-attribute"), TargetValue: Value(e, "target-value")})
	}
	return levels
}
