package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/ophistory"
)

// resourceOutcome summarizes what happened to one resource in an event group.
type resourceOutcome struct {
	id              string
	started         []string // nodes on which it started; this and the next three fields are in chronological order
	promoted        []string
	stopped         []string
	demoted         []string
	migrated        string
	transfers       []transfer // the successful starts and stops, in chronological order
	outages         []Outage   // all outages, of which outage is the last
	failures        []*Record  // failed actions, other than the root of the group
	outage          *Outage
	outageBeganHere bool // whether the outage began in this group
	last            int  // position of the resource's last record in the group
}

// transfer is a start or a stop of a resource on a node.
type transfer struct {
	node  string
	start bool
}

// destinations returns the nodes to which the resource moved in turn. It returns nil if anything else started or
// stopped it.
func (f *resourceOutcome) destinations() (nodes []string) {
	for i, t := range f.transfers {
		if t.start != (i%2 == 1) || i > 0 && t.start == (t.node == f.transfers[i-1].node) {
			return nil
		}
		if t.start {
			nodes = append(nodes, t.node)
		}
	}
	if len(f.transfers)%2 == 1 || len(f.promoted) > 0 {
		return nil
	}
	return nodes
}

// maxSeparateLines is the maximum number of resources that each get their own line. With more resources, equal outcomes
// are combined.
const maxSeparateLines = 12

// outcomeLines describes what happened to the resources in the group, in the order in which their last actions
// finished.
func (s *EventGroup) outcomeLines(now time.Time) []string {
	var list []*resourceOutcome
	for _, f := range s.resources() {
		list = append(list, f)
	}
	slices.SortFunc(list, func(a, b *resourceOutcome) int { return cmp.Or(a.last-b.last, cmp.Compare(a.id, b.id)) })
	type sentence struct {
		what    string
		who     []string
		outages []Outage
	}
	var all []*sentence
	for _, f := range list {
		what := s.outcomeText(f, now)
		if what == "" {
			continue
		}
		same := slices.IndexFunc(all, func(o *sentence) bool { return o.what == what })
		if same < 0 || len(list) <= maxSeparateLines {
			all = append(all, &sentence{what: what})
			same = len(all) - 1
		}
		all[same].who = append(all[same].who, f.id)
		if len(f.destinations()) > 1 {
			all[same].outages = append(all[same].outages, f.outages...)
		} else if f.outage != nil {
			all[same].outages = append(all[same].outages, *f.outage)
		}
	}
	var out []string
	for _, f := range list {
		for _, r := range f.failures {
			out = append(out, fmt.Sprintf("%s of %s on %s failed: %s", r.Operation, r.Resource, r.Node, r.statusText()))
		}
	}
	for i, o := range all {
		text := o.what
		if len(o.who) > 1 {
			text = fmt.Sprintf("%d resources %s", len(o.who), o.what)
		} else if i > 0 || s.Root.Kind != Action || s.Root.OK || s.Root.Resource != o.who[0] {
			text = o.who[0] + " " + o.what
		}
		out = append(out, text+downtimeText(o.outages, now))
	}
	return out
}

// downtimeText returns a phrase that gives the length of the outages. It returns "" if any outage has not ended.
func downtimeText(list []Outage, now time.Time) string {
	if len(list) == 0 {
		return ""
	}
	least, longest, atMost := list[0].Length(now.UnixMilli()), int64(0), ""
	for _, o := range list {
		if o.To == 0 {
			return ""
		}
		least, longest = min(least, o.Length(0)), max(longest, o.Length(0))
		if o.AtMost {
			atMost = "at most "
		}
	}
	if FormatDuration(least) != FormatDuration(longest) {
		return ", down for " + FormatDuration(least) + " to " + FormatDuration(longest)
	}
	return ", down for " + atMost + FormatDuration(longest)
}

// resources returns the outcome of each resource in the group, by resource ID.
func (s *EventGroup) resources() map[string]*resourceOutcome {
	all := map[string]*resourceOutcome{}
	n := 0
	in := map[string]bool{}
	s.each(func(r *Record) {
		in[r.ID] = true
		// Skip successful actions of fence devices, because their placement does not matter to users.
		if n++; r.Kind != Action || r.Result == nil || r.Fences && r.OK {
			return
		}
		f := all[r.Resource]
		if f == nil {
			f = &resourceOutcome{id: r.Resource}
			all[r.Resource] = f
		}
		f.addAction(r, r == s.Root)
		f.last = n
	})
	for i := range s.outages {
		if s.outages[i].fences {
			continue
		}
		if f := all[s.outages[i].Resource]; f != nil {
			f.outage, f.outageBeganHere = &s.outages[i], in[s.outages[i].Cause]
			f.outages = append(f.outages, s.outages[i])
		} else if r := s.outages[i].Resource; s.outages[i].To == 0 || s.endsLater(s.outages[i]) {
			all[r] = &resourceOutcome{id: r, outage: &s.outages[i], last: n}
		}
	}
	return all
}

