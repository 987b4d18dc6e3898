package configfile

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

// form specifies how the child elements of a field are represented in YAML.
type form int

const (
	formList  form = iota // a list of mappings
	formOne               // one mapping
	formNamed             // a mapping from the name of each child to the child
	formIDs               // a list of the children's IDs
	formSets              // a name-value mapping if there is only one plain set, otherwise like formList
	formPairs             // a mapping of names to values
)

// field describes a YAML key whose value holds the child elements of a CIB element.
type field struct {
	key  string
	form form
	// tags are the tags of the children. If there are several, the key "type" selects one.
	tags []string
	// wrapper is the tag of an element between the parent and the children, such as <operations>.
	wrapper string
}

func children(key string, f form, tags ...string) field { return field{key: key, form: f, tags: tags} }

func (f field) in(wrapper string) field {
	f.wrapper = wrapper
	return f
}

var (
	params      = children("params", formSets, "instance_attributes")
	meta        = children("meta", formSets, "meta_attributes")
	utilization = children("utilization", formSets, "utilization")
	operations  = children("operations", formList, "op").in("operations")
	rules       = children("rules", formList, "rule")
	sets        = children("sets", formList, "resource_set")
	aclRoles    = children("roles", formIDs, "role")

	setFields = []field{rules, children("values", formPairs, "nvpair"), children("pairs", formList, "nvpair")}
)

// vocabulary lists the fields of each element that has children, in the order in which they are exported.
var vocabulary = map[string][]field{
	"configuration": {
		children("properties", formSets, cib.PropertySet).in("crm_config"),
		children("resource-defaults", formSets, "meta_attributes").in("rsc_defaults"),
		children("operation-defaults", formSets, "meta_attributes").in("op_defaults"),
		children("nodes", formNamed, "node").in("nodes"),
		children("resources", formNamed, "primitive", "group", "clone", "bundle", "template", "master").in("resources"),
		children("constraints", formNamed, "rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket").in("constraints"),
		children("fencing-levels", formList, "fencing-level").in("fencing-topology"),
		children("tags", formNamed, "tag").in("tags"),
		children("alerts", formNamed, "alert").in("alerts"),
		children("acls", formOne, "acls"),
	},
	cib.PropertySet: setFields, "instance_attributes": setFields, "meta_attributes": setFields, "utilization": setFields,

	"node":      {children("attributes", formSets, "instance_attributes"), utilization},
	"primitive": {params, meta, utilization, operations},
	"template":  {params, meta, utilization, operations},
	"op":        {params, meta},
	"group":     {params, meta, children("resources", formNamed, "primitive")},
	"clone":     {params, meta, children("resources", formNamed, "primitive", "group")},
	"master":    {params, meta, children("resources", formNamed, "primitive", "group")},
	"bundle": {
		params, meta, children("docker", formOne, "docker"), children("podman", formOne, "podman"),
		children("rkt", formOne, "rkt"), children("network", formOne, "network"),
		children("storage", formList, "storage-mapping").in("storage"), children("resources", formNamed, "primitive"),
	},
	"network": {children("ports", formList, "port-mapping")},

	"rsc_location": {sets, rules}, "rsc_colocation": {sets}, "rsc_order": {sets}, "rsc_ticket": {sets},
	"resource_set": {children("resources", formIDs, "resource_ref")},
	"rule": {
		children("expressions", formList, "expression"), children("dates", formList, "date_expression"),
		children("agents", formList, "rsc_expression"), children("operations", formList, "op_expression"), rules,
	},
	"date_expression": {children("duration", formOne, "duration"), children("date-spec", formOne, "date_spec")},

	"tag":       {children("members", formIDs, "obj_ref")},
	"alert":     {params, meta, children("select", formOne, "select"), children("recipients", formList, "recipient")},
	"recipient": {params, meta},
	"select": {
		children("nodes", formOne, "select_nodes"), children("fencing", formOne, "select_fencing"),
		children("resources", formOne, "select_resources"), children("attributes", formOne, "select_attributes"),
	},
	"select_attributes": {children("only", formList, "attribute")},
	"acls": {
		children("roles", formNamed, "acl_role"), children("users", formNamed, "acl_target"),
		children("groups", formNamed, "acl_group"),
	},
	"acl_role": {children("permissions", formList, "acl_permission")}, "acl_target": {aclRoles}, "acl_group": {aclRoles},
}

// Special YAML keys that do not map directly to an XML attribute or child element.
const (
	keyType  = "type"  // selects one of a field's tags; a resource without it is a primitive
	keyAgent = "agent" // class, provider and type of a primitive or template
	keyWhen  = "when"  // the conditions of a rule, in the syntax of pcs
)

// typeName returns the value of the key "type" for a tag.
func typeName(tag string) string { return strings.TrimPrefix(tag, "rsc_") }

// nameAttribute returns the attribute whose value is the key of an element in a formNamed field.
func nameAttribute(tag string) string {
	if tag == "node" {
		return "uname"
	}
	return "id"
}

func hasAgent(tag string) bool { return tag == "primitive" || tag == "template" }

// attributeKeys returns the attributes that the mapping of an element may contain. named is true if the element's name
// is the key of the mapping.
func attributeKeys(tag string, named bool) []string {
	return slices.DeleteFunc(cib.AttributeNames(tag), func(name string) bool {
		return named && name == nameAttribute(tag) || hasAgent(tag) && (name == "class" || name == "type")
	})
}

// maintainedProperties are the cluster properties that the cluster sets itself.
var maintainedProperties = []string{
	"dc-version", "cluster-infrastructure", "last-lrm-refresh", "cluster-name", "have-watchdog",
}

// IsMaintained reports whether the cluster sets a property itself.
func IsMaintained(property string) bool {
	return slices.Contains(maintainedProperties, property) || dbrecord.IsName(property)
}

func isMaintainedPair(e *cib.Element) bool {
	return e.Tag == "nvpair" && e.Parent().Tag == cib.PropertySet && IsMaintained(attr(e, "name"))
}

func attr(e *cib.Element, name string) string { return e.SelectAttrValue(name, "") }

// walk calls visit for e and all its descendants, parents first.
func walk(e *cib.Element, visit func(*cib.Element)) {
	visit(e)
	for _, child := range e.ChildElements() {
		walk(child, visit)
	}
}
