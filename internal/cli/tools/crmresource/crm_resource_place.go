package crmresource

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cli/tools/tool"
)

// move creates a constraint that makes the resource prefer a node. Without --node, it bans the resource from its
// current node.
func (r *resourceTool) move(ctx context.Context) int {
	if code := r.rejectCloneInstance(); code != tool.ExitOK {
		return code
	}
	if r.node == nil {
		return r.moveAway(ctx)
	}
	promoted := r.promotedOnly()
	current, count := r.activeOn(promoted)
	if count > 1 {
		if r.rsc.Top().Kind != model.Clone {
			return failWithStatus(r.Buffered, tool.ExitMultiple)
		}
		current = nil
	}
	if current == r.node && !r.HasOption("force") {
		return failWithStatus(r.Buffered, tool.ExitExists)
	}
	s := r.moveOptions(promoted)
	var ops []cib.Op
	for _, id := range resource.MoveConstraints(r.Doc, resource.MoveConstraint{Resource: s.Resource}, false, r.Now) {
		if id == "cli-prefer-"+s.Resource || id == "cli-ban-"+s.Resource+"-on-"+s.Node {
			ops = append(ops, dropLocation(id))
		}
	}
	if code := r.applyLifetime(&s); code != tool.ExitOK {
		return code
	}
	ops = append(ops, cib.Op{Kind: cib.Modify, XML: constraintXML(s.Constraint(r.Doc))})
	if r.HasOption("force") && current != nil && current != r.node {
		s.Node, s.Ban = current.Name, true
		ops = append(ops, r.banOps(s)...)
		r.warnBan(s)
	}
	return r.apply(ctx, ops...)
}

// rejectCloneInstance prints an error and returns a nonzero exit status if the resource ID names a single clone
// instance.
func (r *resourceTool) rejectCloneInstance() int {
	if r.rsc.Number >= 0 && r.rsc.ID == r.id && r.rsc.Parent != nil {
		return r.End(tool.ExitInvalid, "Cannot operate on clone resource instance '%s'\nError performing operation: %s",
			r.id, tool.ExitText(tool.ExitInvalid))
	}
	return tool.ExitOK
}

// moveAway bans the resource from the node on which it is active. It fails unless the resource is active, or promoted,
// on exactly one node.
func (r *resourceTool) moveAway(ctx context.Context) int {
	current, count := r.activeOn(false)
	if count != 1 && r.rsc.Top().Promotable {
		on, instances := r.activeOn(true)
		if instances != 1 {
			return r.End(tool.ExitUsage, "Resource '%s' not moved: active in %d locations (promoted in %d).\n"+
				"To prevent '%s' from running on a specific location, specify a node.\n"+
				"To prevent '%s' from being promoted at a specific location, specify a node and the --promoted option.",
				r.id, count, instances, r.id, r.id)
		}
		current, count = on, 1
	}
	if count != 1 {
		return r.End(tool.ExitUsage, "Resource '%s' not moved: active in %d locations.\nTo prevent '%s' from running on a specific location, specify a node.",
			r.id, count, r.id)
	}
	if top := r.rsc.Top(); top != r.rsc && top.Promotable {
		if top.InBundle() {
			top = top.Parent
		}
		r.AddError("warning: The cluster ignores constraints on '%s', which is part of a clone. Use --resource %s.", r.id, top.ID)
	}
	r.node = current
	return r.banOn(ctx, r.moveOptions(r.HasOption("promoted")))
}

// activeOn returns the first node on which the resource is active and the number of such nodes. If promoted is true, it
// considers only promoted instances.
func (r *resourceTool) activeOn(promoted bool) (first *model.Node, count int) {
	for _, p := range r.view.Placements(r.id) {
		inContainer := r.rsc.Kind == model.Bundle && r.cluster.Node(p.Node).InBundle // a bundle is located by its hosts
		if inContainer || promoted && !p.Promoted {
			continue
		}
		if count++; count == 1 {
			first = r.cluster.Node(p.Node)
		}
	}
	return first, count
}

