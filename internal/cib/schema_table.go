package cib

import (
	"slices"
	"strconv"
	"strings"
)

// shape describes the allowed content of one element.
//
// Each item of attrs is NAME or NAME:FORM, followed by "!" if the attribute is required. Each item of children is a tag
// followed by a count: "?" for at most one, "!" for exactly one, "+" for at least one, or "*" for any number. The
// suffix "@SINCE-UNTIL" limits an item to a range of schema versions.
type shape struct {
	attrs, children string
	any             bool // any content is allowed
	extraCheck      func(v *validator, e *Element)
}

// enumerations lists the allowed values for each enumerated attribute form.
var enumerations = map[string]string{
	"boolean":   "true false 1 0",
	"action":    "start promote demote stop",
	"role":      "Stopped Started Promoted@3.7 Unpromoted@3.7 Master Slave",
	"kind":      "Optional Mandatory Serialize",
	"discovery": "always never exclusive",
	"loss":      "stop demote fence freeze",
	"nodetype":  "normal@-2.10 member ping@-3.10 remote",
	"onfail":    "ignore block demote@3.4 stop restart standby fence restart-container",
	"ordering":  "group listed",
	"boolop":    "or and",
	"compare":   "lt gt lte gte eq ne defined not_defined",
	"exprtype":  "string integer@3.5 number version",
	"source":    "literal param meta",
	"datetest":  "in_range gt lt date_spec in-range@-3.10",
	"class":     "ocf lsb heartbeat stonith upstart@-3.10 service systemd nagios@-3.10",
	"aclkind":   "read write deny",
}

const (
	calendar  = "id:id! years months monthdays hours minutes seconds yeardays weekyears weeks weekdays days yearsdays"
	container = "image! replicas:integer replicas-per-host:integer masters:integer@-3.10 promoted-max:integer run-command network options"
	agent     = "class:class! provider type! description"
	settings  = "meta_attributes* instance_attributes*"
)

