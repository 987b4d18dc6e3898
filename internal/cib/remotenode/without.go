package remotenode

import "gpcs/internal/cib"

// Without returns a copy of doc without remote and guest nodes, for scheduling on a cluster that cannot use Pacemaker
// Remote. If those nodes stayed in the CIB, a failing connection would cause its node to be fenced, or its host resource
// or container to be restarted endlessly. Without returns doc itself if no resource uses Pacemaker Remote.
//
// In the copy, the hosts of guest nodes are ordinary resources, and bundles that contained a primitive are unmanaged.
func Without(doc *cib.Document) *cib.Document {
	if len(Find(doc)) == 0 {
		return doc
	}
	doc = doc.Copy()
	for _, n := range Find(doc) {
		switch n.Kind {
		case Link:
			drop(n.element)
		case Bundle:
			unmanageBundle(n.element)
		}
	}
	for _, path := range []string{
		"/cib/configuration//meta_attributes/nvpair[@name='remote-node']",
		"/cib/configuration/nodes/node[@type='remote']",
		"/cib/status/node_state[@remote_node='true']",
		"/cib/status/node_state/lrm/lrm_resources/lrm_resource[@class='ocf' and @provider='pacemaker' and @type='remote']",
	} {
		found, err := doc.XPath(path)
		if err != nil {
			continue // cannot happen: the paths are valid constants
		}
		for _, e := range found {
			e.Parent().RemoveChild(e)
		}
	}
	return doc
}

// drop removes a resource, and any groups and clones that become empty as a result.
func drop(e *cib.Element) {
	parent := e.Parent()
	parent.RemoveChild(e)
	if parent.Tag != "resources" && parent.SelectElement("primitive") == nil && parent.SelectElement("group") == nil {
		drop(parent)
	}
}

// unmanageBundle removes the primitive from a bundle and marks the bundle as unmanaged.
func unmanageBundle(bundle *cib.Element) {
	bundle.RemoveChild(bundle.SelectElement("primitive"))
	for _, set := range bundle.SelectElements("meta_attributes") {
		bundle.RemoveChild(set)
	}
	id := bundle.SelectAttrValue("id", "") + "-left-alone"
	set := cib.NewElement("meta_attributes", "id", id)
	set.AddChild(cib.NewElement("nvpair", "id", id+"-managed", "name", "is-managed", "value", "false"))
	bundle.AddChild(set)
}
