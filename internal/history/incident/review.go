package incident

import (
	"crypto/sha256"
	"fmt"
	"maps"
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
	// QuietTime is how long everything that has failed must work before an incident ends. A resource that keeps failing therefore
	// causes one incident.
	QuietTime = 30 * time.Second
	// MaxFaultAge is the age above which a fault opens no incident. Older records arrive when a node catches up.
	MaxFaultAge = 15 * time.Minute
	// maxActions is the maximum number of sentences about the cluster's actions.
	maxActions = 20
)

// Observation is the DC's view of the cluster at one moment.
type Observation struct {
	Now  time.Time
	Node string // the DC
	// Recent holds the recent records, in any order.
	Recent  []history.Record
	Cluster *model.Cluster
	// IsPartial is true for the replay of an archive; see history.History. Every revision is then stored.
	IsPartial bool
	// Works reports whether a resource or a node works. If it is nil, the function Works decides that from Cluster.
	Works   func(name string) bool
	IsDrill bool // a drill is running
	// Recipients lists the keys of the built-in alerts' recipients.
	Recipients []string
}

// Reviewer holds what a DC remembers between two reviews. The zero value is ready to use.
type Reviewer struct {
	progress map[string]*progress // by incident ID
	services map[string]*watched  // by name; nil until Watch is called
	order    []api.ServiceVerdict // the last argument of Watch
}

// progress is the DC's knowledge about an open incident.
type progress struct {
	healthySince map[string]time.Time // by resource or node, while it works
	counted      map[string]bool      // the IDs of the recent failures that the incident has counted
	failures     int
	describedAt  time.Time
}

// Review opens, updates and ends incidents. It adds the new records to the log, and returns them.
func (v *Reviewer) Review(l *Log, o Observation) (records []history.Record) {
	if v.progress == nil {
		v.progress = map[string]*progress{}
	}
	h := &history.History{Records: history.Merge(o.Recent), IsPartial: o.IsPartial}
	groups, groupOf := h.EventGroups(), map[string]*history.EventGroup{}
	for i := range groups {
		groups[i].Each(func(r *history.Record) { groupOf[r.ID] = &groups[i] })
	}
	incidents := slices.DeleteFunc(l.sorted(), func(r history.Record) bool {
		ended := r.Incident.State.EndedMS
		return ended != 0 && o.Now.Sub(time.UnixMilli(ended)) > 2*MaxFaultAge
	})
	// Both are by incident ID. widening holds only the faults that add a subject, because an incident can have thousands.
	faults, widening := map[string][]fault{}, map[string][]fault{}
	for i := range h.Records {
		if !h.Records[i].IsPartOfIncident() || groupOf[h.Records[i].ID] == nil {
			continue
		}
		fault := fault{&h.Records[i], groupOf[h.Records[i].ID], h.SplitOf(&h.Records[i])}
		at := slices.IndexFunc(incidents, func(r history.Record) bool { return l.covers(r, fault, widening[r.ID]) })
		if at < 0 && o.Now.Sub(time.UnixMilli(fault.At)) <= MaxFaultAge {
			at, incidents = len(incidents), append(incidents, open(fault, o))
		}
		if at >= 0 {
			id, entry := incidents[at].ID, incidents[at].Incident
			faults[id] = append(faults[id], fault)
			if with := append(widening[id], fault); countSubjects(entry, with) > countSubjects(entry, widening[id]) {
				widening[id] = with
			}
		}
	}
	incidents, services := v.assignServices(l, incidents, faults, o)
	for n, r := range incidents {
		if r.Incident.State.EndedMS != 0 {
			delete(v.progress, r.ID)
			continue
		}
		older := slices.DeleteFunc(slices.Clone(incidents[:n]), func(other history.Record) bool {
			ack, isAcknowledged := l.acknowledged[other.ID]
			return isAcknowledged && ack.At < r.At // it cannot speak for a later outage
		})
		if next, isDue := v.update(r, changes{faults[r.ID], services[r.ID], older, incidents[n+1:]}, o); isDue {
			records = append(records, next)
		}
	}
	l.Add(records...)
	return records
}

// fault is a record for which IsPartOfIncident is true.
type fault struct {
	*history.Record
	group *history.EventGroup
	split string // see history.History.SplitOf
}

// isFromOtherSide reports whether the fault is a lost node's own account of the split in which the incident has lost it.
func (f fault) isFromOtherSide(e *history.IncidentEntry, lost []string) bool {
	return f.split != "" && f.split == e.Split && slices.Contains(lost, f.Node)
}

