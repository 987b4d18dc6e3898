package crmresource

import (
	"context"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/engine/sched"
)

// paramKind returns the XML tag of the attribute set that the options select.
func (r *resourceTool) paramKind() string {
	switch {
	case r.HasOption("meta"):
		return "meta_attributes"
	case r.HasOption("utilization"):
		return "utilization"
	}
	return "instance_attributes"
}

// getParameter prints the effective value of a parameter.
func (r *resourceTool) getParameter(context.Context) int {
	name, _ := r.Option("get-parameter")
	if len(r.rsc.RunningOn) > 1 {
		r.AddError("%s is active on more than one node, returning the default value for %s", r.rsc.ID, name)
	}
	value, ok := r.effectiveValue(name)
	if !ok {
		r.AddError("Attribute '%s' not found for '%s'", name, r.id)
		return r.End(tool.ExitOK, "") // Pacemaker's crm_resource also exits with 0
	}
	list := namedList("attributes")
	list.add(value, "name", name)
	return r.Succeed(list.element(), "%s\n", value)
}

func (r *resourceTool) effectiveValue(name string) (string, bool) {
	e := r.definition()
	switch {
	case r.HasOption("element"):
		return r.elementAttribute(name)
	case r.HasOption("meta"):
		return r.rsc.Meta.Lookup(name)
	case r.HasOption("utilization"):
		if pair := (crmtools.Param{Kind: "utilization", Name: name}).In(e); pair != nil {
			return cib.PairValue(pair), true
		}
		return "", false
	}
	node := r.node
	if node == nil && len(r.rsc.RunningOn) == 1 {
		node = r.rsc.RunningOn[0]
	}
	return r.cluster.Params(r.rsc, node).Lookup(name)
}

// param returns the parameter with this name in the attribute set that the options select.
func (r *resourceTool) param(name string) crmtools.Param {
	return crmtools.Param{Kind: r.paramKind(), Name: name, Set: r.LastValue("set-name"), ID: r.LastValue("nvpair")}
}

func (r *resourceTool) setParameter(ctx context.Context) int {
	name, _ := r.Option("set-parameter")
	value, ok := r.Option("parameter-value")
	switch {
	case !ok:
		return r.End(tool.ExitUsage, "You need to supply a value with the -v option")
	case r.HasOption("element"):
		return r.setElement(ctx, name, &value)
	}
	target, notFound := r.elementToChange(name, "update")
	if notFound {
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	}
	if r.conflictsWithMeta(target, name) {
		return failWithStatus(r.Buffered, tool.ExitMultiple)
	}
	settings := cib.NewElement("resource-settings")
	for _, t := range r.elementsToSet(target, name) {
		p := r.param(name)
		found := p.In(t)
		placed := p.Placed(t)
		set := cib.NewElement(p.Kind, "id", placed.Set)
		set.AddChild(cib.NewElement("nvpair", "id", placed.ID, "name", name, "value", value))
		if err := r.change(ctx, cib.Op{Kind: cib.Modify, Path: crmtools.Path(t), XML: string(cib.Print(set))}); err != nil {
			return r.failChange(err)
		}
		settings.AddChild(placed.XML(t, value))
		in := ""
		if found == nil {
			in = " set=" + placed.Set
		}
		r.Put(nil, "Set '%s' option: id=%s%s name=%s value=%s\n", cib.ID(t), placed.ID, in, name, value)
	}
	if r.XML {
		r.Body = append(r.Body, settings)
	}
	return r.End(tool.ExitOK, "")
}

// change applies operations to the CIB, unless the result would violate the schema. That happens if an agent sets the
// utilization of a cloned resource, because a clone cannot have utilization attributes.
func (r *resourceTool) change(ctx context.Context, ops ...cib.Op) error {
	if next, err := txn.Apply(r.Doc, txn.Request{Ops: ops}, ""); err == nil && len(crmtools.Nonconforming(r.Doc, next)) > 0 {
		return tool.ErrNonconforming
	}
	return r.Buffered.Change(ctx, ops...)
}

// conflictsWithMeta reports whether the resource has a meta attribute with the same name as the parameter being set,
// and prints a warning if so. The user has probably forgotten --meta. --force disables the check.
func (r *resourceTool) conflictsWithMeta(target *cib.Element, name string) bool {
	top := topResource(target)
	pair := crmtools.Param{Kind: "meta_attributes", Name: name}.Inside(top)
	if pair == nil || r.paramKind() != "instance_attributes" || r.HasOption("force") {
		return false
	}
	id := cib.ID(pair)
	r.AddError("WARNING: There is already a meta attribute for '%s' called '%s' (id=%s)", cib.ID(top), name, id)
	r.AddError("         Delete '%s' first or use the force option to override", id)
	return true
}

// elementToChange returns the resource element in which to change an attribute, following Pacemaker's rules. A
// parameter is changed in the named resource. Other attributes of a cloned resource are changed in that resource if it
// already has them, and otherwise in the clone. notFound is true if the resource has no element in the CIB.
func (r *resourceTool) elementToChange(name, operation string) (target *cib.Element, notFound bool) {
	target = r.definition()
	if target == nil {
		return nil, true
	}
	if r.HasOption("force") {
		return target, false
	}
	if !r.HasOption("nvpair") {
		r.printDuplicates(topResource(target), name)
	}
	p := r.param(name)
	if p.Kind == "instance_attributes" || p.Kind == "utilization" && operation == "delete" {
		return target, false
	}
	parent := parentOf(target)
	switch {
	case parent != nil && isCloneTag(parent.Tag):
		if p.Inside(target) == nil {
			r.Put(nil, "Performing %s of '%s' on '%s', the parent of '%s'\n", operation, name, cib.ID(parent), r.id)
			return parent, false
		}
	case isCloneTag(target.Tag):
		for _, child := range cib.Members(target) {
			if child.Tag == "primitive" && p.Inside(child) != nil {
				r.Put(nil, "A value for '%s' already exists in child '%s', performing %s on that instead of '%s'\n",
					name, cib.ID(child), operation, r.id)
				return child, false
			}
		}
	}
	return target, false
}

