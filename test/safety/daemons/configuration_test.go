package daemons

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/test/safety/oracle"
)

// configuration is a CIB, with the administrator's settings in a form that can be compared.
type configuration struct {
	doc      *cib.Document
	settings map[setting]string
}

// setting identifies a value in a configuration. It omits the generated IDs of attribute sets and operations.
type setting struct {
	section string // such as "resources"
	owner   string // the ID of the resource, constraint or other element, or the name of the node
	name    string
}

// automaticProperties lists the properties that the cluster writes.
var automaticProperties = []string{"dc-version", "cluster-infrastructure", "cluster-name", "have-watchdog", "last-lrm-refresh"}

// parseConfiguration returns nil if text is not a CIB.
func parseConfiguration(text []byte) *configuration {
	doc, err := cib.Parse(text)
	if err != nil {
		return nil
	}
	c := &configuration{doc, map[setting]string{}}
	for _, section := range doc.Configuration().ChildElements() {
		c.addChildren(section.Tag, "", section)
	}
	return c
}

// storedConfiguration returns the CIB on a node's disk, or nil.
func storedConfiguration(n *node) *configuration {
	text, _ := store.Newest(filepath.Dir(n.Root().CIB()))
	return parseConfiguration(text)
}

func (c *configuration) addChildren(section, owner string, parent *cib.Element) {
	previous := ""
	for _, e := range parent.ChildElements() {
		value := func(name string) string { return e.SelectAttrValue(name, "") }
		switch {
		case e.Tag == "nvpair":
			isScore := strings.HasPrefix(strings.TrimPrefix(value("name"), "replaced-"), "master-")
			if !isScore && !slices.Contains(automaticProperties, value("name")) {
				c.settings[setting{section, owner, value("name")}] = value("value")
			}
		case e.Tag == "op":
			name := "op " + value("name") + " " + value("interval") + " " + value("role")
			c.settings[setting{section, owner, name}] = attributesOf(e)
		case e.Tag == "node":
			c.addChildren(section, value("uname"), e)
		case e.Tag == "operations" || strings.HasSuffix(e.Tag, "_attributes") || e.Tag == "cluster_property_set" || e.Tag == "utilization":
			c.addChildren(section, owner, e)
		case section == "constraints" && owner != "":
			c.settings[setting{section, owner, "content"}] += attributesOf(e)
			c.addChildren(section, owner, e)
		default:
			position := ""
			if parent.Tag == "group" || parent.Tag == "clone" {
				position, previous = " in "+owner+" after "+previous, cib.ID(e)
			}
			c.settings[setting{section, cib.ID(e), e.Tag}] = attributesOf(e) + position
			c.addChildren(section, cib.ID(e), e)
		}
	}
}

// attributesOf returns the attributes of an element, except for generated IDs and descriptions.
func attributesOf(e *cib.Element) string {
	var list []string
	for _, a := range e.Attr {
		if a.Key != "description" && (a.Key != "id" || e.Tag == "resource_ref") {
			list = append(list, a.Key+"="+a.Value)
		}
	}
	slices.Sort(list)
	return "[" + strings.Join(list, " ") + "]"
}

// changed returns the settings in which two configurations differ.
func (c *configuration) changed(other *configuration) (list []setting) {
	all := maps.Clone(c.settings)
	maps.Copy(all, other.settings)
	for s := range all {
		if c.settings[s] != other.settings[s] {
			list = append(list, s)
		}
	}
	slices.SortFunc(list, func(a, b setting) int { return cmp.Or(cmp.Compare(a.owner, b.owner), cmp.Compare(a.name, b.name)) })
	return list
}

// find returns the element with an ID in a section, or nil.
func (c *configuration) find(section, id string) (found *cib.Element) {
	walk(c.doc.Section(section), func(e *cib.Element) {
		if cib.ID(e) == id {
			found = e
		}
	})
	return found
}

func walk(e *cib.Element, visit func(*cib.Element)) {
	visit(e)
	for _, child := range e.ChildElements() {
		walk(child, visit)
	}
}

// primitives returns the primitives that a resource consists of.
func (c *configuration) primitives(id string) (ids []string) {
	if top := c.find("resources", id); top != nil {
		walk(top, func(e *cib.Element) {
			if e.Tag == "primitive" {
				ids = append(ids, cib.ID(e))
			}
		})
	}
	return ids
}

// constrained returns the primitives that a constraint refers to.
func (c *configuration) constrained(id string) (ids []string) {
	if constraint := c.find("constraints", id); constraint != nil {
		walk(constraint, func(e *cib.Element) {
			for _, name := range []string{"rsc", "with-rsc", "first", "then", "id"} {
				if ref := e.SelectAttrValue(name, ""); ref != "" && (name != "id" || e.Tag == "resource_ref") {
					ids = append(ids, c.primitives(ref)...)
				}
			}
		})
	}
	return ids
}

