package viewmodel

import (
	"fmt"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/status"
)

// setPrimitiveStatus derives the status of a primitive from its instances. Failed operations are errors if the
// resulting status is "failed", and warnings otherwise.
func setPrimitiveStatus(res *Resource, failures []Issue) {
	active, broken := false, len(failures) > 0
	for _, i := range res.Instances {
		active = active || i.Active
		broken = broken || i.Failed
	}
	switch {
	case res.Disabled:
		res.Status = disabled
	case active:
		res.Status = running
	case broken:
		res.Status = failed
	default:
		res.Status = blocked
	}
	if res.Status == failed {
		res.Errors = append(res.Errors, failures...)
	} else {
		res.Warnings = append(res.Warnings, failures...)
	}
}

// setGroupStatus gives a group the status of its first member, or "partially running" if the first member runs and a
// later one does not. The members' target roles take precedence over the group's.
func setGroupStatus(res *Resource) {
	res.Status = running
	for i, m := range res.Members {
		res.Disabled = res.Disabled && m.Disabled
		if i == 0 {
			res.Status = m.Status
		} else if res.Status == running && m.Status != running {
			res.Status = partiallyRunning
		}
	}
	if res.Disabled {
		res.Status = disabled
	}
}

// setCloneStatus gives a clone the status of the cloned resource. A promotable clone without a promoted instance gets a
// warning, and is at best "partially running".
func setCloneStatus(res *Resource) {
	res.Disabled = res.Disabled && res.Member.Disabled
	res.Status = res.Member.Status
	if res.Disabled || !res.Promotable || isPromoted(res.Member) {
		return
	}
	res.Warnings = append(res.Warnings, Issue{Message: "The resource is promotable, but is not promoted on any node", Type: "no_master"})
	if res.Status == running {
		res.Status = partiallyRunning
	}
}

func isPromoted(r Resource) bool {
	if r.Group != nil {
		for _, m := range r.Members {
			if isPromoted(m) {
				return true
			}
		}
		return false
	}
	for _, i := range r.Instances {
		if i.Role == "Master" {
			return true
		}
	}
	return false
}

// failures returns the failed operations in view, by the resource's ID in the configuration.
func failures(view *status.View) map[string][]Issue {
	found := map[string][]Issue{}
	for _, o := range view.Failed {
		id := o.Resource
		if r := view.Resource(id); r != nil {
			id = r.Defined
		}
		text := fmt.Sprintf("%s failed on %s: %s", o.Task, o.Node.Name, ophistory.ExitText(o.RC))
		if o.Reason != "" {
			text += " (" + o.Reason + ")"
		}
		if o.Changed > 0 {
			text += ", " + time.Unix(o.Changed, 0).In(view.Now.Location()).Format(time.DateTime)
		}
		found[id] = append(found[id], Issue{Message: text})
	}
	return found
}
