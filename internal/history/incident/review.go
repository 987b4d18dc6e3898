package incident

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/history"
)

const (
	// gatherTime is how long after its first fault an incident absorbs all other faults. Its first message waits for this time, so
	// that it can say what the cluster did.
	gatherTime = 10 * time.Second
	// quietTime is how long everything that has failed must work before an incident ends. A resource that keeps failing therefore
	// causes one incident.
	quietTime = 30 * time.Second
	// MaxFaultAge is the age above which a fault opens no incident. Older records arrive when a node catches up.
	MaxFaultAge = 15 * time.Minute
	// maxActions is the maximum number of sentences about the cluster's actions.
	maxActions = 20
)

// Observation is what the DC knows at one moment.
type Observation struct {
	Now  time.Time
	Node string // the DC
	// Recent holds the recent records, in any order.
	Recent  []history.Record
	Cluster *model.Cluster
	IsDrill bool // a drill is running
	// Recipients lists the keys of the built-in alerts' recipients.
	Recipients []string
}

// Reviewer holds what a DC remembers between two reviews. The zero value is ready to use.
type Reviewer struct {
	progress map[string]*progress // by incident ID
}

// progress is the DC's knowledge about an open incident.
type progress struct {
	healthySince time.Time       // zero while something that has failed does not work
	counted      map[string]bool // the IDs of the recent failures that the incident has counted
	failures     int
	describedAt  time.Time
}

// Review opens, updates and ends incidents. It adds the new records to the log, and returns them.
func (v *Reviewer) Review(l *Log, o Observation) (records []history.Record) {
	if v.progress == nil {
		v.progress = map[string]*progress{}
	}
	h := &history.History{Records: history.Merge(o.Recent)}
	groups, groupOf := h.EventGroups(), map[string]*history.EventGroup{}
	for i := range groups {
		groups[i].Each(func(r *history.Record) { groupOf[r.ID] = &groups[i] })
	}
	incidents := slices.DeleteFunc(l.sorted(), func(r history.Record) bool {
		ended := r.Incident.State.EndedMS
		return ended != 0 && o.Now.Sub(time.UnixMilli(ended)) > 2*MaxFaultAge
	})
	faults := map[string][]*history.Record{} // by incident ID
	for i := range h.Records {
		fault := &h.Records[i]
		if !fault.IsFault() || groupOf[fault.ID] == nil {
			continue
		}
		root := groupOf[fault.ID].Root.ID
		at := slices.IndexFunc(incidents, func(r history.Record) bool { return covers(r, fault, root, faults[r.ID]) })
		if at < 0 && o.Now.Sub(time.UnixMilli(fault.At)) <= MaxFaultAge {
			at, incidents = len(incidents), append(incidents, open(fault, root, o))
		}
		if at >= 0 {
			faults[incidents[at].ID] = append(faults[incidents[at].ID], fault)
		}
	}
	for _, r := range incidents {
		if r.Incident.State.EndedMS != 0 {
			delete(v.progress, r.ID)
		} else if next, isDue := v.update(r, faults[r.ID], groupOf, o); isDue {
			records = append(records, next)
		}
	}
	l.Add(records...)
	return records
}

