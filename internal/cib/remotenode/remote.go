// Package remotenode handles the parts of the CIB that involve Pacemaker Remote, which runs agents on hosts and in
// containers that are not cluster members. It finds remote nodes, guest nodes and bundles with a primitive, and builds
// the operations that update their status entries. It can also remove them from a CIB, so that the other resources can
// be scheduled without them.
package remotenode

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// Kind says how a resource uses Pacemaker Remote.
type Kind int

// The kinds of resources that use Pacemaker Remote.
const (
	Link   Kind = iota // an ocf:pacemaker:remote resource
	Guest              // a resource with the meta attribute remote-node
	Bundle             // a bundle that contains a primitive
)

// Use is a resource that uses Pacemaker Remote.
type Use struct {
	Kind     Kind
	Resource string // resource ID
	element  *cib.Element
}

// Find returns the resources that use Pacemaker Remote, in document order.
func Find(doc *cib.Document) []Use {
	section := doc.Find("resources")
	if section == nil || !mayUseRemote(section) {
		return nil
	}
	reader := option.NewReader(doc)
	var found []Use
	var walk func(parent *cib.Element)
	walk = func(parent *cib.Element) {
		for _, e := range parent.ChildElements() {
			switch id := e.SelectAttrValue("id", ""); e.Tag {
			case "group", "clone", "master":
				walk(e)
			case "bundle":
				if e.SelectElement("primitive") != nil {
					found = append(found, Use{Bundle, id, e})
				}
			case "primitive":
				whole, _ := reader.Primitive(e)
				if isConnection(whole) {
					found = append(found, Use{Link, id, e})
				} else if reader.Inherited(e, cib.MetaAttributes, anyTime).Get(guestNode) != "" {
					found = append(found, Use{Guest, id, e})
				}
			}
		}
	}
	walk(section)
	return found
}

// guestNode is the meta attribute that makes a resource the host of a guest node.
const guestNode = "remote-node"

// anyTime treats every rule as true, so that settings which apply only at certain times are included.
func anyTime(*cib.Element) bool { return true }

// mayUseRemote reports whether anything in e could involve Pacemaker Remote. It is a cheap test that avoids the full
// search for most configurations.
func mayUseRemote(e *cib.Element) bool {
	for _, t := range e.Child {
		if k, ok := t.(*cib.Element); ok && (k.Tag == "bundle" || k.Tag == "nvpair" && k.SelectAttrValue("name", "") == guestNode ||
			k.SelectAttrValue("type", "") == "remote" || mayUseRemote(k)) {
			return true
		}
	}
	return false
}

func isConnection(e *cib.Element) bool {
	at := func(name string) string { return e.SelectAttrValue(name, "") }
	return trait.Remote.Is(at("class"), at("provider"), at("type"))
}