// grammar describes each element of the CIB, as documented in Pacemaker Explained.
var grammar = map[string]shape{
	"cib": {attrs: "validate-with! epoch! num_updates! admin_epoch! crm_feature_set remote-tls-port remote-clear-port " +
		"have-quorum dc-uuid cib-last-written no-quorum-panic:boolean update-origin update-client update-user execution-date " +

		"ignore-dtd@-3.10 dc_uuid@-3.10 generated@-3.10 num_peers@-3.10 ccm_transition@-3.10 last_written@-3.10", children: "configuration! status?"},
	"configuration": {children: "crm_config! nodes! resources! constraints! rsc_defaults? op_defaults? fencing-topology?@1.2 acls?@1.1 tags?@1.3 alerts?@2.5"},
	"status":        {any: true},

	"crm_config":           {children: "cluster_property_set*"},
	"cluster_property_set": {attrs: "id:id! id-ref:ref score:score", children: "rule? nvpair*"},
	"rsc_defaults":         {children: "meta_attributes*"},
	"op_defaults":          {children: "meta_attributes*"},
	"meta_attributes":      {attrs: "id:id! id-ref:ref score:score", children: "rule? nvpair*"},
	"instance_attributes":  {attrs: "id:id! id-ref:ref score:score", children: "rule? nvpair*"},
	"utilization":          {attrs: "id:id! id-ref:ref score:score", children: "rule? nvpair*"},
	"nvpair":               {attrs: "id:id! id-ref:ref name! value", extraCheck: checkPair},

	"nodes": {children: "node*"},
	"node":  {attrs: "id! uname! type:nodetype description score:score", children: "instance_attributes* utilization*"},

	"resources": {children: "primitive* template* group* clone* master*@-3.10 bundle*@2.8"},
	"primitive": {attrs: "id:id! class:class provider type template:ref description",
		children: settings + " operations? utilization*", extraCheck: checkPrimitive},
	"template":   {attrs: "id:id! " + agent, children: settings + " operations? utilization*", extraCheck: checkProvider},
	"group":      {attrs: "id:id! description", children: settings + " primitive+"},
	"clone":      {attrs: "id:id! description", children: settings + " primitive? group?", extraCheck: checkOneResource},
	"master":     {attrs: "id:id! description", children: settings + " primitive? group?", extraCheck: checkOneResource},
	"operations": {attrs: "id:id id-ref:ref", children: "op*"},
	"op": {attrs: "id:id! name! interval! description start-delay interval-origin timeout enabled:boolean record-pending:boolean " +
		"role:role on-fail:onfail requires@-2.10 prereq@-1.0 disabled:boolean@-1.0", children: settings},
	"bundle": {attrs: "id:id! description", children: settings + " docker? podman?@2.10 rkt?@-3.10 network? storage? primitive?",
		extraCheck: checkContainer},
	"docker":          {attrs: container},
	"podman":          {attrs: container},
	"rkt":             {attrs: container},
	"network":         {attrs: "id:id ip-range-start control-port:integer host-interface host-netmask:integer add-host:boolean", children: "port-mapping*"},
	"port-mapping":    {attrs: "id:id! port:integer internal-port:integer range"},
	"storage":         {children: "storage-mapping*"},
	"storage-mapping": {attrs: "id:id! source-dir source-dir-root target-dir! options"},

	"constraints": {children: "rsc_location* rsc_colocation* rsc_order* rsc_ticket*@1.1"},
	"rsc_location": {attrs: "id:id! rsc:ref rsc-pattern@2.2 role:role score:score score-attribute@-1.3 score-attribute-mangle@-1.3 " +
		"node resource-discovery:discovery@2.2 domain@-1.3", children: "resource_set* rule*@-3.10 rule?@4.0 lifetime?@-3.10", extraCheck: checkLocation},
	"rsc_colocation": {attrs: "id:id! rsc:ref with-rsc:ref rsc-role:role with-rsc-role:role node-attribute score:score " +
		"score-attribute@-2.10 score-attribute-mangle@-2.10 influence@3.5", children: "resource_set* lifetime?@-3.10",
		extraCheck: requireAttrsOrSets("rsc", "with-rsc")},
	"rsc_order": {attrs: "id:id! first:ref then:ref first-action:action then-action:action symmetrical:boolean " +
		"require-all:boolean score:score kind:kind", children: "resource_set* lifetime?@-3.10", extraCheck: requireAttrsOrSets("first", "then")},
	"rsc_ticket": {attrs: "id:id! rsc:ref rsc-role:role ticket! loss-policy:loss", children: "resource_set*", extraCheck: requireAttrsOrSets("rsc")},
	"resource_set": {attrs: "id:id! id-ref:ref sequential:boolean require-all:boolean ordering:ordering action:action role:role " +
		"score:score kind:kind", children: "resource_ref*"},
	"resource_ref": {attrs: "id:ref!"},
	"lifetime":     {children: "rule+"},

	"rule": {attrs: "id:id! id-ref:ref boolean-op:boolop role score:score score-attribute",
		children: "expression* date_expression* rule* rsc_expression*@3.4 op_expression*@3.4", extraCheck: checkRule},
	"expression":      {attrs: "id:id! attribute! operation:compare! value type:exprtype value-source:source"},
	"date_expression": {attrs: "id:id! operation:datetest! start end", children: "duration? date_spec?"},
	"duration":        {attrs: calendar + " moon"},
	"date_spec":       {attrs: calendar + " moon@-3.10"},
	"rsc_expression":  {attrs: "id:id! class provider type"},
	"op_expression":   {attrs: "id:id! name! interval"},

	"fencing-topology": {children: "fencing-level*"},
	"fencing-level":    {attrs: "id:id! target target-pattern target-attribute target-value index:integer! devices!", extraCheck: checkLevel},

	"acls":           {children: "acl_target*@2.0 acl_group*@2.0 acl_role* acl_user*@-1.3"},
	"acl_target":     {attrs: "id! name@3.8", children: "role*"},
	"acl_group":      {attrs: "id! name@3.8", children: "role*"},
	"role":           {attrs: "id:ref!"},
	"acl_role":       {attrs: "id:id! description", children: "acl_permission*@2.0 read*@-1.3 write*@-1.3 deny*@-1.3"},
	"acl_user":       {attrs: "id!", children: "role_ref* read* write* deny*"},
	"role_ref":       {attrs: "id:ref!"},
	"acl_permission": {attrs: "id:id! kind:aclkind! xpath reference:ref object-type attribute description", extraCheck: checkPermission},
	"read":           {attrs: "id:id! tag ref:ref xpath attribute"},
	"write":          {attrs: "id:id! tag ref:ref xpath attribute"},
	"deny":           {attrs: "id:id! tag ref:ref xpath attribute"},

	"tags":    {children: "tag*"},
	"tag":     {attrs: "id:id!", children: "obj_ref+"},
	"obj_ref": {attrs: "id!"},

	"alerts":            {children: "alert*"},
	"alert":             {attrs: "id:id! description path!", children: settings + " select? recipient*"},
	"recipient":         {attrs: "id:id! description value!", children: settings},
	"select":            {children: "select_attributes? select_fencing? select_nodes? select_resources?"},
	"select_attributes": {children: "attribute*"},
	"attribute":         {attrs: "id:id! name!"},
	"select_fencing":    {}, "select_nodes": {}, "select_resources": {},
}

// countChildren returns the number of children of e that have one of the tags.
func countChildren(e *Element, tags ...string) (n int) {
	for _, t := range e.Child {
		if c, ok := t.(*Element); ok && slices.Contains(tags, c.Tag) {
			n++
		}
	}
	return n
}

