package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// Headline is the shortest description of an event group. It says what happened, not which command was run.
type Headline struct {
	// Text is the headline. It is empty for a command that had no recorded effect.
	Text string
	// Failed is true if a node was lost, a resource ran twice, or an action, a command or a fencing attempt failed.
	Failed bool
	// DowntimeMS is the length of the longest outage that ended in the group, or 0 if a resource has failed to start. AtMost
	// is true if it is an upper bound.
	DowntimeMS int64
	AtMost     bool
}

// maxHeadlineParts is the maximum number of facts in a headline.
const maxHeadlineParts = 2

// Headline returns the most important facts of the group: failures, then membership changes and fencing, then the
// effects on resources. For a change without such effects, it names the changed part of the configuration.
func (s *EventGroup) Headline(now time.Time) Headline {
	failures, membership := s.incidents()
	failures = append(s.overlapHeadline(), failures...)
	h := Headline{Failed: len(failures) > 0 || s.Has(func(r *Record) bool { return r.Kind == Command && r.Failed })}
	outcomes := slices.SortedFunc(maps.Values(s.resources()), func(a, b *resourceOutcome) int {
		return cmp.Or(a.last-b.last, cmp.Compare(a.id, b.id))
	})
	for _, f := range outcomes {
		// Count an outage that began in another event group only if the resource was recovered in this group.
		if o := f.outage; o != nil && o.To != 0 && o.Length(0) > h.DowntimeMS && s.Has(func(r *Record) bool { return r.ID == o.End }) {
			h.DowntimeMS, h.AtMost = o.Length(0), o.AtMost
		}
	}
	if slices.ContainsFunc(outcomes, (*resourceOutcome).staysDown) { // a shorter outage of another resource would mislead
		h.DowntimeMS, h.AtMost = 0, false
	}
	parts := slices.Concat(failures, membership, s.effects(outcomes, now))
	switch {
	case len(parts) > 0:
		h.Text = strings.Join(parts[:min(len(parts), maxHeadlineParts)], "; ")
	case s.Root.Edit == nil:
		h.Text = s.Title()
	case s.Root.Kind == Change:
		h.Text = s.Root.changeSummary()
	}
	return h
}

// staysDown reports whether the resource has failed to start, and has not started anywhere in the group.
func (f *resourceOutcome) staysDown() bool {
	return len(f.started)+len(f.promoted) == 0 && slices.ContainsFunc(f.failures, func(r *Record) bool { return r.Operation == ophistory.Start })
}

// overlapHeadline returns a phrase that names the resources that ran twice, or nil if there are none.
func (s *EventGroup) overlapHeadline() []string {
	var ids []string
	for _, o := range s.overlaps {
		ids = appendOnce(ids, o.Resource)
	}
	switch len(ids) {
	case 0:
		return nil
	case 1:
		return []string{ids[0] + " " + s.overlaps[0].summary()}
	}
	return []string{abbreviate(ids, "resources") + " ran twice"}
}

// incidents returns phrases for the failures in the group, and for its other membership changes and fencing actions.
func (s *EventGroup) incidents() (failures, membership []string) {
	add := func(list *[]string, text string) {
		if !slices.Contains(*list, text) {
			*list = append(*list, text)
		}
	}
	s.each(func(r *Record) {
		switch {
		case r.Kind == Action && r.Vanished:
			add(&failures, r.Resource+" no longer ran on "+r.Node)
		case r.Kind == Action && r.Disconnected:
			add(&membership, "the connection to "+r.Resource+" was lost")
		case r.Kind == Action && !r.OK && !r.foundActive() && r.Operation == ophistory.Monitor:
			add(&failures, r.Resource+" failed on "+r.Node)
		case r.Kind == Action && !r.OK && !r.foundActive():
			add(&failures, r.Resource+" failed to "+r.Operation+" on "+r.Node)
		case r.Kind == Fencing && r.State == fence.Failed:
			add(&failures, "fencing of "+r.Target+" failed")
		case r.Kind == Fencing && r.State == fence.Success && r.Act != fence.Leave && r.Act != fence.On:
			if i := slices.Index(failures, r.Target+" was lost"); i >= 0 {
				failures[i] += " and fenced"
			} else {
				add(&membership, r.Target+" was fenced")
			}
		case r.Kind == View:
			lost, left := s.departures(r)
			if len(lost) > 0 {
				add(&failures, abbreviate(lost, "nodes")+wasOrWere(len(lost))+" lost")
			}
			if len(left) > 0 {
				add(&membership, abbreviate(left, "nodes")+" left the cluster")
			}
			if len(r.Joined) > 0 {
				add(&membership, abbreviate(r.Joined, "nodes")+" joined the cluster")
			}
		}
	})
	return failures, membership
}

