package node

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/nvset"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/value"
)

// nodeElement returns the element of a node in the nodes section, or nil if the node is unknown. For a remote or guest
// node, it creates the element on first use.
func nodeElement(doc *cib.Document, name string) *cib.Element {
	section := doc.Section("nodes")
	for _, n := range section.SelectElements("node") {
		if n.SelectAttrValue("uname", "") == name {
			return n
		}
	}
	for _, remote := range edit.RemoteNodeNames(doc) {
		if remote == name {
			n := cib.NewElement("node", "id", name, "uname", name, "type", "remote")
			section.AddChild(n)
			return n
		}
	}
	return nil
}

// setOnNode sets an attribute in the node's set of type tag. An empty value removes the attribute, and setOnNode then
// returns false if the attribute did not exist. A new set gets the same ID that the Pacemaker tools would give it.
func setOnNode(b *edit.IDs, node *cib.Element, tag string, p edit.Pair) bool {
	if p.Value == "" {
		return b.Unset(node, tag, p.Name)
	}
	set := edit.UnconditionalSetWith(node, tag, p.Name)
	if set == nil {
		id := "nodes-" + cib.ID(node)
		if tag == "utilization" {
			id += "-utilization"
		}
		set = edit.UnconditionalSet(node, tag, func() string { return b.Unique(edit.SanitizeID(id)) }, len(node.Child))
	}
	b.SetNvpair(set, p)
	return true
}

// SetMode turns a mode, "standby" or "maintenance", on or off for the named nodes. If all is true, it ignores names
// and applies to every node.
func SetMode(doc *cib.Document, mode string, on bool, names []string, all bool) report.List {
	if all {
		names = edit.KnownNodes(doc)
	}
	var out report.List
	known := map[string]bool{}
	for _, n := range edit.KnownNodes(doc) {
		known[n] = true
	}
	for _, n := range names {
		if !known[n] {
			out = append(out, report.List{edit.NodeNotFound(n, report.Never, false)}.MarkFatal()...)
		}
	}
	if out != nil {
		return out
	}
	b := edit.NewIDs(doc)
	for _, n := range names {
		node, value := nodeElement(doc, n), ""
		if on {
			value = "on"
		}
		setOnNode(b, node, "instance_attributes", edit.Pair{Name: mode, Value: value})
	}
	return nil
}

// InStandby reports whether a node's permanent standby attribute is true.
func InStandby(doc *cib.Document, name string) bool { return value.True(StandbyValue(doc, name)) }

// StandbyValue returns a node's permanent standby attribute, or "" if it is not set.
func StandbyValue(doc *cib.Document, name string) string {
	for _, n := range doc.Section("nodes").SelectElements("node") {
		if v, _ := edit.NvsetValue(n, "instance_attributes", "standby"); n.SelectAttrValue("uname", "") == name && v != "" {
			return v
		}
	}
	return ""
}

// ErrNoAttribute is the report code for an attempt to remove a node attribute that does not exist. pcs exits with
// status 2 in that case.
const ErrNoAttribute = "NODE_ATTRIBUTE_NOT_FOUND"

// SetAttributes sets permanent attributes of a node. An empty value removes the attribute, which must exist unless
// force is true.
func SetAttributes(doc *cib.Document, name string, values edit.Pairs, force bool) report.List {
	node := nodeElement(doc, name)
	if node == nil {
		return noNode(name)
	}
	b := edit.NewIDs(doc)
	for _, p := range values {
		if !setOnNode(b, node, "instance_attributes", p) && !force {
			return report.List{report.Stop(ErrNoAttribute, fmt.Sprintf("attribute: '%s' doesn't exist for node: '%s'", p.Name, name))}
		}
	}
	return nil
}

func noNode(name string) report.List {
	return report.List{report.Stop("NODE_NOT_FOUND", "Unable to find a node: "+name).With(report.Payload{"node": name})}
}

