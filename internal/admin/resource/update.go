package resource

import (
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// Change holds the arguments of a resource update. An empty value removes the attribute.
type Change struct {
	Attributes edit.Pairs
	Meta       edit.Pairs
	Operations []edit.Pairs // each has a "name"; an entry with no other option is ignored
	Stonith    bool         // the request comes from "pcs stonith"
	Force      bool
	IsDraft    bool // no cluster acts on the result before it can be changed again
	AgentCheck AgentCheck
}

// Update changes attributes and operations of a primitive, or meta
// attributes of a clone.
func Update(doc *cib.Document, id string, change Change, agents Agents) report.List {
	e := cib.FindResource(doc, id, "primitive", "clone", "master")
	switch {
	case e == nil:
		return report.Fatalf("Unable to find resource: %s", id)
	case cib.IsFenceDevice(e) && !change.Stonith:
		return NotForStonith("update")
	case change.Stonith && !cib.IsFenceDevice(e):
		return report.Fatalf("This command does not accept resources. Please use 'pcs resource update' instead.")
	case cib.IsClone(e):
		return updateClone(doc, e, change, agents)
	}
	return updatePrimitive(doc, e, change, agents)
}

func updateClone(doc *cib.Document, e *cib.Element, change Change, agents Agents) report.List {
	if len(change.Operations) > 0 {
		return report.Fatalf("op settings must be changed on base resource, not the clone")
	}
	meta := change.Attributes
	for _, p := range change.Meta {
		meta = meta.With(p.Name, p.Value)
	}
	inner := innerResource(e)
	out := CheckMetaValues(doc, meta)
	if out.Failed() {
		return out
	}
	if inner != nil {
		if out = append(out, CheckMembersCloneable(meta, inner, agents, change.Force).MarkFatal()...); out.Failed() {
			return out
		}
	}
	if edit.AnyValue(meta) {
		out = append(out, MetaNotChecked("clone"))
	}
	ids := edit.NewIDs(doc)
	cloneFromMaster(ids, e)
	ids.UpdateNvset(e, "meta_attributes", meta)
	return out
}

func updatePrimitive(doc *cib.Document, e *cib.Element, change Change, agents Agents) report.List {
	out := CheckMetaValues(doc, change.Meta)
	if out.Failed() {
		return out
	}
	if len(change.Attributes) > 0 {
		out = append(out, updateAttributes(doc, e, change, agents)...)
		if out.Failed() {
			return out.MarkFatal()
		}
	}
	if !change.Stonith && changesGuest(e, change.Meta) {
		if out = append(out, GuestChange(doc, cib.ID(e), change.Meta, change.Force)...); out.Failed() {
			return out
		}
	}
	if edit.AnyValue(change.Meta) {
		commandGroup := "resource"
		if change.Stonith {
			commandGroup = "stonith"
		}
		out = append(out, report.NewWarning("META_ATTRS_NOT_VALIDATED_LOADING", "Meta attributes are not validated by this command. "+
			"For validation, please use 'pcs "+commandGroup+" meta' instead."))
	}
	edit.NewIDs(doc).ExtendNvset(e, "meta_attributes", change.Meta)
	if e.SelectElement("operations") == nil {
		e.CreateElement("operations") // pcs creates the element even if it stays empty
	}
	for _, op := range change.Operations {
		if len(op) < 2 {
			continue
		}
		if out = append(out, replaceOperation(doc, e, op, agents, change.Force)...); out.Failed() {
			return out
		}
	}
	return out
}

func updateAttributes(doc *cib.Document, e *cib.Element, change Change, agents Agents) report.List {
	var current edit.Pairs
	if set := e.SelectElement("instance_attributes"); set != nil {
		current = edit.NvsetPairs(set)
	}
	agent := agents(AgentName(e))
	out := attrCheck{values: newValueIndex(doc), agent: agent, id: cib.ID(e), force: change.Force}.updated(current, change.Attributes)
	if out = append(out, checkChangedParameters(doc, e, change)...); !out.Failed() {
		final := current
		for _, p := range change.Attributes {
			if final = final.Without(p.Name); p.Value != "" {
				final = final.With(p.Name, p.Value)
			}
		}
		out = append(out, change.AgentCheck.updated(current, final, change.Force)...)
	}
	if !out.Failed() {
		edit.NewIDs(doc).ExtendNvset(e, "instance_attributes", change.Attributes)
	}
	return out
}

// replaceOperation replaces the first operation that has the same name and role as op. If there is none, it adds op.
func replaceOperation(doc *cib.Document, e *cib.Element, op edit.Pairs, agents Agents, force bool) report.List {
	name, _ := op.Get("name")
	role, given := normalOperation(op).Get("role")
	if !given {
		role = ""
	}
	var before *cib.Element
	if operations := e.SelectElement("operations"); operations != nil {
		ops := operations.SelectElements("op")
		for i, old := range ops {
			if old.SelectAttrValue("name", "") == name && cib.CurrentRoleName(old.SelectAttrValue("role", "")) == role {
				operations.RemoveChild(old)
				if i+1 < len(ops) {
					before = ops[i+1]
				}
				break
			}
		}
	}
	return addOneOperation(doc, e, op, agents, before, false, force)
}
