package history

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/printable"
	"gpcs/internal/cib/ophistory"
)

// Has reports whether any record in the group satisfies match.
func (s *EventGroup) Has(match func(*Record) bool) bool {
	found := false
	s.each(func(r *Record) { found = found || match(r) })
	return found
}

// Filter selects records. A record must match at least one value of each field. An empty field matches all records.
type Filter struct {
	Nodes, Resources, Users, Kinds []string
	SinceMS                        int64 // Unix ms
}

// Matches reports whether the filter selects r.
func (f Filter) Matches(r *Record) bool {
	if r.At < f.SinceMS {
		return false
	}
	for _, criterion := range []struct {
		values []string
		is     func(string) bool
	}{
		{f.Nodes, r.InvolvesNode}, {f.Resources, r.Touches}, {f.Users, func(v string) bool { return r.Edit != nil && r.User == v }},
		{f.Kinds, func(v string) bool { return r.Kind == Kind(v) }},
	} {
		if len(criterion.values) > 0 && !slices.ContainsFunc(criterion.values, criterion.is) {
			return false
		}
	}
	return true
}

// Unexplained reports whether the root of the group is a cluster action whose cause was not recorded.
func (s *EventGroup) Unexplained() bool {
	r := s.Root
	return r.Kind == Transition && (r.Decision == nil || r.Trigger == "") || r.Kind == Action && r.Result != nil && r.OK && r.Operation != ophistory.Monitor
}

// InvolvesNode reports whether the record concerns the given node.
func (r *Record) InvolvesNode(node string) bool {
	switch {
	case r.Node == node:
		return true
	case r.Members != nil && slices.Contains(slices.Concat(r.Joined, r.Gone), node), r.Fence != nil && r.Target == node,
		r.Edit != nil && r.changesMembership(node), r.SilenceDetails != nil && slices.Contains(r.SilentNodes, node):
		return true
	case r.Decision != nil:
		return slices.ContainsFunc(r.Moves, func(m Move) bool { return m.From == node || m.To == node })
	}
	return false
}

// Touches reports whether the record concerns the resource or other configuration element with the given ID.
func (r *Record) Touches(id string) bool {
	switch {
	case r.Result != nil:
		return isInstanceOf(r.Resource, id)
	case r.Decision != nil:
		return slices.ContainsFunc(r.Moves, func(m Move) bool { return isInstanceOf(m.Resource, id) })
	case r.Edit != nil:
		return r.affectsID(id)
	case r.ReplicationDetails != nil:
		return r.Database == id
	}
	return false
}

// WithoutDetails returns a copy of the record for a user who is restricted by ACLs. It omits the configuration
// differences, and also the command line, the reason and the output of agents, which could reveal them.
func (r Record) WithoutDetails() Record {
	if r.Edit != nil {
		r.Edit = &Edit{User: r.User, Client: r.Client, Origin: r.Origin, Before: r.Before, After: r.After, Lost: r.Lost,
			Invocation: r.Invocation, Stops: r.Stops, Starts: r.Starts, IsOrderly: r.IsOrderly, Failed: r.Failed,
			RecoveredAfter: r.RecoveredAfter}
		if r.Kind == Command { // it has not changed the configuration, and may be a refused login
			r.Command = hiddenRequest
		}
		r.Text = r.Edit.summary()
	}
	return r.WithoutOutput()
}

// hiddenRequest replaces the text of a command that the reader may not see.
const hiddenRequest = "a request whose details are hidden"

// WithoutOutput returns a copy of the record without the lines that an agent or its service has logged.
func (r Record) WithoutOutput() Record {
	if r.Result != nil && r.Output != nil {
		result := *r.Result
		result.Output, r.Result = nil, &result
	}
	if r.Incident != nil && r.Incident.State != nil {
		entry, state := *r.Incident, *r.Incident.State
		state.Output, entry.State, r.Incident = nil, &state, &entry
	}
	return r
}

// isInstanceOf reports whether instance is the given resource or one of its clone instances.
func isInstanceOf(instance, resource string) bool {
	return instance == resource || strings.HasPrefix(instance, resource+":")
}

// Undoable reports whether "pcs undo" without an argument can select this record. That requires a non-empty
// configuration change that a user made and that was not discarded.
func (r *Record) Undoable() bool {
	return r.Kind == Change && r.byUser() && !r.byAgent() && !r.isCleanup() && r.Lost == "" && len(r.Parts)+r.More > 0
}

// cancels reports whether r exactly reverses previous without being an undo. Two identical changes, such as two
// reorderings of one element, look like their own inverse but need not cancel out.
func (r *Record) cancels(previous *Record) bool {
	return !r.isUndo() && r.undoes(previous, nil, true) && !slices.Equal(r.Parts, previous.Parts)
}

// remainderOf reports whether r reverses all or a part of previous without being an undo. It returns previous without
// the reversed parts, or nil if nothing remains. A switchover removes its two constraints one at a time.
func (r *Record) remainderOf(previous *Record) (rest *Record, reverses bool) {
	if r.cancels(previous) {
		return nil, true
	}
	inverse := sortedParts(r.Parts, true)
	reversed, remaining := *previous.Edit, *previous.Edit
	reversed.Parts = slices.DeleteFunc(slices.Clone(previous.Parts), func(p Part) bool { return !slices.Contains(inverse, p) })
	remaining.Parts = slices.DeleteFunc(slices.Clone(previous.Parts), func(p Part) bool { return slices.Contains(inverse, p) })
	part, other := *previous, *previous
	part.Edit, other.Edit = &reversed, &remaining
	return &other, r.cancels(&part)
}

// continuesCommandOf reports whether the same command made r and previous.
func (r *Record) continuesCommandOf(previous *Record) bool {
	sameLine := previous.Command == r.Command && previous.User == r.User && previous.Origin == r.Origin
	sameRun := r.Invocation != "" && r.Invocation == previous.Invocation
	return sameLine || sameRun || r.isCleanup()
}

// DescribeChange describes a change for a confirmation prompt. It gives the time, the user and the command.
func (h *History) DescribeChange(r *Record, now time.Time) string {
	text := h.changeName(r) + " of " + formatTime(r.At, now)
	if r.Edit == nil {
		return text
	}
	if r.User != "" {
		text += " by " + r.User
	}
	return printable.Line(text + ": " + r.commandText())
}

// ChainErrors returns a message for each change whose starting configuration does not match the result of any earlier
// change. Such a mismatch means that a record was altered or removed.
func (h *History) ChainErrors() (problems []string) {
	reached := map[string]bool{}
	first := true
	for i := range h.Records {
		r := &h.Records[i]
		if r.Kind != Change || r.Edit == nil {
			continue
		}
		if !first && !reached[r.Before] {
			problems = append(problems, fmt.Sprintf("%s of %s was applied to a configuration that does not match any earlier "+
				"recorded change", h.changeName(r), time.UnixMilli(r.At).UTC().Format(time.DateTime+" UTC")))
		}
		reached[r.Before], reached[r.After], first = true, true, false
	}
	return problems
}
