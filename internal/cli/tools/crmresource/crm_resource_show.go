package crmresource

import (
	"context"
	"strconv"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/engine/sched"
	"gpcs/internal/status"
)

// list prints all resources in the format of crm_mon.
func (r *resourceTool) list(context.Context) int {
	show := status.Show{Sections: status.Resources, Inactive: true, Describe: true, Nodeless: true}
	r.Body = append(r.Body, r.view.Elements(show)...)
	r.Put(nil, "%s", r.view.Text(show))
	if len(r.view.Top) == 0 {
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	}
	return r.End(tool.ExitOK, "")
}

func (r *resourceTool) listRaw(context.Context) int {
	list := namedList("resource names")
	ids := r.view.InstanceIDs()
	if len(ids) == 0 {
		r.AddError("NO resources configured\n")
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	}
	for _, id := range ids {
		list.add(id, "name", "resource")
	}
	return r.Succeed(list.element(), "%s", joinLines(ids))
}

// joinLines returns the items as text, one per line.
func joinLines(items []string) string {
	if len(items) == 0 {
		return ""
	}
	return strings.Join(items, "\n") + "\n"
}

// itemList builds a <list> element of the XML output.
type itemList struct{ list *cib.Element }

func namedList(name string) itemList {
	return itemList{cib.NewElement("list", "name", name, "count", "0")}
}

func (l itemList) add(text string, pairs ...string) {
	e := cib.NewElement("item", pairs...)
	e.SetText(text)
	l.list.AddChild(e)
}

func (l itemList) element() *cib.Element {
	l.list.CreateAttr("count", strconv.Itoa(len(l.list.ChildElements())))
	return l.list
}

func (r *resourceTool) operations(context.Context) int {
	o := crmtools.Operations{Doc: r.Doc, View: r.view, Resource: r.id, Active: !r.HasOption("list-all-operations")}
	o.Node, _ = r.Option("node")
	return r.Succeed(o.XML(), "%s", o.Text())
}

func (r *resourceTool) why(context.Context) int {
	reasons := crmtools.Reasons{Cluster: r.cluster, Resource: r.rsc, Node: r.node}
	return r.Succeed(reasons.XML(), "%s", reasons.Text())
}

// locate prints the nodes on which the resource is running.
func (r *resourceTool) locate(context.Context) int {
	places := r.view.Placements(r.id)
	nodes := cib.NewElement("nodes", "resource", r.id)
	text := ""
	for _, p := range places {
		e, promoted := tool.TextElement("node", p.Node), ""
		if p.Promoted && r.rsc.Kind != model.Bundle {
			e.CreateAttr("state", "promoted")
			promoted = " Promoted"
		}
		nodes.AddChild(e)
		if r.HasOption("quiet") {
			text += p.Node + "\n"
		} else {
			text += "resource " + r.id + " is running on: " + p.Node + promoted + "\n"
		}
	}
	if len(places) == 0 && !r.HasOption("quiet") && !r.XML {
		r.AddError("resource %s is NOT running", r.id)
	}
	return r.Succeed(nodes, "%s", text)
}

// queryXML prints the XML of the resource, converted to the current schema. With --query-xml, a primitive's template is
// expanded; with --query-xml-raw it is not.
func (r *resourceTool) queryXML(context.Context) int {
	e := definition(upgrade.Readable(r.Doc), r.id)
	if e == nil && r.rsc != nil {
		e = r.rsc.XML // an implicit resource of a bundle or a guest node
	}
	if e == nil {
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	}
	if r.HasOption("query-xml") && r.rsc.Kind == model.Primitive && e.SelectAttr("template") != nil {
		e = r.rsc.XML.Copy()
		e.CreateAttr("id", elementName(r.id))
		e.RemoveAttr("template")
	}
	config := cib.NewElement("resource_config")
	line := r.view.ResourceText(r.id, config)
	text := string(cib.Print(e))
	xml := cib.NewElement("xml")
	xml.CreateCData(text)
	config.AddChild(xml)
	return r.Succeed(config, "%sResource XML:\n%s", line, text)
}

// getProperty prints an XML attribute of the resource element.
func (r *resourceTool) getProperty(context.Context) int {
	list := namedList("properties")
	name := r.LastValue("get-property")
	text := ""
	if value, ok := r.elementAttribute(name); ok {
		list.add(value, "name", name)
		text = value + "\n"
	}
	return r.Succeed(list.element(), "%s", text)
}

// elementAttribute returns an XML attribute of the resource, or else of its template.
func (r *resourceTool) elementAttribute(name string) (string, bool) {
	for _, e := range []*cib.Element{r.definition(), r.rsc.XML} {
		if e != nil && e.SelectAttr(name) != nil {
			return cib.Value(e, name), true
		}
	}
	return "", false
}

func (r *resourceTool) listCTS(context.Context) int {
	return r.Succeed(nil, "%s", crmtools.CTSList(r.Doc, r.cluster))
}

func (r *resourceTool) constraints(context.Context) int {
	cluster, err := model.Unpack(r.Doc, r.Now.Unix())
	if err != nil {
		return r.End(tool.ExitError, "%v", err)
	}
	c := crmtools.Constraints{Cluster: cluster, Colocations: sched.ReadColocations(cluster), Resource: cluster.Find(r.id),
		All: r.HasOption("stack") || r.HasOption("recursive")}
	if !r.HasOption("force") {
		c.Resource = c.Resource.Top() // show the constraints of the enclosing group or clone
	}
	return r.Succeed(c.XML(), "%s", c.Text())
}

func (r *resourceTool) digests(context.Context) int {
	if r.rsc.Kind != model.Primitive {
		return r.End(tool.ExitUsage, "Only primitives have digests, and '%s' is not a primitive", r.id)
	}
	var overrides []value.Attr
	for _, arg := range r.Operands {
		if name, text, ok := strings.Cut(arg, "="); ok {
			overrides = append(overrides, value.Attr{Name: name, Value: text})
		}
	}
	d := crmtools.Digests{Resource: r.id, Node: r.node.Name, Digests: r.cluster.DigestsOf(r.rsc, r.node, overrides)}
	return r.Succeed(d.XML(), "%s", d.Text())
}

// definition returns the CIB element that defines a resource, or nil. A clone instance number in id is ignored.
func definition(doc *cib.Document, id string) *cib.Element {
	id, _, _ = strings.Cut(id, ":")
	return cib.FindResource(doc, id)
}