// departures returns the nodes that a membership change removed, split into lost nodes and nodes that left cleanly.
func (s *EventGroup) departures(view *Record) (lost, left []string) {
	for _, node := range view.Gone {
		if slices.Contains(view.Left, node) || s.Has(func(r *Record) bool { return r.Kind == Fencing && r.Act == fence.Leave && r.Target == node }) {
			left = append(left, node)
		} else if !slices.Contains(view.Fenced, node) {
			lost = append(lost, node)
		}
	}
	return lost, left
}

// effects returns one phrase for each distinct outcome. Outcomes that affect the most resources come first.
func (s *EventGroup) effects(outcomes []*resourceOutcome, now time.Time) []string {
	ids := map[string][]string{}
	var texts []string
	for _, f := range outcomes {
		text := s.outcomeText(f, now)
		if text == "" || len(f.failures) > 0 && len(f.started) == 0 {
			continue // omit the stop that follows a failed start
		}
		if ids[text] == nil {
			texts = append(texts, text)
		}
		ids[text] = append(ids[text], f.id)
	}
	slices.SortStableFunc(texts, func(a, b string) int { return len(ids[b]) - len(ids[a]) })
	for i, text := range texts {
		subject := abbreviate(ids[text], "resources")
		if len(ids[text]) > 1 {
			text = pluralVerbs.Replace(text)
		}
		texts[i] = subject + " " + text
	}
	return texts
}

var pluralVerbs = strings.NewReplacer("was ", "were ", "runs ", "run ", "lost its instance ", "lost their instances ")

// abbreviate joins up to two names. It replaces a longer list with a count, such as "5 resources".
func abbreviate(names []string, plural string) string {
	if len(names) > 2 {
		return fmt.Sprintf("%d %s", len(names), plural)
	}
	return report.JoinAnd(names)
}

// sectionNames describes the sections of the configuration, by tag.
var sectionNames = map[string]string{
	"crm_config": "Cluster properties", "nodes": "Node attributes", "resources": "Resources", "constraints": "Constraints",
	"rsc_defaults": "Resource defaults", "op_defaults": "Operation defaults", "fencing-topology": "Fencing levels",
	"alerts": "Alerts", "acls": "ACLs", "tags": "Tags",
}

// changeSummary names what a change affected: one resource, one section, or the configuration as a whole.
func (e *Edit) changeSummary() string {
	var subjects []string
	for _, p := range e.Parts {
		segments := strings.Split(strings.TrimPrefix(p.Path, "/cib/configuration/"), "/")
		subject := sectionNames[segments[0]]
		for _, tag := range []string{"primitive", "group", "clone", "bundle"} {
			if id := idOf(p.Path, tag); id != "" && subject == sectionNames["resources"] {
				subject = "Resource " + id
			}
		}
		if whole := p.Name == "" && !p.Moved && strings.HasSuffix(p.Path, "[@id='"+strings.TrimPrefix(subject, "Resource ")+"']"); whole && p.Old == "" {
			subject += " created"
		} else if whole && p.New == "" {
			subject += " deleted"
		} else if subject != "" {
			subject += " changed"
		}
		subjects = append(subjects, subject)
	}
	if subjects = slices.Compact(subjects); len(subjects) != 1 || subjects[0] == "" || e.More > 0 {
		return "Configuration changed"
	}
	return subjects[0]
}
