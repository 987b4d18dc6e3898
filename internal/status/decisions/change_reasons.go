package decisions

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// dependency is the action of another resource that causes or blocks a decision.
type dependency struct {
	resource string
	task     string // as the scheduler names it, such as "start" or "running"
	state    string // "required", "unrunnable" or "unmigrateable"
}

// parseDependency parses a reason of the scheduler, such as "required db start".
func parseDependency(reason string) (d dependency, ok bool) {
	words := strings.Fields(reason)
	if len(words) != 3 || !slices.Contains([]string{"required", "unrunnable", "unmigrateable"}, words[0]) {
		return d, false
	}
	return dependency{state: words[0], resource: words[1], task: words[2]}, true
}

// blockedTasks maps a task to the phrase which says that it cannot run.
var blockedTasks = map[string]string{
	"start": "cannot start", "running": "cannot start", "stop": "cannot stop", "stopped": "cannot stop",
	"promote": "cannot be promoted", "promoted": "cannot be promoted", "demote": "cannot be demoted", "demoted": "cannot be demoted",
}

// obstacle returns the relative clause that says what the other resource cannot do. It returns "" for a required
// action, because the scheduler also calls an action required that it does not run.
func (d dependency) obstacle() string {
	switch d.state {
	case "unmigrateable":
		return ", which cannot migrate live"
	case "unrunnable":
		return ", which " + cmp.Or(blockedTasks[d.task], "is blocked")
	}
	return ""
}

// reasonSuffix returns the clause that gives the scheduler's reason for a decision, or "".
func reasonSuffix(reason string) string {
	if d, ok := parseDependency(reason); ok {
		return ", because it depends on " + baseID(d.resource) + d.obstacle()
	}
	if partner, ok := strings.CutPrefix(reason, "colocation with "); ok {
		return ", because it is colocated with " + baseID(partner) + ", which is blocked"
	}
	if id, ok := strings.CutPrefix(reason, "unrunnable clone-one-or-more:"); ok {
		return ", because constraint '" + id + "' orders it after a clone of which too few instances can start"
	}
	if id, ok := strings.CutPrefix(reason, "unrunnable one-or-more:"); ok {
		return ", because it is ordered after the resource set '" + id + "', of which no member can start"
	}
	if reason == "" || reason == "node availability" {
		return "" // "node availability" adds nothing; LeftStopped gives the real cause
	}
	return "; reason: " + reason
}

// reason is like reasonSuffix, and names the constraint or group that orders the two resources.
func (w *describer) reason(d sched.Decision) string {
	r := w.resource(d.Resource)
	dep, ok := parseDependency(d.Reason)
	if d.Reason == "" && d.Change == "Restart" && r != nil {
		dep, ok = w.startedPrerequisite(r)
	}
	other := w.resource(dep.resource)
	if !ok || r == nil || other == nil {
		return reasonSuffix(d.Reason)
	}
	if contains(other, r) { // the cause lies in the prerequisites of r's group or clone
		if outer, found := w.startedPrerequisite(r); found && dep.state == "required" {
			dep, other = outer, w.resource(outer.resource)
		}
	}
	what := dep.obstacle()
	if verb := cmp.Or(w.verb(other, startVerbs), w.verb(other, otherVerbs)); what == "" && verb != "" {
		what = ", which " + verb
	}
	link := "it depends on"
	if by := w.orderedAfter(r, other); by != "" {
		link = by + " orders it after"
	} else if by := w.orderedAfter(other, r); by != "" {
		link = by + " orders it before"
	}
	return fmt.Sprintf(", because %s %s%s", link, baseID(dep.resource), what)
}

// prerequisitesOf returns the prerequisites of r and of the groups, clones and bundles that contain it.
func (w *describer) prerequisitesOf(r *model.Resource) []prerequisite {
	return (&explainer{prerequisites: w.prerequisites}).prerequisitesOf(r)
}

// orderedAfter names the constraint or group that orders then after first. It returns "" if there is none.
func (w *describer) orderedAfter(then, first *model.Resource) string {
	for _, p := range w.prerequisitesOf(then) {
		if named := w.resource(p.resource); named != nil && (contains(named, first) || contains(first, named)) {
			return "constraint '" + p.constraint + "'"
		}
	}
	if group := then.Parent; group != nil && group.Kind == model.Group && group == first.Parent && first.Index < then.Index {
		return "group '" + group.ConfiguredID() + "'"
	}
	return ""
}

// startedPrerequisite returns a prerequisite of r that the forecast starts. The scheduler gives no reason for some of
// the restarts that follow from such a start.
func (w *describer) startedPrerequisite(r *model.Resource) (dependency, bool) {
	for _, p := range w.prerequisitesOf(r) {
		if first := w.resource(p.resource); first != nil && !p.promoted && w.verb(first, startVerbs) != "" {
			return dependency{resource: p.resource, task: "start", state: "required"}, true
		}
	}
	return dependency{}, false
}

// startVerbs maps the decisions that start a resource to their verbs.
var startVerbs = map[string]string{"Start": "starts", "Move": "moves", "Migrate": "migrates", "Restart": "restarts", "Recover": "is recovered"}

// otherVerbs maps the remaining decisions that affect dependent resources to their verbs.
var otherVerbs = map[string]string{"Stop": "stops", "Promote": "is promoted", "Demote": "is demoted", "Re-promote": "is promoted again"}

// verb returns the verb of the first decision about r, or a part of it, that is in verbs. It returns "" if there is none.
func (w *describer) verb(r *model.Resource, verbs map[string]string) string {
	for _, d := range w.decisions {
		if verb := verbs[d.Change]; verb != "" && !d.Blocked && contains(r, w.resource(d.Resource)) {
			return verb
		}
	}
	return ""
}

// contains reports whether inner is outer, another instance of it, or a part of it. inner may be nil.
func contains(outer, inner *model.Resource) bool {
	for ; inner != nil; inner = inner.Parent {
		if inner.ConfiguredID() == outer.ConfiguredID() {
			return true
		}
	}
	return false
}
