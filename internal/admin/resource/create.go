package resource

import (
	"fmt"
	"strconv"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/upgrade"
)

// New describes a primitive to create.
type New struct {
	ID           string
	Agent        metadata.Agent
	Attributes   edit.Pairs
	Meta         edit.Pairs
	Operations   []edit.Pairs // each has a "name"
	MonitorsOnly bool         // add only the monitors from the agent's default operations
	Disabled     bool
	Allow        CreateOverrides
	AgentCheck   AgentCheck `json:"-"`
	InFile       bool       `json:"-"` // no cluster acts on the CIB
	NodeCommand  bool       // the request comes from the add-remote command
	// At most one of Clone, Group and Bundle is set. It selects the parent of the new resource.
	Clone  *Clone
	Group  *GroupPosition
	Bundle *string
}

// CreateOverrides selects which validation errors of a new resource become warnings. Each field applies to one check.
type CreateOverrides struct {
	AbsentAgent           bool // the agent is not installed or has no valid metadata
	InvalidOperation      bool // the agent does not advertise an operation
	InvalidAttributes     bool // the agent's metadata or the agent itself rejects the instance attributes
	UnsuitableCommand     bool // the resource defines a remote or guest node
	IncompatibleCloneMeta bool // the agent does not support the clone's meta attributes
	UnreachableBundle     bool // the bundle has no network for Pacemaker Remote
}

// ForceCreate returns the overrides that --force implies: all of them if force is true, otherwise none.
func ForceCreate(force bool) CreateOverrides {
	return CreateOverrides{force, force, force, force, force, force}
}

// Clone describes the clone in which to wrap a resource.
type Clone struct {
	ID         string // if empty, the ID is derived from the resource ID
	Meta       edit.Pairs
	Promotable bool
}

// GroupPosition is the position of a resource in a group: before or after the member Adjacent, or at the end if
// Adjacent is empty.
type GroupPosition struct {
	Group    string
	Adjacent string `json:"Beside"`
	After    bool
}

// Starts reports whether the cluster should start the resource after it is created.
func (r New) Starts() bool {
	if r.Disabled || IsKeptStopped(r.Meta) {
		return false
	}
	return r.Clone == nil || !IsKeptStopped(r.Clone.Meta) && !hasNoInstances(r.Clone.Meta)
}

// IsKeptStopped reports whether meta sets target-role to Stopped.
func IsKeptStopped(meta edit.Pairs) bool {
	role, _ := meta.Get("target-role")
	return strings.EqualFold(role, "Stopped")
}

// hasNoInstances reports whether a clone's meta attributes limit it to zero instances.
func hasNoInstances(meta edit.Pairs) bool {
	for _, name := range []string{"clone-max", "clone-node-max"} {
		if text, given := meta.Get(name); given {
			if n, err := strconv.Atoi(text); err != nil || n < 1 {
				return true
			}
		}
	}
	return false
}

// refuseStonith returns an error that refers to "pcs stonith create" if agent is a fence agent.
func refuseStonith(agent metadata.Agent) report.List {
	if !agent.Name.IsStonith() {
		return nil
	}
	return report.List{report.NewError("COMMAND_ARGUMENT_TYPE_MISMATCH",
		"This command does not accept stonith resource. Use 'pcs stonith create' command instead.")}
}

// Create creates a primitive in the clone, group or bundle that r selects, or otherwise at the end of the
// resources section.
func Create(doc *cib.Document, r New) report.List {
	if out := refuseStonith(r.Agent); out.Failed() {
		return out
	}
	switch {
	case r.Clone != nil:
		return createInClone(doc, r, *r.Clone)
	case r.Bundle != nil:
		return createInBundle(doc, r, *r.Bundle)
	case r.Group != nil:
		return createInGroup(doc, r, *r.Group)
	}
	e, out := MakePrimitive(edit.NewIDs(doc), doc, r, r.Disabled)
	if !out.Failed() {
		doc.Section("resources").AddChild(e)
	}
	return out
}