func checkPrimitive(v *validator, e *Element) {
	switch {
	case has(e, "template") && (has(e, "class") || has(e, "type")):
		v.addViolation(e, "template cannot be combined with class or type")
	case has(e, "template"):
	case !has(e, "class") || !has(e, "type"):
		v.addViolation(e, "requires either the attributes class and type, or template")
	default:
		checkProvider(v, e)
	}
}

func checkProvider(v *validator, e *Element) {
	if ocf := e.SelectAttrValue("class", "") == "ocf"; ocf != has(e, "provider") && has(e, "class") {
		v.addViolation(e, "provider is required for class ocf and not allowed for other classes")
	}
}

func checkOneResource(v *validator, e *Element) {
	if countChildren(e, "primitive", "group") != 1 {
		v.addViolation(e, "must contain exactly one <primitive> or one <group>")
	}
}

func checkContainer(v *validator, e *Element) {
	if countChildren(e, "docker", "podman", "rkt") != 1 {
		v.addViolation(e, "must contain exactly one of <docker>, <podman> and <rkt>")
	}
}

func checkLocation(v *validator, e *Element) {
	sets := countChildren(e, "resource_set") > 0
	if which := has(e, "rsc") || has(e, "rsc-pattern"); which == sets {
		v.addViolation(e, "requires either the attribute rsc or rsc-pattern, or a <resource_set>")
	}
	rules := countChildren(e, "rule") > 0
	direct := has(e, "node") && (has(e, "score") || has(e, "score-attribute") || has(e, "score-attribute-mangle"))
	if direct == rules || !direct && (has(e, "node") || has(e, "score")) && v.schema >= 102 {
		v.addViolation(e, "requires either the attributes node and score, or a <rule>")
	}
}

// requireAttrsOrSets returns a check that a constraint has either all the named attributes or resource sets, but not
// both.
func requireAttrsOrSets(names ...string) func(v *validator, e *Element) {
	return func(v *validator, e *Element) {
		given := 0
		for _, name := range names {
			if has(e, name) {
				given++
			}
		}
		if sets := countChildren(e, "resource_set") > 0; sets && given > 0 || !sets && given < len(names) {
			v.addViolation(e, "requires either %s, or a <resource_set>", strings.Join(names, " and "))
		}
	}
}

// schema4 is the number of pacemaker-4.0.
const schema4 = 400

// checkPair applies the limits that schema 4.0 puts on an nvpair.
func checkPair(v *validator, e *Element) {
	switch {
	case v.schema < schema4:
	case has(e, "id-ref"):
		if has(e, "id") || has(e, "name") || has(e, "value") {
			v.addViolation(e, "id-ref cannot be combined with id, name or value")
		}
	case !has(e, "value"):
		v.addViolation(e, "missing attribute value")
	case RemovedInSchema4(e):
		v.addAttrViolation(e, "name", "%s=%s is not supported from schema pacemaker-4.0 on", Value(e, "name"), Value(e, "value"))
	}
}

// RemovedInSchema4 reports whether schema 4.0 forbids an nvpair by its name or value. pair must be in a set.
func RemovedInSchema4(pair *Element) bool {
	set, name := pair.Parent(), Value(pair, "name")
	switch name {
	case "crmd-finalization-timeout", "crmd-integration-timeout", "crmd-transition-delay", "remove-after-stop":
		return IsTag(set, PropertySet)
	case "stonith-action":
		return IsTag(set, PropertySet) && Value(pair, "value") == "poweroff"
	case "can_fail", "role_after_failure":
		return IsTag(set, MetaAttributes) && IsTag(set.Parent(), "op", "op_defaults")
	case "restart-type":
		return IsTag(set, MetaAttributes) && (IsTag(set.Parent(), "template", "rsc_defaults") || IsTag(set.Parent(), ResourceTags...))
	}
	return false
}

func checkRule(v *validator, e *Element) {
	if len(e.ChildElements()) == 0 && !has(e, "id-ref") {
		v.addViolation(e, "must contain an expression")
	}
}

func checkLevel(v *validator, e *Element) {
	ways := 0
	for _, name := range []string{"target", "target-pattern", "target-attribute"} {
		if has(e, name) {
			ways++
		}
	}
	if ways != 1 {
		v.addViolation(e, "requires exactly one of target, target-pattern and target-attribute")
	}
	if n, err := strconv.Atoi(strings.TrimSpace(Value(e, "index"))); v.schema >= schema4 && has(e, "index") && (err != nil || n < 1 || n > 9) {
		v.addAttrViolation(e, "index", "index is '%s', use a number from 1 to 9", Value(e, "index"))
	}
}

func checkPermission(v *validator, e *Element) {
	ways := 0
	for _, name := range []string{"xpath", "reference", "object-type"} {
		if has(e, name) {
			ways++
		}
	}
	if ways != 1 {
		v.addViolation(e, "requires exactly one of xpath, reference and object-type")
	}
}
