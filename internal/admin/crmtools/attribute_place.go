package crmtools

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/txn"
)

// ScopeTransientUtilization is the AttributePlace.Scope of the transient utilization attributes of a node.
const ScopeTransientUtilization = "transient_utilization"

// AttributePlace is the location of an attribute in the CIB.
type AttributePlace struct {
	// Scope is "nodes", "status", "tickets", "utilization", "crm_config", "rsc_defaults", "op_defaults" or
	// ScopeTransientUtilization.
	Scope            string
	NodeID, NodeName string
	Set              string // ID of the attribute set to use, or "" for any
}

// Section returns the name of the CIB section that contains the location.
func (p AttributePlace) Section() string {
	switch p.Scope {
	case "utilization":
		return "nodes"
	case ScopeTransientUtilization:
		return "status"
	}
	return p.Scope
}

// Transient chooses between a node's transient attributes and its transient utilization. It returns the location that
// already has the named attribute. For a new attribute, it returns the utilization location if wantUtilization is true.
// If p.Scope is not "status", it returns p.
func (p AttributePlace) Transient(doc *cib.Document, name string, wantUtilization bool) AttributePlace {
	utilization := p
	utilization.Scope = ScopeTransientUtilization
	if p.Scope == "status" && p.Find(doc, name) == nil && (wantUtilization || utilization.Find(doc, name) != nil) {
		return utilization
	}
	return p
}

// path returns the XPath of the sets that may contain the attribute.
func (p AttributePlace) path() string {
	switch p.Scope {
	case "crm_config":
		return "/cib/configuration/crm_config/cluster_property_set"
	case "rsc_defaults", "op_defaults":
		return "/cib/configuration/" + p.Scope + "/meta_attributes"
	case "tickets":
		return "/cib/status/tickets/instance_attributes"
	case "status":
		return cib.NodeStatePath(p.NodeID) + "/transient_attributes/instance_attributes"
	case ScopeTransientUtilization:
		return cib.NodeStatePath(p.NodeID) + "/transient_attributes/utilization"
	case "utilization":
		return fmt.Sprintf("/cib/configuration/nodes/node[@id='%s']/utilization", p.NodeID)
	}
	return fmt.Sprintf("/cib/configuration/nodes/node[@id='%s']/instance_attributes", p.NodeID)
}

// sets returns the attribute sets at the location, limited to p.Set if that is not empty.
func (p AttributePlace) sets(doc *cib.Document) []*cib.Element {
	sets, err := doc.XPath(p.path())
	if err != nil || p.Set == "" {
		return sets
	}
	var found []*cib.Element
	for _, s := range sets {
		if s.SelectAttrValue("id", "") == p.Set {
			found = append(found, s)
		}
	}
	return found
}

// Pairs returns all nvpair elements at the location.
func (p AttributePlace) Pairs(doc *cib.Document) []*cib.Element {
	var found []*cib.Element
	for _, s := range p.sets(doc) {
		found = append(found, s.SelectElements("nvpair")...)
	}
	return found
}

// Find returns the nvpair element with the given name, or nil if there is none.
func (p AttributePlace) Find(doc *cib.Document, name string) *cib.Element {
	return p.WithID(doc, name, "")
}

// Value returns the value of an attribute, or nil if the attribute is not set.
func (p AttributePlace) Value(doc *cib.Document, name string) *string {
	pair := p.Find(doc, name)
	if pair == nil {
		return nil
	}
	value := cib.Value(pair, "value")
	return &value
}

// WithID is like Find, but also requires the given ID unless id is empty.
func (p AttributePlace) WithID(doc *cib.Document, name, id string) *cib.Element {
	for _, pair := range p.Pairs(doc) {
		if pair.SelectAttrValue("name", "") == name && (id == "" || pair.SelectAttrValue("id", "") == id) {
			return pair
		}
	}
	return nil
}

// Remove returns an operation that deletes the attribute from all sets at the location.
func (p AttributePlace) Remove(name string) cib.Op {
	quote := "'"
	if strings.Contains(name, quote) {
		quote = `"`
	}
	return cib.Op{Kind: cib.Delete, Path: p.path() + "/nvpair[@name=" + quote + name + quote + "]"}
}