// explains reports whether the fault is in a resource of a service that the incident lists as down.
func (f fault) explains(i *api.Incident) bool {
	resources, _ := f.FaultSubjects()
	return len(resources) > 0 && slices.ContainsFunc(i.Services, func(s api.IncidentService) bool {
		return s.DownReason != "" && slices.Contains(s.Resources, resources[0])
	})
}

// covers reports whether a fault belongs to an incident. earlier holds the recent faults that have added to its subjects.
func (l *Log) covers(r history.Record, f fault, earlier []fault) bool {
	e, i := r.Incident, r.Incident.State
	if f.ID == i.Event {
		return true
	}
	if f.At < i.BeganMS-gatherTime.Milliseconds() || i.EndedMS != 0 && f.At > i.EndedMS {
		return false
	}
	if i.Event == "" && f.explains(i) { // a client test can notice a failure long before a monitor does
		return true
	}
	resources, nodes := subjects(e, earlier)
	if l.isDuplicate(r) { // a duplicate is hidden, so it must not absorb later faults
		return f.group.Root.ID == e.Root || f.split == e.Split
	}
	if ack, found := l.acknowledged[r.ID]; found && f.At > ack.At { // nobody would see the fault, so only a repeated fencing stays
		return f.group.Root.ID == e.Root && f.Kind == history.Fencing
	}
	isStillFailing := func(name string) bool {
		recoveredMS, hasRecovered := e.RecoveredMS[name]
		return (slices.Contains(resources, name) || slices.Contains(nodes, name)) && (!hasRecovered || f.At <= recoveredMS)
	}
	return f.At <= i.BeganMS+gatherTime.Milliseconds() || f.group.Root.ID == e.Root || f.isFromOtherSide(e, nodes) ||
		slices.ContainsFunc(slices.Concat(f.FaultSubjects()), isStillFailing)
}

func countSubjects(e *history.IncidentEntry, faults []fault) int {
	resources, nodes := subjects(e, faults)
	return len(resources) + len(nodes)
}

// subjects returns the resources and nodes of an incident, extended by those of some faults.
func subjects(e *history.IncidentEntry, faults []fault) (resources, nodes []string) {
	add := func(list []string, names []string) []string {
		for _, name := range names {
			if !slices.Contains(list, name) {
				list = append(slices.Clip(list), name)
			}
		}
		return list
	}
	resources, nodes = e.State.Resources, e.State.Nodes
	for _, f := range faults {
		if r, n := f.FaultSubjects(); !f.isFromOtherSide(e, nodes) {
			resources, nodes = add(resources, r), add(nodes, n)
		}
	}
	return resources, nodes
}

// open returns the record of a new incident, without a description. Every DC derives the same ID from a fault.
func open(f fault, o Observation) history.Record {
	sum := sha256.Sum256(fmt.Append(nil, f.ID, f.At/time.Hour.Milliseconds())) // a new cluster repeats the IDs of views
	r := newRecord(fmt.Sprintf("i%x", sum[:4]), f.At, o)
	r.Incident.Root, r.Incident.Split, r.Incident.State.Event = f.group.Root.ID, f.split, f.ID
	return r
}

func newRecord(id string, atMS int64, o Observation) history.Record {
	// An older release shows the text to every user, so it names no resource.
	return history.Record{ID: id, At: atMS, Kind: history.Incident, Node: o.Node, Text: "incident " + id + " began",
		Incident: &history.IncidentEntry{ID: id, Recipients: o.Recipients, HadQuorum: o.Cluster.Quorate,
			State: &api.Incident{ID: id, BeganMS: atMS, IsDrill: o.IsDrill}}}
}

// changes holds what a review has found for one incident.
type changes struct {
	faults       []fault
	services     []string         // the names of those that it must list
	older, newer []history.Record // the other incidents
}

// update returns the next revision of an open incident, and whether it should be stored now.
func (v *Reviewer) update(r history.Record, c changes, o Observation) (history.Record, bool) {
	old, faults := r.Incident, c.faults
	entry, state := *old, *old.State
	entry.State, r.Incident = &state, &entry
	p := v.progress[r.ID]
	if p == nil {
		p = &progress{healthySince: map[string]time.Time{}}
		v.progress[r.ID] = p
	}
	state.Resources, state.Nodes = subjects(&entry, faults)
	state.Failures = p.count(faults, state.Failures)
	describe(&entry, faults, o.Now)
	hasServiceChanged := v.updateServices(&state, c, o.Now)
	if hasServiceChanged && len(state.Services) > 0 && state.Services[0].State == api.ServiceDown { // an incident can be older than its alert
		entry.Recipients = slices.Compact(slices.Sorted(slices.Values(slices.Concat(entry.Recipients, o.Recipients))))
	}
	p.trackRecovery(&entry, c, o)
	// A long incident is described less and less often, because each revision takes space.
	isUrgent := o.IsPartial || hasServiceChanged || old.Revision == 0 || !maps.Equal(entry.RecoveredMS, old.RecoveredMS) || state.EndedMS != 0 ||
		len(state.Resources)+len(state.Nodes) > len(old.State.Resources)+len(old.State.Nodes)
	if !isUrgent && (reflect.DeepEqual(entry, *old) || o.Now.Sub(p.describedAt) < o.Now.Sub(time.UnixMilli(state.BeganMS))/20) {
		return r, false
	}
	entry.Revision, p.describedAt = old.Revision+1, o.Now
	return r, true
}

