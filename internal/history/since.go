package history

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/printable"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
)

// Since describes the event that brought a resource into its current state.
type Since struct {
	At       int64   `json:"at"` // Unix ms
	Resource string  `json:"resource"`
	How      string  `json:"how"`            // such as "moved from node1"
	Node     string  `json:"node,omitempty"` // the node on which it became active; empty if it stopped
	From     string  `json:"from,omitempty"`
	Cause    string  `json:"cause"` // ID of the root cause
	Why      string  `json:"why"`   // description of the root cause
	Outage   *Outage `json:"away,omitempty"`
	// Because is the scheduler's reason for the decision, if the root cause does not imply it.
	Because *cause.Cause `json:"because,omitempty"`
}

// Since returns the last start, promotion or move of a resource to a node. If node is empty, it returns the last stop
// or loss of the resource. It returns nil if the history has no such event.
func (h *History) Since(resource, node string) *Since {
	return h.SinceAmong(resource, node, func(*Since) bool { return true })
}

// SinceAmong is like Since, but considers only the results for which accept returns true.
func (h *History) SinceAmong(resource, node string, accept func(*Since) bool) *Since {
	groups := h.EventGroups()
	for i := range slices.Backward(groups) {
		if i+1 < len(groups) && groups[i+1].Has(func(r *Record) bool { return r.Kind == Change && r.Edit != nil && r.createsAnew(resource) }) {
			break // earlier events belong to a deleted resource with the same ID
		}
		s := &groups[i]
		f := s.resources()[resource]
		if f == nil {
			continue
		}
		how := s.arrivalText(f, node)
		if how == "" {
			continue
		}
		since := &Since{Resource: resource, How: how, Node: node, Cause: s.Root.ID, Why: s.Title()}
		s.each(func(r *Record) {
			if r.Kind == Action && r.Result != nil && r.Resource == resource && (r.OK || r == s.Root) && r.Operation != ophistory.Monitor {
				since.At = max(since.At, r.At)
			}
			if why := r.causeFor(resource, node); why != nil && !s.titleStates(why) && (why.IsFault() || s.needsExplanation() && !since.Because.IsFault()) {
				since.Because = why
			}
		})
		if f.outage != nil {
			since.From, since.Outage = f.outage.Node, f.outage
		}
		if since.At == 0 {
			since.At = s.Root.At
		}
		if accept(since) {
			return since
		}
	}
	return nil
}

// needsExplanation reports whether the root of the group does not say by itself why a resource would move. An example is a join.
func (s *EventGroup) needsExplanation() bool {
	r := s.Root
	return r.Kind == View && len(r.Gone) == 0 || r.Kind == Action && r.foundActive() || r.Kind == Transition && r.Trigger == ""
}

// causeFor returns the reason that a transition names for its decision about a resource, or nil. If node is not empty, the decision must be
// about the instance there.
func (r *Record) causeFor(resource, node string) *cause.Cause {
	if r.Kind == Transition {
		for _, m := range r.Moves {
			if m.Because != nil && isInstanceOf(m.Resource, resource) && (node == "" || m.Resource == resource || m.To == node) {
				return m.Because
			}
		}
	}
	return nil
}

// arrivalText describes how a resource became active on a node in this group, or how it stopped if node is empty. It
// returns "" if that did not happen.
func (s *EventGroup) arrivalText(f *resourceOutcome, node string) string {
	here := func(list []string) bool { return node != "" && slices.Contains(list, node) }
	switch {
	case node == "" && f.outage != nil && f.outage.To == 0 && f.outage.From > 0 && len(f.stopped) == 0:
		if f.outage.AtMost && s.Has(func(r *Record) bool { return r.ID == f.outage.Cause && r.Kind == Action && r.Resource == f.id }) {
			return "found failed on " + f.outage.Node
		}
		return "lost with " + f.outage.Node
	case node == "" && len(f.started) == 0 && len(f.stopped) > 0:
		return "stopped"
	case f.migrated != "" && f.migrated == node:
		return "live-migrated"
	case here(f.promoted):
		return "promoted"
	case here(f.started) && f.outage != nil && f.outage.On == node && f.outage.Node != node:
		return "moved from " + f.outage.Node
	case here(f.started) && f.outage != nil && f.outage.On == node, here(f.started) && slices.Contains(f.stopped, node):
		return "restarted"
	case here(f.started):
		return "started"
	}
	return ""
}

// Line returns the last line of the output of "pcs why".
func (s *Since) Line(h *History, now time.Time) string {
	var id string
	if !strings.HasPrefix(s.Cause, "t") { // the ID of an action or a transition is too long for a sentence
		id = " (" + h.Name(s.Cause) + ")"
	}
	text := "since " + formatTime(s.At, now) + ": " + s.How
	root, err := h.Find(s.Cause)
	switch {
	case s.Because != nil:
		text += " because " + s.Because.String() + ", after " + s.Why + id
	case err == nil && root.Kind == View && s.From != "" && slices.Contains(root.lost(), s.From):
		text += s.departure("was lost") + id
	case err == nil && root.Kind == View && s.From != "" && slices.Contains(root.Gone, s.From):
		text += s.departure("left the cluster") + id
	case err == nil && root.Edit != nil && root.User != "":
		text += " by " + root.User + ": " + root.commandText() + id
	case err == nil && root.Edit == nil:
		text += " because " + s.Why + id
	default:
		text += " after " + s.Why + id
	}
	if s.Outage != nil && s.Outage.To != 0 {
		text += ";" + downtimeText([]Outage{*s.Outage}, now)[1:]
	}
	return printable.Line(text)
}

// departure says what has happened to the resource's earlier node, in words that can follow s.How.
func (s *Since) departure(event string) string {
	if strings.HasSuffix(s.How, " "+s.From) {
		return ", which " + event
	}
	return " after " + s.From + " " + event
}