// SetUtilization sets the utilization attributes (the capacity) of a node. An empty value removes the attribute.
func SetUtilization(doc *cib.Document, name string, values edit.Pairs) report.List {
	node := nodeElement(doc, name)
	if node == nil {
		return noNode(name)
	}
	for _, p := range values {
		if p.Value != "" && !syntax.IntegerForm().MatchString(p.Value) {
			return report.List{report.Stop("INVALID_OPTION_VALUE",
				fmt.Sprintf("Value of utilization attribute must be integer: '%s=%s'", p.Name, p.Value)).
				With(report.Payload{"option_name": p.Name, "option_value": p.Value, "allowed_values": "an integer", "cannot_be_empty": false})}
		}
	}
	b := edit.NewIDs(doc)
	for _, p := range values.Sorted() {
		setOnNode(b, node, "utilization", p)
	}
	return nil
}

// UtilizationWarning warns that utilization attributes have no effect if placement-strategy is "default".
func UtilizationWarning(doc *cib.Document) report.List {
	if option.Read(doc, 0).Choice("placement-strategy") != "default" {
		return nil
	}
	return report.List{report.NewWarning("DEFAULTS_CAN_BE_OVERRIDDEN", "Utilization attributes configuration has no effect until cluster "+
		"property option 'placement-strategy' is set to one of the values: 'balanced', 'minimal', 'utilization'")}
}

// Node is a node's configuration in the export format of pcs.
type Node struct {
	ID          string      `json:"id"`
	Name        string      `json:"uname"`
	Description *string     `json:"description"`
	Score       *string     `json:"score"`
	Type        *string     `json:"type"`
	Attributes  []nvset.Set `json:"instance_attributes"`
	Utilization []nvset.Set `json:"utilization"`
}

// Nodes holds all nodes of a CIB.
type Nodes struct {
	List []Node `json:"nodes"`
}

// Read returns the nodes in the CIB with their attributes and utilization.
func Read(doc *cib.Document, now time.Time) Nodes {
	nodes := Nodes{List: []Node{}}
	section := doc.Find("nodes")
	if section == nil {
		return nodes
	}
	for _, e := range section.SelectElements("node") {
		nodes.List = append(nodes.List, Node{
			cib.ID(e), e.SelectAttrValue("uname", ""), edit.Optional(e, "description"), edit.Optional(e, "score"), edit.Optional(e, "type"),
			nvset.Read(e, "instance_attributes", now), nvset.Read(e, "utilization", now),
		})
	}
	return nodes
}

// Has reports whether there is a node with the given name.
func (n Nodes) Has(name string) bool {
	for _, node := range n.List {
		if node.Name == name {
			return true
		}
	}
	return false
}

// Lines formats the attributes of the nodes, or their utilization if utilization is true. A non-empty node or name
// limits the output to that node or attribute.
func (n Nodes) Lines(utilization bool, node, name string) []string {
	var lines []string
	for _, nd := range n.List {
		if node != "" && nd.Name != node {
			continue
		}
		title, sets := "Attributes", nd.Attributes
		if utilization {
			title, sets = "Utilization", nd.Utilization
		}
		var body []string
		for _, s := range sets {
			var pairs []string
			for _, p := range s.Pairs {
				if name == "" || p.Name == name {
					pairs = append(pairs, edit.NameValues(edit.Pairs{{Name: p.Name, Value: p.Value}}))
				}
			}
			if pairs != nil {
				body = append(append(body, title+": "+s.ID), edit.Indent(pairs)...)
			}
		}
		if body != nil {
			lines = append(append(lines, "Node: "+nd.Name), edit.Indent(body)...)
		}
	}
	return lines
}

// Commands returns the pcs commands that set the attributes of the nodes, or their utilization if utilization is true.
func (n Nodes) Commands(utilization bool) []string {
	var commands []string
	for _, nd := range n.List {
		verb, sets := "attribute", nd.Attributes
		if utilization {
			verb, sets = "utilization", nd.Utilization
		}
		var pairs edit.Pairs
		for _, s := range sets {
			for _, p := range s.Pairs {
				pairs = append(pairs, edit.Pair{Name: p.Name, Value: p.Value})
			}
		}
		if len(pairs) > 0 {
			commands = append(commands, "pcs -- node "+verb+" "+edit.ShellQuote(nd.Name)+" "+strings.Join(edit.ShellPairs(pairs), " "))
		}
	}
	return commands
}