// Put returns an operation that sets an attribute. An existing set and nvpair keep their IDs. id is the ID for a new
// nvpair; if it is empty, the default ID is used.
func (p AttributePlace) Put(doc *cib.Document, name, id, value string) cib.Op {
	setID := map[string]string{
		"crm_config": "cib-bootstrap-options", "status": "status-" + p.NodeID,
		ScopeTransientUtilization: "status-" + p.NodeID + "-utilization",
		"tickets":                 "status-tickets", "utilization": "nodes-" + p.NodeID + "-utilization", "nodes": "nodes-" + p.NodeID,
		"rsc_defaults": "rsc_defaults-options", "op_defaults": "op_defaults-options",
	}[p.Scope]
	if p.Set != "" {
		setID = p.Set
	} else {
		sets := p.sets(doc)
		setID = UnconditionalSet(sets, setID)
		isNew := !slices.ContainsFunc(sets, func(set *cib.Element) bool { return cib.ID(set) == setID })
		if isNew && (p.Scope == "nodes" || p.Scope == "utilization") {
			setID = edit.NewIDs(doc).Unique(setID) // a renumbered node keeps the set that is named after its former ID
		}
	}
	if pair := p.WithID(doc, name, id); pair != nil {
		setID, id = pair.Parent().SelectAttrValue("id", setID), pair.SelectAttrValue("id", id)
	} else if id == "" {
		id = cib.SafeID(setID + "-" + name)
	}
	root := cib.NewElement("cib")
	at := root
	into := func(tag string, pairs ...string) { e := cib.NewElement(tag, pairs...); at.AddChild(e); at = e }
	switch p.Scope {
	case "crm_config":
		into("configuration")
		into("crm_config")
		into("cluster_property_set", "id", setID)
	case "rsc_defaults", "op_defaults":
		into("configuration")
		into(p.Scope)
		into("meta_attributes", "id", setID)
	case "tickets":
		into("status")
		into("tickets")
		into("instance_attributes", "id", setID)
	case "status", ScopeTransientUtilization:
		into("status")
		into("node_state", "id", p.NodeID, "uname", p.NodeName)
		into("transient_attributes", "id", p.NodeID)
		into(map[string]string{"status": "instance_attributes", ScopeTransientUtilization: "utilization"}[p.Scope], "id", setID)
	default:
		into("configuration")
		into("nodes")
		into("node", "id", p.NodeID, "uname", p.NodeName)
		if isRemote(doc, p.NodeID) {
			at.CreateAttr("type", "remote") // otherwise it would be treated as a cluster node
		}
		into(map[string]string{"nodes": "instance_attributes", "utilization": "utilization"}[p.Scope], "id", setID)
	}
	into("nvpair", "id", id, "name", name, "value", value)
	return cib.Op{Kind: cib.Modify, XML: string(cib.Print(root))}
}

// Named returns the attribute names at p that match the regular expression.
func (p AttributePlace) Named(doc *cib.Document, names *regexp.Regexp) []string {
	var found []string
	for _, pair := range p.Pairs(doc) {
		if name := pair.SelectAttrValue("name", ""); names.MatchString(name) && !strings.HasPrefix(name, delayPrefix) {
			found = append(found, name)
		}
	}
	return found
}

// Change returns a request that sets a transient attribute, or deletes it if value is nil. The write is delayed by
// waitMS milliseconds to collect further changes. If hidden is true, the attribute is private and is never written to
// the CIB.
func (p AttributePlace) Change(doc *cib.Document, name string, value *string, waitMS int64, hidden bool) txn.Request {
	if hidden {
		return txn.Request{Dampen: &txn.Dampen{Attribute: name, Node: p.NodeID, Private: true, Value: value}}
	}
	r := txn.Request{Dampen: &txn.Dampen{Attribute: name, Node: p.NodeID, Milliseconds: waitMS, Value: value}}
	if value == nil {
		r.Ops = []cib.Op{p.Remove(name)}
	} else {
		r.Ops = []cib.Op{p.Put(doc, name, "", *value)}
	}
	return r
}

// NodeID returns the ID of the named node, or "" if the node is unknown. It searches the nodes section, the remote
// nodes in the status section (which include bundle nodes), and the resources that define remote and guest nodes. If
// running is true, it accepts any node in the status section.
func NodeID(doc *cib.Document, name string, running bool) string {
	for _, section := range []string{"nodes", "status"} {
		root := doc.Find(section)
		if root == nil {
			continue
		}
		for _, n := range root.ChildElements() {
			eligible := section == "nodes" || running || n.SelectAttrValue("remote_node", "") == "true"
			if eligible && n.SelectAttrValue("uname", "") == name && name != "" {
				return n.SelectAttrValue("id", "")
			}
		}
	}
	if name != "" && isRemote(doc, name) {
		return name
	}
	return ""
}

// isRemote reports whether the node with the given ID is a remote or guest node.
func isRemote(doc *cib.Document, id string) bool {
	if state := cib.NodeState(doc, id); state != nil && state.SelectAttrValue("remote_node", "") == "true" {
		return true
	}
	defined, err := doc.XPath("//primitive[@class='ocf' and @provider='pacemaker' and @type='remote']/@id | " +
		"//primitive/meta_attributes/nvpair[@name='remote-node']/@value")
	return err == nil && slices.ContainsFunc(defined, func(e *cib.Element) bool {
		return e.Tag == "primitive" && cib.ID(e) == id || e.SelectAttrValue("value", "") == id
	})
}