// createInClone creates a primitive inside a new clone.
func createInClone(doc *cib.Document, r New, c Clone) report.List {
	var out report.List
	ids := edit.NewIDs(doc)
	if c.ID != "" {
		out = append(out, ids.CheckNewID(c.ID, "id")...)
	}
	if c.Promotable {
		c.Meta = c.Meta.With("promotable", "true")
	}
	if len(c.Meta) > 0 {
		out = append(out, MetaNotChecked("clone"))
	}
	out = append(out, CheckMetaValues(doc, c.Meta)...)
	out = append(out, checkCloneCompatibility(c.Meta, "", r.Agent.Name, r.Agent, r.Allow.IncompatibleCloneMeta)...)
	if out.Failed() {
		return out
	}
	e, more := MakePrimitive(ids, doc, r, false)
	if out = append(out, more...); out.Failed() {
		return out
	}
	clone := wrapInClone(ids, e, c)
	if r.Disabled {
		MarkStopped(ids, clone)
	}
	doc.Section("resources").AddChild(clone)
	return out
}

// wrapInClone puts a detached resource into a new clone.
func wrapInClone(b *edit.IDs, e *cib.Element, c Clone) *cib.Element {
	id := c.ID
	if id == "" {
		id = b.Unique(cib.ID(e) + "-clone")
	}
	clone := cib.NewElement("clone", "id", id)
	clone.AddChild(e)
	if len(c.Meta) > 0 {
		b.NewNvset(clone, "meta_attributes", c.Meta)
	}
	return clone
}

// createInGroup creates a primitive in a group. It creates the group if necessary.
func createInGroup(doc *cib.Document, r New, m GroupPosition) report.List {
	group, adjacent, out := findGroupPosition(doc, r.ID, m)
	if out.Failed() {
		return out
	}
	ids := edit.NewIDs(doc)
	if group == nil {
		ids.Reserve(m.Group)
	}
	e, more := MakePrimitive(ids, doc, r, r.Disabled)
	if out = append(out, more...); out.Failed() {
		return out
	}
	if group == nil {
		group = cib.NewElement("group", "id", m.Group)
		doc.Section("resources").AddChild(group)
	}
	switch {
	case adjacent == nil:
		group.AddChild(e)
	case m.After:
		group.InsertChildAt(adjacent.Index()+1, e)
	default:
		group.InsertChildAt(adjacent.Index(), e)
	}
	return out
}

// findGroupPosition returns the group and the adjacent member that m names. group is nil if the group does not exist
// yet.
func findGroupPosition(doc *cib.Document, id string, m GroupPosition) (group, adjacent *cib.Element, out report.List) {
	switch e := cib.ByID(doc, m.Group); {
	case e == nil:
		out = edit.CheckID(m.Group, "group name")
	case e.Tag != "group":
		out = report.List{edit.WrongKind(m.Group, "group")}
	default:
		group = e
	}
	if m.Adjacent == "" {
		return group, nil, out
	}
	adjacent = cib.ByID(doc, m.Adjacent)
	switch {
	case adjacent == nil:
		out = append(out, edit.NotFound(m.Adjacent))
	case group == nil || adjacent.Parent() != group:
		out = append(out, notInGroup(m.Adjacent, m.Group))
	}
	if m.Adjacent == id && adjacent != nil {
		out = append(out, adjacentToItself(id))
	}
	return group, adjacent, out
}

// notInGroup returns the error for an adjacent resource that is not a member of the group.
func notInGroup(adjacent, group string) report.Report {
	return report.NewError("ADD_REMOVE_ADJACENT_ITEM_NOT_IN_THE_CONTAINER", fmt.Sprintf(
		"There is no resource '%s' in the group '%s', cannot add resources next to it", adjacent, group))
}

// adjacentToItself returns the error for an attempt to place a resource next to itself.
func adjacentToItself(id string) report.Report {
	return report.NewError("ADD_REMOVE_CANNOT_PUT_ITEM_NEXT_TO_ITSELF", fmt.Sprintf("Cannot put resource '%s' next to itself", id))
}

