package upgrade

import (
	"slices"

	"gpcs/internal/cib"
)

// upgradeMasters converts each <master> to a promotable clone, and renames the masters attribute of bundles to
// promoted-max.
func upgradeMasters(doc *cib.Document) {
	for _, r := range cib.Resources(doc) {
		switch r.Tag {
		case "master":
			promoteMaster(r)
		case "bundle":
			for _, container := range r.ChildElements() {
				if a := container.SelectAttr("masters"); a != nil {
					a.Key = "promoted-max"
				}
			}
		}
	}
}

// promoteMaster converts a legacy <master> to a promotable clone.
func promoteMaster(e *cib.Element) {
	e.Tag = "clone"
	id := upgradePrefix + "promotable-legacy-" + cib.ID(e) + "-meta_attributes"
	meta := cib.NewElement("meta_attributes", "id", id, "score", "INFINITY")
	meta.AddChild(cib.NewElement("nvpair", "id", id+"-promotable", "name", "promotable", "value", "true"))
	e.InsertChildAt(0, meta)
}

// upgradePings converts each ping node to a member and bans all resources from it.
func upgradePings(doc *cib.Document) {
	for _, n := range findAll(doc.Section("nodes"), "node") {
		kind := n.SelectAttr("type")
		if kind == nil || kind.Value != "ping" {
			continue
		}
		kind.Value = "member"
		name := n.SelectAttrValue("uname", "")
		doc.Section("constraints").AddChild(cib.NewElement("rsc_location", "id", upgradePrefix+"ping-node-ban-"+name,
			"rsc-pattern", ".*", "node", name, "score", "-INFINITY", "resource-discovery", "never"))
	}
}

// removedClasses are the agent classes that Pacemaker 3 no longer supports.
var removedClasses = []string{"nagios", "upstart"}

// dropUnsupported removes the resources that can no longer run, the groups and clones that become empty, and the
// constraints on them. A bundle that contained such a resource is kept, because its container can still run.
func dropUnsupported(doc *cib.Document) {
	section, removed := doc.Section("resources"), map[string]bool{}
	remove := func(e *cib.Element) {
		for _, part := range findAll(e, append([]string{"template"}, cib.ResourceTags...)...) {
			removed[cib.ID(part)] = true
		}
		drop(e)
	}
	for _, t := range section.SelectElements("template") {
		if slices.Contains(removedClasses, t.SelectAttrValue("class", "")) {
			remove(t)
		}
	}
	for _, p := range findAll(section, "primitive") {
		if slices.Contains(removedClasses, p.SelectAttrValue("class", "")) || removed[p.SelectAttrValue("template", "")] {
			remove(p)
		}
	}
	for _, b := range findAll(section, "bundle") {
		if b.SelectElement("rkt") != nil {
			remove(b)
		}
	}
	for _, tag := range []string{"group", "clone"} { // groups first, because a clone can contain one
		for _, e := range findAll(section, tag) {
			if !slices.ContainsFunc(e.ChildElements(), cib.IsResource) {
				remove(e)
			}
		}
	}
	dropTagged(doc, removed)
	dropConstraints(doc, removed)
}

// dropTagged deletes the removed resources from tags. It drops a tag that becomes empty, and adds its ID to removed.
func dropTagged(doc *cib.Document, removed map[string]bool) {
	for _, tag := range findAll(doc.Configuration(), "tag") {
		for _, ref := range tag.SelectElements("obj_ref") {
			if removed[cib.ID(ref)] {
				drop(ref)
			}
		}
		if tag.SelectElement("obj_ref") == nil {
			removed[cib.ID(tag)] = true
			drop(tag)
		}
	}
}

// dropConstraints drops the constraints on removed resources. It also drops a resource set that loses its last
// resource, and a constraint that loses its last set.
func dropConstraints(doc *cib.Document, removed map[string]bool) {
	for _, c := range doc.Section("constraints").ChildElements() {
		names := func(attr string) bool { return removed[c.SelectAttrValue(attr, "")] }
		if slices.ContainsFunc([]string{"rsc", "with-rsc", "first", "then"}, names) {
			drop(c)
			continue
		}
		emptied := false
		for _, set := range c.SelectElements("resource_set") {
			for _, ref := range set.SelectElements("resource_ref") {
				if removed[cib.ID(ref)] {
					set.RemoveChild(ref)
					emptied = emptied || set.SelectElement("resource_ref") == nil
				}
			}
			if emptied && set.SelectElement("resource_ref") == nil {
				c.RemoveChild(set)
			}
		}
		if emptied && c.SelectElement("resource_set") == nil {
			drop(c)
		}
	}
}