// promotedOnly reports whether --promoted is given and the resource is promotable. In that case, it replaces the
// selected resource with the promotable clone that contains it.
func (r *resourceTool) promotedOnly() bool {
	if !r.HasOption("promoted") {
		return false
	}
	top := r.rsc.Top()
	switch {
	case !top.Promotable:
		r.Put(nil, "Ignoring --promoted option: %s is not promotable\n", r.id)
		return false
	case top != r.rsc && !top.InBundle():
		r.Put(nil, "Using parent '%s' for move instead of '%s'.\n", top.ID, r.id)
		r.rsc, r.id = top, top.ID
	}
	return true
}

func (r *resourceTool) moveOptions(promoted bool) resource.MoveConstraint {
	return resource.MoveConstraint{Resource: r.id, Node: r.node.Name, Promoted: promoted}
}

// applyLifetime sets the expiry time of the constraint from --lifetime. It returns a nonzero exit status if the value
// is invalid.
func (r *resourceTool) applyLifetime(s *resource.MoveConstraint) int {
	lifetime, ok := r.Option("lifetime")
	if !ok {
		return tool.ExitOK
	}
	var known bool
	if s.Until, known = resource.LifetimeEnd(lifetime, r.Now); !known {
		r.AddError("Invalid duration specified: %s\n"+
			"Please refer to https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations", lifetime)
		return r.End(tool.ExitUsage, "")
	}
	r.Put(nil, "Migration will take effect until: %s\n", s.Until.UTC().Format("2006-01-02 15:04:05Z"))
	return tool.ExitOK
}

// ban creates a constraint that keeps the resource off a node. The default is the resource's current node.
func (r *resourceTool) ban(ctx context.Context) int {
	if code := r.rejectCloneInstance(); code != tool.ExitOK {
		return code
	}
	if r.node == nil {
		return r.moveAway(ctx)
	}
	return r.banOn(ctx, r.moveOptions(r.HasOption("promoted")))
}

func (r *resourceTool) banOn(ctx context.Context, s resource.MoveConstraint) int {
	if code := r.applyLifetime(&s); code != tool.ExitOK {
		return code
	}
	s.Ban = true
	r.warnBan(s)
	return r.apply(ctx, r.banOps(s)...)
}

func (r *resourceTool) banOps(s resource.MoveConstraint) []cib.Op {
	e := s.Constraint(r.Doc)
	return []cib.Op{dropLocation(cib.ID(e)), {Kind: cib.Modify, XML: constraintXML(e)}}
}

func (r *resourceTool) warnBan(s resource.MoveConstraint) {
	if r.HasOption("quiet") {
		return
	}
	id := cib.ID(s.Constraint(r.Doc))
	doing := "running"
	if s.Promoted {
		doing = "being promoted"
	}
	r.Put(nil, "WARNING: Creating rsc_location constraint '%s' with a score of -INFINITY for resource %s on %s.\n"+
		"\tThis will prevent %s from %s on %s until the constraint is removed using the clear option or by editing the CIB with an appropriate tool.\n"+
		"\tThis will be the case even if %s is the last node in the cluster\n", id, s.Resource, s.Node, s.Resource, doing, s.Node, s.Node)
}

// clear removes the constraints that move and ban created.
func (r *resourceTool) clear(ctx context.Context) int {
	if r.rsc != nil {
		if code := r.rejectCloneInstance(); code != tool.ExitOK {
			return code
		}
	}
	s := resource.MoveConstraint{Resource: r.id}
	if r.node != nil {
		s.Node = r.node.Name
	}
	var ops []cib.Op
	ids := resource.MoveConstraints(r.Doc, s, r.HasOption("expired"), r.Clock())
	if prefer := "cli-prefer-" + r.id; r.HasOption("force") && !r.HasOption("expired") && !slices.Contains(ids, prefer) && r.location(prefer) != nil {
		ids = append(ids, prefer) // with --force, remove the move constraint even if it is for another node
	}
	for _, id := range ids {
		if r.HasOption("expired") && r.HasOption("promoted") && !isForPromoted(r.location(id)) {
			continue
		}
		ops = append(ops, dropLocation(id))
		if !r.HasOption("quiet") {
			r.Put(nil, "Removing constraint: %s\n", id)
		}
	}
	if ops != nil {
		if err := r.change(ctx, ops...); err != nil {
			return r.failChange(err)
		}
	}
	return r.End(tool.ExitOK, "")
}

