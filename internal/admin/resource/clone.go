package resource

import (
	"fmt"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/value"
)

// checkCloneCompatibility returns errors for clone options that the agent does not support. Only OCF agents support
// unique instances and promotion. The error for an OCF 1.1 agent that does not advertise promotion can be forced. An
// OCF 1.0 agent causes only a warning, because that standard does not define the promote and demote actions. of is
// appended to the message, for example " of resource 'x'".
func checkCloneCompatibility(meta edit.Pairs, of string, name metadata.Name, agent metadata.Agent, force bool) report.List {
	var out report.List
	for _, option := range []string{"globally-unique", "promotable"} {
		v, given := meta.Get(option)
		if !given || !value.True(v) {
			continue
		}
		text := fmt.Sprintf("Clone option '%s' is not compatible with '%s' resource agent%s", option, name, of)
		switch {
		case !name.IsOCF():
			out = append(out, report.NewError("RESOURCE_CLONE_INCOMPATIBLE_META_ATTRIBUTES", text))
		case option != "promotable" || agent.Void || agent.Promotable():
		case agent.OCFVersion == "1.0":
			out = append(out, report.NewWarning("RESOURCE_CLONE_INCOMPATIBLE_META_ATTRIBUTES", fmt.Sprintf(
				"The '%s' resource agent%s does not list the promote and demote actions, so a promotion may fail", name, of)))
		default:
			out = append(out, report.NewOverridable("RESOURCE_CLONE_INCOMPATIBLE_META_ATTRIBUTES", text, report.Force, force))
		}
	}
	return out
}

// Agents looks up the metadata of an agent. For an unknown agent, it returns metadata with Void set.
type Agents func(metadata.Name) metadata.Agent

// CheckMembersCloneable validates clone options against the agents of all primitives in e.
func CheckMembersCloneable(meta edit.Pairs, e *cib.Element, agents Agents, force bool) report.List {
	var out report.List
	for _, p := range cib.Primitives(e) {
		name := AgentName(p)
		agent := metadata.Agent{Name: name, Void: true}
		if v, _ := meta.Get("promotable"); value.True(v) && name.IsOCF() {
			agent = agents(name)
		}
		of := fmt.Sprintf(" of resource '%s'", cib.ID(p))
		if group := p.Parent(); cib.IsTag(group, "group") {
			of += fmt.Sprintf(" in group '%s'", cib.ID(group))
		}
		out = append(out, checkCloneCompatibility(meta, of, name, agent, force)...)
	}
	return out
}

// CloneResource wraps a primitive or group in a new clone. The resource's constraints are changed to refer to the
// clone.
func CloneResource(doc *cib.Document, id string, c Clone, agents Agents, force bool) report.List {
	e, out := cloneable(doc, id)
	if out.Failed() {
		return out
	}
	userMeta := c.Meta
	if c.Promotable {
		if _, given := userMeta.Get("promotable"); given {
			return report.Fatalf("you cannot specify both promotable option and promotable keyword")
		}
		c.Meta = c.Meta.With("promotable", "true")
	}
	if out = CheckMembersCloneable(c.Meta, e, agents, force).MarkFatal(); out.Failed() {
		return out
	}
	ids := edit.NewIDs(doc)
	switch {
	case c.ID == "":
	case edit.CheckID(c.ID, "id") != nil:
		return append(out, report.Fatalf("invalid id '%s'", c.ID)...)
	case !ids.Reserve(c.ID):
		return append(out, report.Fatalf("id '%s' already exists", c.ID)...)
	}
	if out = append(out, CheckMetaValues(doc, userMeta)...); out.Failed() {
		return out
	}
	if edit.AnyValue(userMeta) {
		out = append(out, MetaNotChecked("clone"))
	}
	var set edit.Pairs
	for _, p := range c.Meta {
		if p.Value != "" {
			set = append(set, p)
		}
	}
	c.Meta = set
	group := e.Parent()
	group.RemoveChild(e)
	if group.Tag == "group" && len(group.SelectElements("primitive")) == 0 {
		out = append(out, removeWithReferences(doc, group)...)
	}
	clone := wrapInClone(ids, e, c)
	doc.Section("resources").AddChild(clone)
	redirectConstraints(doc, id, cib.ID(clone))
	return out
}

// Cloneable returns an error if the resource cannot be cloned.
func Cloneable(doc *cib.Document, id string) report.List {
	_, out := cloneable(doc, id)
	return out
}

// cloneable returns the primitive or group with the given ID, or an error if it cannot be cloned.
func cloneable(doc *cib.Document, id string) (*cib.Element, report.List) {
	e := cib.FindResource(doc, id, "primitive", "group")
	if e == nil {
		return nil, report.Fatalf("unable to find group or resource: %s", id)
	}
	if cib.IsFenceDevice(e) {
		return nil, report.Fatalf("This command does not accept stonith resources.")
	}
	switch parent := e.Parent(); {
	case e.Tag == "group" && cib.IsClone(parent):
		return nil, report.Fatalf("cannot clone a group that has already been cloned")
	case cib.IsClone(parent), cib.IsTag(parent, "group") && cib.IsClone(parent.Parent()):
		return nil, report.Fatalf("%s is already a clone resource", id)
	case parent.Tag == "bundle":
		return nil, report.Fatalf("cannot clone bundle resource")
	}
	return e, nil
}

// redirectConstraints replaces the resource ID from with the ID to in all constraints.
// Resource sets and ticket constraints are not changed.
func redirectConstraints(doc *cib.Document, from, to string) {
	section := doc.Find("constraints")
	if section == nil {
		return
	}
	for _, c := range section.ChildElements() {
		if c.Tag == "rsc_ticket" {
			continue
		}
		for _, end := range edit.ConstraintEnds {
			if c.SelectAttrValue(end, "") == from {
				c.CreateAttr(end, to)
			}
		}
	}
}

// Unclone moves a resource out of its clone, and removes the clone and everything that refers to it. id names the clone
// or a resource inside it. If id names one of several members of a cloned group, only that member is moved out and the
// clone is kept.
func Unclone(doc *cib.Document, id string) report.List {
	e := cib.FindResource(doc, id, "primitive", "group", "clone", "master")
	if e == nil {
		return report.Fatalf("could not find resource: %s", id)
	}
	if cib.IsTag(e.Parent(), "group") && cib.IsClone(e.Parent().Parent()) && len(e.Parent().SelectElements("primitive")) > 1 {
		e.Parent().RemoveChild(e)
		doc.Section("resources").AddChild(e)
		return nil
	}
	clone := e
	for clone != nil && !cib.IsClone(clone) {
		clone = parentResource(clone)
	}
	if clone == nil {
		return report.Fatalf("'%s' is not a clone resource", id)
	}
	inner := innerResource(clone)
	if e.Tag == "primitive" {
		inner = e
	}
	inner.Parent().RemoveChild(inner)
	removeWithReferences(doc, clone)
	doc.Section("resources").AddChild(inner)
	return nil
}

// cloneFromMaster converts a legacy <master> element to the equivalent promotable <clone>.
func cloneFromMaster(b *edit.IDs, e *cib.Element) {
	if e.Tag != "master" {
		return
	}
	e.Tag = "clone"
	b.UpdateNvset(e, "meta_attributes", edit.Pairs{{Name: "promotable", Value: "true"}})
}
