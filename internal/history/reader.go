package history

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// VisibleTo returns the form of the record that a user who is restricted by ACLs may see. canSee reports whether the
// user may see a resource. The second result is false if the record concerns only resources that are hidden from the
// user, or if its kind has no rule here: an incident, or a kind of a later release, may name any resource.
func (r Record) VisibleTo(canSee func(resource string) bool) (Record, bool) {
	r = r.WithoutDetails()
	r.Cause = slices.DeleteFunc(slices.Clone(r.Cause), namesResource)
	switch {
	case r.Kind == Change || r.Kind == Command:
		return r, r.Edit != nil
	case r.Kind == View || r.Kind == Silence: // they name only nodes
		return r, true
	case r.Kind == Replication && r.ReplicationDetails != nil:
		r.Text = r.ReplicationDetails.describe(r.Node) // the rest can quote the server's log
		return r, canSee(r.Database)
	case (r.Kind == Action || r.Kind == Tolerated) && r.Result != nil:
		return r, r.Resource == "" || canSee(instanceSuffix().ReplaceAllString(r.Resource, ""))
	case r.Kind == Transition && r.Decision != nil:
		d := *r.Decision
		d.Trigger, d.TriggerKind, d.TriggerNode, d.Moves = "", "", "", nil // these fields may name any resource
		for _, m := range r.Moves {
			if m.Why, m.Because = "", nil; m.Change == "fence" || canSee(instanceSuffix().ReplaceAllString(m.Resource, "")) {
				d.Moves = append(d.Moves, m)
			}
		}
		seen := len(d.Moves) > 0 || len(r.Moves) == 0
		r.Decision, r.Text = &d, d.summary()
		return r, seen
	case r.Kind == Fencing && r.Fence != nil:
		f := *r.Fence
		if c := f.Because; c != nil && (c.Resource != "" && !canSee(c.Resource) || c.Resource == "" && namesResource(c.Event)) {
			f.Because = nil
		}
		if f.Device != "" { // it may list several devices, and any of them may be hidden
			f.Device, f.Failure = "", ""
		}
		r.Fence, r.Text = &f, f.summary()
		return r, true
	}
	return r, false
}

// namesResource reports whether a record ID contains a resource ID, as the ID of an action outside a transition does.
func namesResource(id string) bool { return strings.HasPrefix(id, "x") }

// instanceSuffix matches the instance number at the end of a clone instance's ID.
var instanceSuffix = lazyregexp.Of(`:\d+$`)

// Reverted reports, by ID, which changes "pcs undo" has reverted. A change is not reverted if its undo was undone in
// turn. If a command such as "pcs resource move" reverts its own change, both of its changes count as reverted.
func (h *History) Reverted() map[string]bool {
	// undid maps the ID of an undo to the changes that it reverted.
	reverted, undid := map[string]bool{}, map[string][]string{}
	var setReverted func(id string, value bool)
	setReverted = func(id string, value bool) { // reverting an undo restores the changes that it reverted
		reverted[id] = value
		for _, reverted := range undid[id] {
			setReverted(reverted, !value)
		}
	}
	var list []*Record
	var previous *Record // the last change by a user, unless it is already reverted by its own command
	var steps []string   // the IDs of the changes that have reversed parts of previous
	for i := range h.Records {
		r := &h.Records[i]
		if r.Kind != Change || r.Edit == nil || r.Lost != "" {
			continue
		}
		if r.byUser() {
			rest, reverses := r, false
			if previous != nil && r.Command != "" && r.continuesCommandOf(previous) {
				rest, reverses = r.remainderOf(previous)
			}
			if !reverses {
				previous, steps = r, nil
			} else if steps = append(steps, r.ID); rest != nil {
				previous = rest
			} else {
				for _, id := range append(steps, previous.ID) {
					reverted[id] = true
				}
				previous = nil
			}
		}
		if r.isUndo() {
			var last *Record // the most recent change by a user
			for _, other := range slices.Backward(list) {
				if last == nil && other.Undoable() {
					last = other
				}
				if last != nil && r.undoes(other, last, false) {
					undid[r.ID] = append(undid[r.ID], other.ID)
					setReverted(other.ID, true)
				}
				if len(undid[r.ID]) == r.undoCount() {
					break
				}
			}
		}
		list = append(list, r)
	}
	return reverted
}

// Resources returns the sorted IDs of the resources that the group concerns, without instance numbers.
func (s *EventGroup) Resources() []string {
	ids := map[string]bool{}
	for id := range s.resources() {
		ids[instanceSuffix().ReplaceAllString(id, "")] = true
	}
	s.each(func(r *Record) {
		if r.Edit == nil {
			return
		}
		for _, p := range r.Parts {
			for _, m := range resourceIDPattern().FindAllStringSubmatch(p.Path+p.Old+p.New, -1) {
				ids[m[1]+m[2]] = true
			}
		}
	})
	return slices.Sorted(maps.Keys(ids))
}

// resourceIDPattern matches resource IDs in paths and in XML.
var resourceIDPattern = lazyregexp.Of(`\b(?:primitive|group|clone|master|bundle)(?:\[@id='([^']+)'\]|\s[^>]*?\bid="([^"]+)")`)

// Nodes returns the sorted names of the nodes that the group concerns.
func (s *EventGroup) Nodes() []string {
	names := map[string]bool{}
	s.each(func(r *Record) {
		list := []string{r.Node}
		switch {
		case r.Members != nil:
			list = slices.Concat(r.Joined, r.Gone)
		case r.Fence != nil:
			list = append(list, r.Target)
		case r.Decision != nil:
			list = nil // the actions of the transition name the affected nodes
		}
		for _, name := range list {
			names[name] = true
		}
	})
	delete(names, "")
	return slices.Sorted(maps.Keys(names))
}

// Compare describes how the configurations of two CIBs differ, as Differences does. Secrets are masked. private may be
// nil.
func Compare(before, after *cib.Document, private redact.PrivateParameters) []string {
	s := redact.FromCIB(before, private)
	s.LearnCIB(after.Root(), private)
	e := &Edit{}
	e.Parts, e.More = recordedParts(before, after, s)
	return (&Record{Edit: e}).Differences()
}