// printDuplicates lists the attributes with this name in a resource, if there are several.
func (r *resourceTool) printDuplicates(top *cib.Element, name string) {
	pairs := crmtools.Param{Name: name}.All(top)
	if len(pairs) < 2 || r.XML {
		return
	}
	r.Put(nil, "Multiple attributes match name=%s\n", name)
	for _, e := range pairs {
		r.Put(nil, "  Value: %s \t(id=%s)\n", cib.PairValue(e), cib.ID(e))
	}
	r.Put(nil, "\n")
}

// elementsToSet returns all elements in which to set an attribute. For a meta attribute, these include the group
// members that already have it and, with --recursive, the colocated resources.
func (r *resourceTool) elementsToSet(target *cib.Element, name string) []*cib.Element {
	var list []*cib.Element
	if target.Tag == "group" && r.HasOption("meta") {
		for _, m := range cib.Members(target) {
			if r.param(name).In(m) != nil {
				list = append(list, m)
			}
		}
	}
	list = append(list, target)
	if !r.HasOption("recursive") || !r.HasOption("meta") {
		return list
	}
	cluster, err := model.Unpack(r.Doc, r.Now.Unix())
	if err != nil {
		return list
	}
	for _, id := range crmtools.ColocatedWith(sched.ReadColocations(cluster), cluster.Find(cib.ID(target))) {
		if e := definition(r.Doc, id); e != nil {
			list = append(list, e)
		}
	}
	return list
}

func (r *resourceTool) deleteParameter(ctx context.Context) int {
	name, _ := r.Option("delete-parameter")
	if r.HasOption("element") {
		return r.setElement(ctx, name, nil)
	}
	target, notFound := r.elementToChange(name, "delete")
	if notFound {
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	}
	p := r.param(name)
	pair := p.In(target)
	if pair == nil {
		return r.End(tool.ExitOK, "")
	}
	if err := r.change(ctx, cib.Op{Kind: cib.Delete, Path: crmtools.Path(pair)}); err != nil {
		return r.failChange(err)
	}
	in := ""
	if p.Set != "" {
		in = " set=" + p.Set
	}
	return r.Succeed(nil, "Deleted '%s' option: id=%s%s name=%s\n", cib.ID(target), cib.ID(pair), in, name)
}

// setElement sets an XML attribute of the resource element, or deletes it if value is nil.
func (r *resourceTool) setElement(ctx context.Context, name string, value *string) int {
	e := r.definition()
	if e == nil {
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	}
	changed := e.Copy()
	if value != nil {
		changed.CreateAttr(name, *value)
		r.Put(nil, "Set attribute: name=%s value=%s\n", name, *value)
	} else {
		changed.RemoveAttr(name)
		r.Put(nil, "Deleted attribute: %s\n", name)
	}
	return r.replaceElement(ctx, e, changed)
}

func isCloneTag(tag string) bool { return tag == "clone" || tag == "master" }

// parentOf returns the element of the resource that contains e, or nil if e is a top-level resource.
func parentOf(e *cib.Element) *cib.Element {
	if p := e.Parent(); p != nil && p.Tag != "resources" {
		return p
	}
	return nil
}

func topResource(e *cib.Element) *cib.Element {
	for p := parentOf(e); p != nil; p = parentOf(p) {
		e = p
	}
	return e
}

// setProperty sets an XML attribute of the resource element. It prints nothing on success.
func (r *resourceTool) setProperty(ctx context.Context) int {
	value, ok := r.Option("parameter-value")
	switch {
	case !r.HasOption("resource-type"):
		return r.End(tool.ExitNoSuch, "Must specify -t with resource type\nError performing operation: No such object")
	case !ok || value == "":
		return r.End(tool.ExitNoSuch, "Must supply -v with new value\nError performing operation: No such object")
	}
	e := r.definition()
	if e == nil {
		return failWithStatus(r.Buffered, tool.ExitNoSuch)
	}
	changed := e.Copy()
	changed.CreateAttr(r.LastValue("set-property"), value)
	return r.replaceElement(ctx, e, changed)
}

// replaceElement replaces e with changed in the CIB, and returns the exit status.
func (r *resourceTool) replaceElement(ctx context.Context, e, changed *cib.Element) int {
	return r.apply(ctx, cib.Op{Kind: cib.Replace, Path: crmtools.Path(e), XML: string(cib.Print(changed))})
}

// apply applies operations to the CIB, prints the output and returns the exit status.
func (r *resourceTool) apply(ctx context.Context, ops ...cib.Op) int {
	if err := r.change(ctx, ops...); err != nil {
		return r.failChange(err)
	}
	return r.End(tool.ExitOK, "")
}

// failChange discards the buffered output, prints the error of a failed CIB change and returns the exit status.
func (r *resourceTool) failChange(err error) int {
	r.Text = strings.Builder{}
	r.Body = nil
	status, _ := tool.DescribeCIBError(err)
	return failWithStatus(r.Buffered, status)
}