// covers reports whether a fault belongs to an incident. root is the root of the fault's event group, and earlier holds the
// incident's other recent faults.
func covers(r history.Record, fault *history.Record, root string, earlier []*history.Record) bool {
	i := r.Incident.State
	if fault.ID == i.Event {
		return true
	}
	if fault.At < i.BeganMS-gatherTime.Milliseconds() || i.EndedMS != 0 && fault.At > i.EndedMS {
		return false
	}
	allResources, allNodes := subjects(i, earlier)
	resources, nodes := fault.FaultSubjects()
	// A lost node records the loss of the others, and what fails in its partition.
	isOnLostNode := fault.Kind == history.View && slices.Contains(allNodes, fault.Node)
	return fault.At <= i.BeganMS+gatherTime.Milliseconds() || root == r.Incident.Root || isOnLostNode ||
		overlap(resources, allResources) || overlap(nodes, allNodes)
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

// subjects returns the resources and nodes of an incident, extended by those of some faults.
func subjects(i *api.Incident, faults []*history.Record) (resources, nodes []string) {
	add := func(list []string, names []string) []string {
		for _, name := range names {
			if !slices.Contains(list, name) {
				list = append(slices.Clip(list), name)
			}
		}
		return list
	}
	resources, nodes = i.Resources, i.Nodes
	for _, f := range faults {
		if r, n := f.FaultSubjects(); f.Kind != history.View || !slices.Contains(nodes, f.Node) {
			resources, nodes = add(resources, r), add(nodes, n)
		}
	}
	return resources, nodes
}

// open returns the record of a new incident, without a description. Every DC derives the same ID from a fault.
func open(fault *history.Record, root string, o Observation) history.Record {
	sum := sha256.Sum256(fmt.Append(nil, fault.ID, fault.At/time.Hour.Milliseconds())) // a new cluster repeats the IDs of views
	id := fmt.Sprintf("i%x", sum[:4])
	return history.Record{ID: id, At: fault.At, Kind: history.Incident, Node: o.Node, Incident: &history.IncidentEntry{ID: id, Root: root,
		Recipients: o.Recipients, HadQuorum: o.Cluster.Quorate, State: &api.Incident{ID: id, BeganMS: fault.At, Event: fault.ID, IsDrill: o.IsDrill}}}
}

// update returns the next revision of an open incident, and whether it should be stored now.
func (v *Reviewer) update(r history.Record, faults []*history.Record, groupOf map[string]*history.EventGroup, o Observation) (history.Record, bool) {
	old := r.Incident
	entry, state := *old, *old.State
	entry.State, r.Incident = &state, &entry
	p := v.progress[r.ID]
	if p == nil {
		p = &progress{}
		v.progress[r.ID] = p
	}
	state.Resources, state.Nodes = subjects(&state, faults)
	state.Failures = p.count(faults, state.Failures)
	describe(&entry, faults, groupOf, o.Now)
	if !isHealthy(o.Cluster, &state) {
		p.healthySince = time.Time{}
	} else if p.healthySince.IsZero() {
		p.healthySince = o.Now
	} else if o.Now.Sub(p.healthySince) >= quietTime {
		state.EndedMS = max(p.healthySince.UnixMilli(), state.BeganMS)
		for _, f := range faults { // the clock of an earlier DC may have been ahead
			state.EndedMS = max(state.EndedMS, f.At)
		}
	}
	// A long incident is described less and less often, because each revision takes space.
	isUrgent := old.Revision == 0 || state.EndedMS != 0 || len(state.Resources)+len(state.Nodes) > len(old.State.Resources)+len(old.State.Nodes)
	if !isUrgent && (reflect.DeepEqual(entry, *old) || o.Now.Sub(p.describedAt) < o.Now.Sub(time.UnixMilli(state.BeganMS))/20) {
		return r, false
	}
	entry.Revision, p.describedAt, r.Text = old.Revision+1, o.Now, "incident "+r.ID+": "+state.Cause
	return r, true
}

// count returns the number of an incident's failed operations, given its recent faults and the stored number. A new fault
// restarts the quiet time.
func (p *progress) count(faults []*history.Record, stored int) int {
	counted := make(map[string]bool, len(faults))
	for _, f := range faults {
		if counted[f.ID] = true; p.counted[f.ID] {
			continue
		}
		if p.healthySince = (time.Time{}); f.Kind == history.Action {
			p.failures++
		}
	}
	p.counted, p.failures = counted, max(p.failures, stored)
	return p.failures
}

// describe updates the text of an incident from the event groups of its faults. It keeps the text once the first fault is no
// longer among the recent records.
func describe(e *history.IncidentEntry, faults []*history.Record, groupOf map[string]*history.EventGroup, now time.Time) {
	i := e.State
	at := slices.IndexFunc(faults, func(f *history.Record) bool { return f.ID == i.Event })
	if at < 0 {
		return
	}
	first := groupOf[i.Event]
	first.Describe(i, faults[at], now)
	e.HasFenced = e.HasFenced || first.HasFenced()
	described := []*history.EventGroup{first}
	for _, f := range faults {
		if g := groupOf[f.ID]; !slices.Contains(described, g) && (f.Kind != history.View || !slices.Contains(i.Nodes, f.Node)) {
			described = append(described, g)
		}
	}
	const maxGroups = 3 // the first and the latest
	for _, g := range described[max(1, len(described)-maxGroups+1):] {
		i.Actions = append(append(i.Actions, "then: "+g.Title()), g.Outcome(now)...)
	}
	for _, g := range described[1:] {
		if h := g.Headline(now); h.DowntimeMS > i.OutageMS {
			i.OutageMS, i.OutageAtMost = h.DowntimeMS, h.AtMost
		}
	}
	if more := len(i.Actions) - maxActions; more > 0 {
		i.Actions = append(i.Actions[:maxActions], fmt.Sprintf("and %d more", more))
	}
}

// isHealthy reports whether the nodes and resources of an incident work, or are no longer meant to.
func isHealthy(c *model.Cluster, i *api.Incident) bool {
	for _, name := range i.Nodes {
		if n := c.Node(name); n != nil && (n.Unclean || !n.Online && !isDisabledRemote(n)) {
			return false
		}
	}
	return !slices.ContainsFunc(i.Resources, func(id string) bool { return !works(c, id) })
}

func isDisabledRemote(n *model.Node) bool {
	r := n.Connection
	if r != nil && r.ContainedBy != nil {
		r = r.ContainedBy
	}
	return r != nil && r.TargetRole == model.RoleStopped
}

// works reports whether a primitive has no failed instance, and runs in its highest role unless it is disabled or deleted.
func works(c *model.Cluster, id string) bool {
	isWanted, isRunning := false, false
	for _, r := range c.All {
		if r.Kind != model.Primitive || r.ConfiguredID() != id {
			continue
		}
		if r.Failed && len(r.RunningOn) > 0 {
			return false
		}
		needsPromotion := r.Top().Promotable && r.TargetRole != model.RoleUnpromoted
		isWanted = isWanted || !r.Removed && r.TargetRole != model.RoleStopped
		isRunning = isRunning || len(r.RunningOn) > 0 && r.PendingTask == "" && (!needsPromotion || r.Role == model.RolePromoted)
	}
	return isRunning || !isWanted
}
