package migration

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// checkTransientAttributes adds the findings for everything that depends on transient node attributes. Stopping the
// cluster discards them, and only an agent or an administrator sets them again.
func (m *Result) checkTransientAttributes(doc *cib.Document) {
	const refuses = "'gpcs migrate next' keeps maintenance mode on while that would stop or move a resource"
	users, setters := transientAttributeUsers(doc), attributeSetters(doc)
	for _, name := range slices.Sorted(maps.Keys(users)) {
		text, advice := "is not a permanent attribute, so any value is lost when the cluster stops", "set it again before maintenance mode ends"
		if setter, known := setters[name]; known {
			text = "is set by '" + setter + "', and is lost when the cluster stops"
			advice = "check with 'pcs status --full' that it is set again before maintenance mode ends"
		}
		m.add(Differs, "TRANSIENT_ATTRIBUTE", "node attribute "+name, text+". It affects "+strings.Join(users[name], ", "), advice+". "+refuses)
	}
	if ids := promotableResources(doc); len(ids) > 0 {
		m.add(Differs, "PROMOTION_SCORES", "promotion scores of "+report.Quote(ids),
			"are lost when the cluster stops, unless they are permanent. If the agent sets no score in a probe, the promoted instance is demoted",
			"note the scores in 'pcs status --full', so that you can set them again. "+refuses)
	}
	if strategy := option.Read(doc, 0).Choice("node-health-strategy"); strategy != "none" {
		m.add(Differs, "HEALTH_ATTRIBUTES", "node-health-strategy="+strategy,
			"depends on the #health attributes, which are lost when the cluster stops. An unhealthy node counts as healthy until they are set again", "")
	}
}

// transientAttributeUsers returns, for each node attribute that may be transient, the parts of the configuration that
// read it. An attribute is taken to be permanent if the nodes section sets it and nothing is known to override it.
func transientAttributeUsers(doc *cib.Document) map[string][]string {
	users := map[string][]string{}
	use := func(name string, e *cib.Element) {
		if user := describeOwner(e); name != "" && !ophistory.IsInternalAttribute(name) && !slices.Contains(users[name], user) {
			users[name] = append(users[name], user)
		}
	}
	read := option.NewReader(doc)
	for _, e := range doc.Configuration().FindElements(".//rule") {
		if rule := read.Deref(e); rule != nil {
			for _, name := range append(cib.TestedAttributes(rule), cib.Value(rule, "score-attribute")) {
				use(name, e)
			}
		}
	}
	for _, e := range doc.Section("constraints").SelectElements("rsc_colocation") {
		use(cib.Value(e, "node-attribute"), e)
	}
	overridden := attributeSetters(doc)
	for _, state := range cib.NodeStates(doc) {
		for _, pair := range cib.Transient(state) {
			overridden[cib.Name(pair)] = ""
		}
	}
	for _, node := range cib.Nodes(doc) {
		for name := range nvpairs(node, "instance_attributes") {
			if _, isTransient := overridden[name]; !isTransient {
				delete(users, name)
			}
		}
	}
	return users
}

// describeOwner names the constraint, resource or section that contains e.
func describeOwner(e *cib.Element) string {
	for ; e.Parent() != nil && e.Parent().Tag != "configuration"; e = e.Parent() {
		if e.Parent().Tag == "constraints" {
			c := cib.ReadConstraint(e)
			return "constraint '" + c.ID + "' of " + cmp.Or(report.Quote(c.NamedIDs()), "the resources that match '"+c.Pattern+"'")
		}
		if cib.IsResource(e) || e.Tag == "template" || e.Tag == "alert" {
			return e.Tag + " '" + cib.ID(e) + "'"
		}
	}
	return "the section " + e.Tag
}

// attributeSetters returns, by attribute name, the resources whose agents are known to set a transient attribute.
func attributeSetters(doc *cib.Document) map[string]string {
	setters, read := map[string]string{}, option.NewReader(doc)
	for _, e := range cib.AllPrimitives(doc) {
		r, _ := read.Primitive(e)
		if agent := cib.AgentOf(r); agent == trait.Ping || agent == trait.Attribute || agent == trait.Ethmonitor {
			params := nvpairs(r, "instance_attributes")
			setters[agent.NodeAttribute(cib.ID(e), func(name string) string { return params[name] })] = cib.ID(e)
		}
	}
	return setters
}

func promotableResources(doc *cib.Document) (ids []string) {
	for _, r := range cib.TopResources(doc) {
		isPromotable := r.Tag == "master" || value.True(nvpairs(r, "meta_attributes")["promotable"])
		for _, container := range r.ChildElements() { // a bundle has the limit on its container element
			isPromotable = isPromotable || model.Amount(cmp.Or(cib.Value(container, "promoted-max"), cib.Value(container, "masters"))) > 0
		}
		if isPromotable {
			ids = append(ids, cib.ID(r))
		}
	}
	return ids
}