// count returns the number of an incident's failed operations, given its recent faults and the stored number. A new fault
// restarts the quiet time of its resource or nodes.
func (p *progress) count(faults []fault, stored int) int {
	counted := make(map[string]bool, len(faults))
	for _, f := range faults {
		if counted[f.ID] = true; p.counted[f.ID] {
			continue
		}
		for _, name := range slices.Concat(f.FaultSubjects()) {
			delete(p.healthySince, name)
		}
		if f.Kind == history.Action && !f.Vanished {
			p.failures++
		}
	}
	p.counted, p.failures = counted, max(p.failures, stored)
	return p.failures
}

// trackRecovery notes the resources and nodes that have worked for the quiet time, and ends the incident once all of them
// and its services have.
func (p *progress) trackRecovery(e *history.IncidentEntry, c changes, o Observation) {
	i, recovered := e.State, map[string]int64{}
	maps.Copy(recovered, e.RecoveredMS)
	isWaiting, servicesMS := awaitsServices(i, c.older, o.Now)
	endedMS, isOver := max(i.BeganMS, servicesMS), !isWaiting
	for _, f := range c.faults {
		endedMS = max(endedMS, f.At) // the clock of an earlier DC may have been ahead
		for _, name := range slices.Concat(f.FaultSubjects()) {
			if f.At > recovered[name] {
				delete(recovered, name)
			}
		}
	}
	for _, name := range slices.Concat(i.Resources, i.Nodes) {
		since, wasHealthy := p.healthySince[name]
		switch _, hasRecovered := recovered[name]; {
		case hasRecovered:
		case o.Works != nil && !o.Works(name), o.Works == nil && !Works(o.Cluster, name):
			delete(p.healthySince, name)
		case !wasHealthy:
			p.healthySince[name] = o.Now
		case o.Now.Sub(since) >= QuietTime:
			recovered[name] = max(o.Now.UnixMilli(), endedMS)
		}
		at, hasRecovered := recovered[name]
		endedMS, isOver = max(endedMS, at-QuietTime.Milliseconds()), isOver && hasRecovered
	}
	if e.RecoveredMS = nil; isOver {
		i.EndedMS = endedMS
	} else if len(recovered) > 0 {
		e.RecoveredMS = recovered
	}
}

// describe updates the text of an incident from the event groups of its faults. It keeps the text once the first fault is no
// longer among the recent records.
func describe(e *history.IncidentEntry, faults []fault, now time.Time) {
	i := e.State
	at := slices.IndexFunc(faults, func(f fault) bool { return f.ID == i.Event })
	switch {
	case i.Event == "" && len(faults) > 0: // the incident keeps the verdict as its cause
		at = 0
		i.Actions = append([]string{"then: " + faults[0].group.Title()}, faults[0].group.Outcome(now)...)
	case at < 0:
		return
	default:
		faults[at].group.Describe(i, faults[at].Record, now)
	}
	first := faults[at].group
	e.HasFenced = e.HasFenced || first.HasFenced()
	described := []*history.EventGroup{first}
	for _, f := range faults {
		if len(i.Output) == 0 && f.Kind == history.Action && len(f.Output) > 0 { // it belongs to a later fault than the cause
			i.Output = append([]string{fmt.Sprintf("from the %s of %s on %s:", f.Operation, f.Resource, f.Node)}, f.Output...)
		}
		if !slices.Contains(described, f.group) && !f.isFromOtherSide(e, i.Nodes) {
			described = append(described, f.group)
		}
	}
	const maxGroups = 3 // the first and the latest
	for _, g := range described[max(1, len(described)-maxGroups+1):] {
		i.Actions = append(append(i.Actions, "then: "+g.Title()), g.Outcome(now)...)
	}
	for _, g := range described[1:] {
		g.RaiseOutage(i, now)
	}
	if more := len(i.Actions) - maxActions; more > 0 {
		i.Actions = append(i.Actions[:maxActions], fmt.Sprintf("and %d more", more))
	}
}
