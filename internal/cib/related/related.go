// Package related finds the resources that are tied to each other.
package related

import (
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// Sets is a union-find structure that partitions resources into sets of related ones. Resources are related if
// they belong to the same group, clone or bundle, or share an ordering or colocation constraint. The virtual IP of an application is not
// related to the clones among whose running instances it moves; see floats.
type Sets struct {
	parent  map[string]string // another member of the same set, or "" for the root
	bundles []string
}

// Root returns the ID that represents the set of a resource, a clone instance, or an implicit resource of a bundle.
func (r Sets) Root(id string) string {
	id, _, _ = strings.Cut(id, ":")
	if r.parent[id] == "" {
		for _, b := range r.bundles {
			if strings.HasPrefix(id, b+"-") {
				id = b
			}
		}
	}
	top := id
	for r.parent[top] != "" {
		top = r.parent[top]
	}
	for id != top { // path compression
		id, r.parent[id] = r.parent[id], top
	}
	return top
}

func (r Sets) join(a, b string) {
	if a, b = r.Root(a), r.Root(b); a != b {
		r.parent[a] = b
	}
}

// Of returns the sets of a configuration.
func Of(doc *cib.Document) Sets {
	r := Sets{parent: map[string]string{}}
	read, named := option.NewReader(doc), map[string]bool{}
	checks := healthChecks(read, doc)
	for _, e := range cib.Constraints(doc) {
		if cib.IsTag(e, "rsc_order", "rsc_colocation") {
			c := cib.ReadConstraint(e)
			if len(checks) > 0 && floats(read, c, checks) {
				continue
			}
			ids := c.NamedIDs()
			for _, set := range cib.ResourceSets(e) {
				ids = append(ids, cib.SetMembers(read.Deref(set))...)
			}
			for _, id := range ids {
				named[id] = true
				r.join(id, "constraint "+c.ID)
			}
		}
	}
	for _, e := range cib.TopResources(doc) {
		r.addResource(e, named)
	}
	for _, tag := range cib.Tags(doc) {
		if id := cib.ID(tag); named[id] {
			for _, member := range cib.TagMembers(tag) {
				r.join(member, id)
			}
		}
	}
	return r
}

func metaOf(read *option.Reader, e *cib.Element, name string) string {
	return read.Inherited(e, cib.MetaAttributes, read.At(0)).Get(name)
}

// healthChecks returns the set of the checks that test a primitive.
func healthChecks(read *option.Reader, doc *cib.Document) map[string]bool {
	if !cib.ContainsPair(doc.Find("resources"), option.HealthCheck) {
		return nil
	}
	checks := map[string]bool{}
	for _, p := range cib.AllPrimitives(doc) {
		checks[metaOf(read, p, option.HealthCheck)] = true
	}
	delete(checks, "")
	return checks
}

// floats reports whether a constraint only keeps the virtual IP of an application on the nodes of its unit or its web server, or stops the
// address first if both stop anyway. The check moves such an address without an action of the clone, so the address need not wait for one.
func floats(read *option.Reader, c cib.Constraint, healthChecks map[string]bool) bool {
	addressID, cloneID := c.Resource, c.With
	if c.XML.Tag == "rsc_order" {
		if addressID, cloneID = c.First, c.Then; c.Kind.Text != "Optional" || c.FirstAction.Text != "stop" {
			return false
		}
	}
	address, clone := read.Find(addressID), read.Find(cloneID)
	if address == nil || clone == nil {
		return false
	}
	merged, _ := read.Primitive(address)
	isLoneAddress := address.Tag == "primitive" && address.Parent().Tag == "resources" && cib.AgentOf(merged).Has(trait.VirtualIP)
	check := metaOf(read, address, option.FollowCheck)
	return isLoneAddress && healthChecks[check] && servesOnAllNodes(read, clone, check)
}

// servesOnAllNodes reports whether e is an anonymous clone of the unit that check tests, or of a web server.
func servesOnAllNodes(read *option.Reader, e *cib.Element, check string) bool {
	p := e.SelectElement("primitive")
	if e.Tag != "clone" || p == nil {
		return false
	}
	merged, _ := read.Primitive(p)
	meta := func(name string) string { return metaOf(read, p, name) }
	isAnonymous := !value.True(meta("promotable")) && !value.True(meta("globally-unique")) && meta("clone-max") != "1"
	isServer := meta(option.HealthCheck) == check || cib.AgentOf(merged).Has(trait.WebServer)
	return isAnonymous && isServer && meta("requires") == ""
}

// addResource joins a resource with its children, and with its template if a constraint refers to the template. named
// holds the IDs that constraints refer to.
func (r *Sets) addResource(e *cib.Element, named map[string]bool) {
	id := cib.ID(e)
	if e.Tag == "bundle" {
		r.bundles = append(r.bundles, id)
	}
	if template := cib.TemplateID(e); named[template] {
		r.join(id, template)
	}
	for _, member := range cib.Members(e) {
		r.join(cib.ID(member), id)
		r.addResource(member, named)
	}
}