// location returns the location constraint with this ID, or nil.
func (r *resourceTool) location(id string) *cib.Element {
	for _, c := range cib.Locations(r.Doc) {
		if cib.ID(c) == id {
			return c
		}
	}
	return nil
}

// isForPromoted reports whether a location constraint applies only to the promoted role.
func isForPromoted(location *cib.Element) bool {
	isPromoted := func(role string) bool { return strings.EqualFold(cib.CurrentRoleName(role), "Promoted") }
	c := cib.ReadConstraint(location)
	return isPromoted(c.Role) || slices.ContainsFunc(c.Rules(), func(r cib.LocationRule) bool { return isPromoted(r.Role) })
}

func dropLocation(id string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: cib.LocationPath(id)}
}

func constraintXML(e *cib.Element) string {
	return string(cib.Print(tool.WithChildren(cib.NewElement("configuration"), tool.WithChildren(cib.NewElement("constraints"), e))))
}

// fail records a simulated failure of the resource on a node, so that the cluster recovers it.
func (r *resourceTool) fail(ctx context.Context) int {
	if r.CIBFile() != "" {
		r.AddError("Dry run: skipping fail of %s on %s due to CIB_file", r.id, r.node.Name)
		return r.End(tool.ExitOK, "")
	}
	if r.rsc.Kind != model.Primitive {
		return r.End(tool.ExitInvalid, "Only a primitive can be marked as failed, and '%s' is not a primitive. "+
			"Specify one of its members\nError performing operation: %s",
			r.id, tool.ExitText(tool.ExitInvalid))
	}
	name := r.historyName()
	now := r.Now.Unix()
	failure := ophistory.Result{
		Op: ophistory.Op{Operation: ophistory.ReportedFailure, TransitionKey: cib.TransitionKey{UUID: cib.NoTransition}.String(),
			Rsc: graph.Resource{ID: name, Class: r.rsc.Class, Provider: r.rsc.Provider, Type: r.rsc.Type}},
		Outcome: ophistory.Outcome{RC: 1, Status: cib.ExecError, Reason: "Simulated failure"},
		CallID:  ophistory.LastCallID(r.Doc, r.node.ID) + 1, RunAt: now, RCChange: now,
	}
	node := ophistory.Node{ID: r.node.ID, Name: r.node.Name}
	return r.apply(ctx, ophistory.Changes(r.Doc, node, failure, ophistory.Agent{}, now)...)
}

// historyName returns the ID of the resource in the node's operation history. For a cloned resource given without an
// instance number, it selects the instance that runs on that node.
func (r *resourceTool) historyName() string {
	rsc, base := r.rsc, elementName(r.id)
	if rsc.Number >= 0 && base == r.id {
		for _, other := range r.cluster.All {
			if elementName(other.ID) == base && slices.Contains(other.RunningOn, r.node) {
				rsc = other
			}
		}
	}
	switch {
	case rsc.HistoryName != "":
		return rsc.HistoryName
	case rsc.Number >= 0 && !rsc.Unique:
		return base
	}
	return rsc.ID
}

// elementName returns a resource ID without its clone instance number.
func elementName(id string) string { name, _, _ := strings.Cut(id, ":"); return name }

// remove deletes a resource from the configuration. It succeeds if the resource does not exist.
func (r *resourceTool) remove(ctx context.Context) int {
	e := r.definition()
	if e == nil || e.Tag != r.LastValue("resource-type") {
		return r.End(tool.ExitOK, "")
	}
	if err := r.change(ctx, cib.Op{Kind: cib.Delete, Path: crmtools.Path(e)}); err != nil {
		code, reason := tool.DescribeCIBError(err)
		return r.End(code, "Could not delete resource %s: %s\nError performing operation: %s", r.id, reason, tool.ExitText(code))
	}
	return r.End(tool.ExitOK, "")
}