// endsLater reports whether an outage of the group has been ended by an action of another group. The history may not know all instances
// of a clone, so those do not count.
func (s *EventGroup) endsLater(o Outage) bool {
	return o.To != 0 && !o.fences && !o.cloned && !s.Has(func(r *Record) bool { return r.ID == o.End })
}

func (f *resourceOutcome) addAction(r *Record, root bool) {
	switch {
	case r.foundActive(), r.Vanished:
	case r.Released: // like a fencing, it is part of the loss of the node
	case !r.OK:
		if !root {
			f.failures = append(f.failures, r)
		}
	case r.Operation == ophistory.Start:
		f.started, f.transfers = appendOnce(f.started, r.Node), append(f.transfers, transfer{r.Node, true})
	case r.Operation == ophistory.Stop:
		f.stopped, f.transfers = appendOnce(f.stopped, r.Node), append(f.transfers, transfer{r.Node, false})
	case r.Operation == ophistory.Promote:
		f.promoted = appendOnce(f.promoted, r.Node)
	case r.Operation == ophistory.Demote:
		f.demoted = appendOnce(f.demoted, r.Node)
	case r.Operation == ophistory.MigrateFrom:
		f.migrated = r.Node
	}
}

// outcomeText describes a resource's outcome without naming the resource. It returns "" if there is nothing to report.
func (s *EventGroup) outcomeText(f *resourceOutcome, now time.Time) string {
	recovered := f.outage != nil && f.outage.On != "" && (slices.Contains(f.started, f.outage.On) || slices.Contains(f.promoted, f.outage.On))
	there := func(node string) string {
		if s.Root.Kind == Action && s.Root.Node == node && s.Root.Resource == f.id {
			return "there"
		}
		return "on " + node
	}
	switch {
	case f.migrated != "":
		return "was live-migrated to " + f.migrated
	case len(f.destinations()) > 1:
		return "moved to " + strings.Join(f.destinations(), ", then to ")
	case len(f.started) > 1 && len(f.promoted) == 0 && sameNodes(f.started, f.stopped):
		return "restarted on " + report.JoinAnd(f.started)
	case recovered && len(f.promoted) > 0:
		return "was promoted " + there(f.outage.On)
	case recovered && len(f.started) == 1 && len(f.stopped) > 1 && len(f.failures) == 0:
		return "stopped on " + report.JoinAnd(f.stopped) + ", and started on " + f.outage.On
	case recovered && f.outage.On == f.outage.Node && f.outageBeganHere:
		return "restarted " + there(f.outage.On)
	case recovered && f.outage.On == f.outage.Node:
		return "started on " + f.outage.On
	case recovered:
		return "moved to " + f.outage.On
	case len(f.promoted) > 0:
		return "was promoted on " + report.JoinAnd(f.promoted)
	case sameNodes(f.started, f.stopped) && len(f.started) > 0:
		return "restarted on " + report.JoinAnd(f.started)
	case len(f.started) > 0:
		return "started on " + report.JoinAnd(f.started)
	case f.outage != nil && f.outage.To == 0 && len(f.failures)+len(f.stopped)+len(f.demoted) == 0:
		return s.unrecoveredText(f.outage)
	case f.outage != nil && len(f.transfers)+len(f.failures)+len(f.demoted) == 0 && s.endsLater(*f.outage):
		return "was not recovered at first, and later started on " + f.outage.On
	case len(f.stopped) > 0:
		return "stopped on " + report.JoinAnd(f.stopped)
	case len(f.demoted) > 0:
		return "was demoted on " + report.JoinAnd(f.demoted)
	}
	return ""
}

// unrecoveredText describes a resource whose outage has not ended.
func (s *EventGroup) unrecoveredText(o *Outage) string {
	text, isPartial := "is not recovered", s.all != nil && s.all.IsPartial
	if isPartial {
		text += " as far as the archive shows"
	}
	switch {
	case s.awaitsFencing(o.Node) && !s.hasReleased(o):
		return text + ", and may still run on " + o.Node
	case o.cloned:
		return "lost its instance on " + o.Node
	case isPartial:
		return text
	}
	return "runs nowhere"
}

// sameNodes reports whether a and b contain the same nodes, in any order.
func sameNodes(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// appendOnce appends a node to a list, and removes an earlier occurrence of it.
func appendOnce(list []string, node string) []string {
	return append(slices.DeleteFunc(list, func(n string) bool { return n == node }), node)
}

// hasReleased reports whether the group has the release of the resource of an outage by its lost node.
func (s *EventGroup) hasReleased(o *Outage) bool {
	return s.Has(func(r *Record) bool { return r.isReleaseOf(o) })
}

func (r *Record) isReleaseOf(o *Outage) bool {
	return r.Kind == Action && r.Result != nil && r.Released && r.Resource == o.Resource && r.Node == o.Node
}