// createInBundle creates a primitive in a bundle, which must be empty.
func createInBundle(doc *cib.Document, r New, bundleID string) report.List {
	bundle, missing := edit.LookUp(doc, bundleID, "bundle")
	if missing != nil {
		return missing.MarkFatal()
	}
	if in := bundle.SelectElement("primitive"); in != nil {
		return report.List{report.Stop("RESOURCE_BUNDLE_ALREADY_CONTAINS_A_RESOURCE", fmt.Sprintf(
			"bundle '%s' already contains resource '%s', a bundle may contain at most one resource", bundleID, cib.ID(in)))}
	}
	e, out := MakePrimitive(edit.NewIDs(doc), doc, r, r.Disabled)
	if out.Failed() {
		return out
	}
	if !BundleReachable(bundle) {
		out = append(out, BundleUnreachableError(r.ID, bundleID, r.Allow.UnreachableBundle))
	}
	bundle.AddChild(e)
	return out
}

// MarkStopped sets the target-role of a resource to Stopped.
func MarkStopped(b *edit.IDs, e *cib.Element) {
	b.MarkNvset(e, "meta_attributes", edit.Pairs{{Name: "target-role", Value: "Stopped"}})
}

// MakePrimitive validates a new primitive and returns its element, which is not yet attached to the CIB.
func MakePrimitive(b *edit.IDs, doc *cib.Document, r New, disabled bool) (*cib.Element, report.List) {
	kind := "resource"
	if r.Agent.Name.IsStonith() {
		kind = "stonith"
	}
	out := checkDefinesNode(doc, r)
	if out.Failed() {
		return nil, out
	}
	if b.Has(r.ID) {
		return nil, append(out, report.Stop("ID_ALREADY_EXISTS", fmt.Sprintf("'%s' already exists", r.ID)).With(report.Payload{"id": r.ID}))
	}
	if bad := edit.CheckID(r.ID, kind+" name"); bad != nil {
		return nil, append(out, bad.MarkFatal()...)
	}
	b.Reserve(r.ID)
	agent := withUsableMonitors(r.Agent, r.Attributes)
	ops, more := NewOperations(r.Operations, agent, r.MonitorsOnly, r.Allow.InvalidOperation)
	if out = append(out, more...); out.Failed() {
		return nil, out
	}
	out = append(out, attrCheck{values: newValueIndex(doc), agent: r.Agent, force: r.Allow.InvalidAttributes}.created(r.Attributes)...)
	if out = append(out, checkNewParameters(r)...); !out.Failed() {
		out = append(out, r.AgentCheck.created(r.Attributes, r.Allow.InvalidAttributes)...)
	}
	out = append(out, CheckMetaValues(doc, r.Meta)...)
	if out = append(out, checkMeta(r.Meta, kind == "stonith", r.Bundle != nil)...); out.Failed() {
		return nil, out
	}
	for _, op := range ops {
		if v, _ := op.Get("on-fail"); v == "demote" {
			out = append(out, upgrade.EnsureSchemaNew(doc, 3, 4)...)
		}
	}
	e, more := BuildPrimitive(b, doc, r, ops, disabled)
	return e, append(out, more...)
}

// BuildPrimitive builds a primitive element with its children in the order of the Pacemaker schema.
func BuildPrimitive(b *edit.IDs, doc *cib.Document, r New, ops []edit.Pairs, disabled bool) (*cib.Element, report.List) {
	n := r.Agent.Name
	e := cib.NewElement("primitive", "id", r.ID, "class", n.Standard, "type", n.Type)
	if n.Provider != "" {
		e.CreateAttr("provider", n.Provider)
	}
	if len(r.Attributes) > 0 {
		b.NewNvset(e, "instance_attributes", r.Attributes)
	}
	meta := r.Meta
	if disabled {
		meta = meta.With("target-role", "Stopped")
	}
	if len(meta) > 0 {
		b.NewNvset(e, "meta_attributes", meta)
	}
	operations := cib.NewElement("operations")
	e.AddChild(operations)
	for _, op := range ops {
		if out := addOperation(b, doc, operations, r.ID, op); out.Failed() {
			return nil, out
		}
	}
	return e, nil
}