// scopeOfChange returns what the change from old to c may make the cluster do.
func (c *configuration) scopeOfChange(old *configuration) (scope oracle.Scope) {
	for _, s := range c.changed(old) {
		value := c.settings[s]
		switch {
		case (s.name == "maintenance" || s.name == "maintenance-mode") && isTrue(value), s.name == "is-managed" && value == "false":
		case s.section == "resources":
			scope.Resources = slices.Concat(scope.Resources, c.primitives(s.owner), old.primitives(s.owner))
		case s.section == "constraints":
			scope.Resources = slices.Concat(scope.Resources, c.constrained(s.owner), old.constrained(s.owner))
		case s.section == "nodes" && s.name != "maintenance":
			scope.Nodes = append(scope.Nodes, s.owner)
		case slices.Contains([]string{"nodes", "crm_config", "rsc_defaults", "op_defaults"}, s.section):
			scope.Everything = true // this includes the end of a maintenance, during which anything may have changed
		}
	}
	return scope
}

// describe returns the primitives and their dependencies.
func (c *configuration) describe() (list []oracle.Resource) {
	byName := map[string]*oracle.Resource{}
	walk(c.doc.Section("resources"), func(e *cib.Element) {
		if id := cib.ID(e); e.Tag == "primitive" {
			isClone := e.Parent().Tag == "clone" || e.Parent().Parent().Tag == "clone"
			byName[id] = &oracle.Resource{Name: id, IsExclusive: !isClone, IsAddress: isVirtualIP(id),
				Guest: c.settings[setting{"resources", id, "remote-node"}]}
			byName[oracle.Promoted(id)] = &oracle.Resource{Name: oracle.Promoted(id), IsExclusive: true}
		}
	})
	depend := func(dependents, primaries []string, isOrdered bool) {
		for _, id := range dependents {
			if r := byName[id]; isOrdered {
				r.After = append(r.After, primaries...)
			} else {
				r.With = append(r.With, primaries...)
			}
		}
	}
	walk(c.doc.Section("resources"), func(e *cib.Element) {
		members := c.primitives(cib.ID(e))
		for i := 1; e.Tag == "group" && i < len(members); i++ {
			depend(members[i:i+1], members[:i], true)
			depend(members[i:i+1], members[i-1:i], false)
		}
	})
	for _, e := range c.doc.Section("constraints").ChildElements() {
		value := func(name string) string { return e.SelectAttrValue(name, "") }
		inRole := func(id string, isPromoted bool) []string {
			ids := c.primitives(id)
			for i := 0; isPromoted && i < len(ids); i++ {
				ids[i] = oracle.Promoted(ids[i])
			}
			return ids
		}
		switch {
		case e.SelectElement("resource_set") != nil:
			depend(c.constrained(cib.ID(e)), c.constrained(cib.ID(e)), false)
		case e.Tag == "rsc_colocation":
			depend(c.primitives(value("rsc")), inRole(value("with-rsc"), value("with-rsc-role") == "Promoted"), false)
		case e.Tag == "rsc_order":
			isStrict := value("kind") != "Optional" && value("symmetrical") != "false"
			depend(c.primitives(value("then")), inRole(value("first"), value("first-action") == "promote"), isStrict)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		list = append(list, *byName[name])
	}
	c.markReleased(list)
	return list
}

func isTrue(value string) bool { return value == "true" || value == "on" }

// isInMaintenance reports whether a node or the whole cluster is in maintenance.
func (c *configuration) isInMaintenance(n *node) bool {
	return isTrue(c.settings[setting{"nodes", n.Name, "maintenance"}]) || isTrue(c.settings[setting{"crm_config", "", "maintenance-mode"}])
}

func (c *configuration) isInStandby(n *node) bool {
	return isTrue(c.settings[setting{"nodes", n.Name, "standby"}])
}

// manages reports whether the cluster may act on a resource on a node.
func (c *configuration) manages(rsc string, n *node) bool {
	e := c.find("resources", rsc)
	for parent := e; parent != nil && cib.IsResource(parent); parent = parent.Parent() {
		if c.settings[setting{"resources", cib.ID(parent), "is-managed"}] == "false" {
			return false
		}
	}
	return e != nil && !c.isInMaintenance(n)
}

// responses returns the values of on-fail that the operations of a resource have.
func (c *configuration) responses(rsc string) (values []string) {
	if e := c.find("resources", rsc); e != nil {
		for _, op := range e.FindElements("operations/op[@on-fail]") {
			values = append(values, op.SelectAttrValue("on-fail", ""))
		}
	}
	return values
}
