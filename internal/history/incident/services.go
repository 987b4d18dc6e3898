package incident

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/history"
)

const (
	// maxServices is the maximum number of services that an incident lists. It keeps the most urgent ones.
	maxServices = 20
	// relatedWindow is the maximum time between a fault and the change of a service that belongs to the same incident.
	relatedWindow = 30 * time.Second
	// observationSlack is the time by which a review may see a change late. The history's figure for an outage is more exact.
	observationSlack = 5 * time.Second
)

// holdTime returns how long a state must last before it opens an incident or causes a message. A short interruption, such as the
// restart of the witness or a fast failover, therefore causes neither.
func holdTime(s api.ServiceState) time.Duration {
	switch s {
	case api.ServiceDown, api.ServiceUnknown:
		return gatherTime
	case api.ServiceAtRisk:
		return 15 * time.Second
	}
	return 5 * time.Second
}

// watched is the DC's knowledge about a service.
type watched struct {
	api.ServiceVerdict
	since       time.Time // of State and IsFault
	reasonSince time.Time
	// mayOpen is true from a state that works until an incident covers a fault. A service that has never worked, such as one that is
	// being set up, opens no incident.
	mayOpen bool
}

// Watch takes note of the verdicts on all services. It reports whether one of them may open an incident, so that a review is due.
func (v *Reviewer) Watch(services []api.ServiceVerdict, now time.Time) (isDue bool) {
	next := make(map[string]*watched, len(services))
	for _, s := range services {
		w := v.services[s.Name]
		switch {
		case w == nil:
			w = &watched{since: now}
		case w.State != s.State || w.IsFault != s.IsFault:
			w.since, w.mayOpen = now, w.mayOpen || w.State.Works() && s.State.Urgency() > w.State.Urgency()
		}
		if w.Reason != s.Reason {
			w.reasonSince = now
		}
		w.ServiceVerdict, next[s.Name] = s, w
		w.mayOpen = s.State != api.ServiceStopped && (w.mayOpen || s.State.Works() && !s.IsFault)
		isDue = isDue || w.mayOpen && s.IsFault
	}
	v.services, v.order = next, services
	return isDue
}

// troubledSince returns when the present fault of a service began.
func (w *watched) troubledSince() time.Time {
	if w.State != api.ServiceDown {
		return w.since
	}
	evidenceMS := w.BlockedSinceMS
	if w.Test != nil {
		evidenceMS = cmp.Or(evidenceMS, w.Test.FailingSinceMS)
	}
	// Clients fail a few seconds before the verdict does. A larger difference would come from the other node's clock.
	if earlier := w.since.Sub(time.UnixMilli(evidenceMS)); evidenceMS != 0 && 0 < earlier && earlier < 3*observationSlack {
		return w.since.Add(-earlier)
	}
	return w.since
}

// sinceMS returns when a service entered its state. If the loss of a node has taken it down, that is when the node fell silent.
func (w *watched) sinceMS(faults []fault) int64 {
	since := w.troubledSince().UnixMilli()
	for _, f := range faults {
		if w.State == api.ServiceDown && f.Kind == history.View && w.since.Sub(time.UnixMilli(f.At)).Abs() <= observationSlack {
			since = min(since, f.At-f.Silent)
		}
	}
	return since
}

func listsService(i *api.Incident, name string) bool {
	return slices.ContainsFunc(i.Services, func(s api.IncidentService) bool { return s.Name == name })
}

// assignServices returns the names of the services that each open incident has to list, by incident ID. It appends an incident for
// the services whose fault belongs to no other. A duplicate lists none, because it sends no messages.
func (v *Reviewer) assignServices(l *Log, incidents []history.Record, faults map[string][]fault, o Observation) ([]history.Record, map[string][]string) {
	assigned, involved := map[string][]string{}, map[string]map[string]bool{}
	isListing := map[string]bool{}
	for _, r := range incidents {
		involved[r.ID] = involvedResources(r.Incident, faults[r.ID])
		isListing[r.ID] = r.Incident.State.EndedMS == 0 && !l.isDuplicate(r)
	}
	for _, s := range v.order {
		w, isCovered := v.services[s.Name], false
		for _, r := range incidents {
			i := r.Incident.State
			isNear := func(ms int64) bool { return w.since.Sub(time.UnixMilli(ms)).Abs() <= relatedWindow }
			isRelated := s.IsFault && (!isCovered && isNear(i.BeganMS) || slices.ContainsFunc(faults[r.ID], func(f fault) bool { return isNear(f.At) }))
			isInvolved := slices.ContainsFunc(s.Resources, func(id string) bool { return involved[r.ID][id] })
			if isListing[r.ID] && (listsService(i, s.Name) || isInvolved || isRelated) {
				ack, isAcknowledged := l.acknowledged[r.ID]
				hasGoneDown := w.mayOpen && s.State == api.ServiceDown
				isNewOutage := hasGoneDown && isAcknowledged && w.since.UnixMilli() > ack.At // an acknowledged incident would hide it
				assigned[r.ID], isCovered = append(assigned[r.ID], s.Name), isCovered || !isNewOutage
			}
		}
		if !isCovered && w.mayOpen && s.IsFault && o.Now.Sub(w.troubledSince()) >= holdTime(s.State) {
			r := openForService(w, o)
			incidents, assigned[r.ID], isListing[r.ID], isCovered = append(incidents, r), []string{s.Name}, true, true
		}
		w.mayOpen = w.mayOpen && !(isCovered && s.IsFault)
	}
	return incidents, assigned
}

// involvedResources returns the resources that have failed in an incident, or that its faults have interrupted.
func involvedResources(e *history.IncidentEntry, faults []fault) map[string]bool {
	involved, seen := map[string]bool{}, map[*history.EventGroup]bool{}
	failed, _ := subjects(e, faults)
	for _, f := range faults {
		if !seen[f.group] {
			seen[f.group], failed = true, append(slices.Clip(failed), f.group.Interrupted()...)
		}
	}
	for _, id := range failed {
		involved[id] = true
	}
	return involved
}

// openForService returns the record of an incident that no event in the history has caused.
func openForService(w *watched, o Observation) history.Record {
	at := w.troubledSince().UnixMilli()
	sum := sha256.Sum256(fmt.Append(nil, w.Name, at))
	r := newRecord(fmt.Sprintf("i%x", sum[:4]), at, o)
	change := map[api.ServiceState]string{api.ServiceDown: "went down", api.ServiceAtRisk: "was put at risk"}[w.State]
	r.Incident.State.Cause = w.Name + " " + cmp.Or(change, "may have gone down") + ": " + w.Reason
	return r
}

// updateServices brings the services of an incident up to date, and reports whether the change must be stored at once.
func (v *Reviewer) updateServices(i *api.Incident, c changes, now time.Time) (isUrgent bool) {
	if v.services == nil { // the verdicts are not known, for example in an archive
		return false
	}
	var waits []history.Outage
	for _, f := range c.faults {
		if f.Kind == history.View {
			waits = append(waits, f.group.CommitWaits()...)
		}
	}
	known := i.Services
	i.Services = make([]api.IncidentService, 0, len(c.services))
	for _, name := range c.services {
		w := v.services[name]
		s := api.IncidentService{SinceMS: w.sinceMS(c.faults)}
		if at := slices.IndexFunc(known, func(s api.IncidentService) bool { return s.Name == name }); at >= 0 {
			s = known[at]
		}
		if s.Name != "" && s.State != w.State {
			isOwn := s.State == api.ServiceDown && !slices.ContainsFunc(c.newer, func(r history.Record) bool { return isOpenFor(r, name) })
			if lastedMS := w.since.UnixMilli() - s.SinceMS; isOwn && lastedMS > i.OutageMS+observationSlack.Milliseconds() {
				i.OutageMS, i.OutageAtMost = lastedMS, false
			}
			if isOwn {
				s.Outages = withOutage(s.Outages, api.Period{FromMS: s.SinceMS, ToMS: w.since.UnixMilli()})
			}
			s.SinceMS, s.Changes = w.sinceMS(c.faults), s.Changes+1
		}
		for _, wait := range waits { // it can end before a verdict has shown it
			if slices.Contains(w.Resources, wait.Resource) {
				s.Outages = withOutage(s.Outages, api.Period{FromMS: wait.From, ToMS: wait.To})
			}
		}
		// A state that may pass by itself waits for the next ordinary revision, so that a flapping service does not fill the history.
		hasHeld := now.Sub(time.UnixMilli(s.SinceMS)) >= holdTime(w.State) || now.Sub(time.UnixMilli(i.BeganMS)) <= relatedWindow
		isUrgent = isUrgent || (s.State != w.State || s.IsFault != w.IsFault) && (hasHeld || w.State.Urgency() < s.State.Urgency()) ||
			s.Reason != w.Reason && hasHeld && now.Sub(time.UnixMilli(s.SinceMS)) <= relatedWindow
		if s.ServiceVerdict = w.ServiceVerdict; w.State == api.ServiceDown && w.IsFault && now.Sub(w.troubledSince()) >= holdTime(w.State) {
			if s.DownReason == "" || now.Sub(w.reasonSince) >= holdTime(w.State) { // the last steps of a recovery explain nothing
				isUrgent, s.DownReason = isUrgent || s.DownReason == "", w.Reason
			}
			if t := w.Test; t != nil && t.Error != "" && t.Placement != "" {
				isUrgent, s.FailedTest, s.FailedOn = isUrgent || s.FailedTest == nil || s.FailedTest.Node != t.Node, t, w.Nodes
			}
		} else if w.State.Works() {
			s.FailedTest, s.FailedOn = nil, nil
		}
		s.Test, s.Takeover, s.BlockedSinceMS = nil, nil, 0 // they change often, and Reason and SinceMS have their results
		i.Services = append(i.Services, s)
	}
	for _, s := range known {
		if v.services[s.Name] == nil { // the recipients may still believe that it is down
			next := v.successorOf(s.ServiceVerdict)
			if s.State != next.State {
				s.SinceMS, isUrgent = now.UnixMilli(), true
			}
			s.FailedTest, s.FailedOn = nil, nil
			s.ServiceVerdict = next
			i.Services = append(i.Services, s)
		}
	}
	i.OmittedServices = max(0, len(i.Services)-maxServices)
	i.Services = mostRelevant(i.Services)
	return isUrgent && (i.OmittedServices == 0 || !slices.EqualFunc(known, i.Services, isSameState))
}

// withOutage returns the last outages of a service, extended by p if that has begun after all of them.
func withOutage(list []api.Period, p api.Period) []api.Period {
	const maxEarlier = 4
	if slices.ContainsFunc(list, func(known api.Period) bool { return p.FromMS < known.ToMS }) {
		return list
	}
	return slices.Concat(list[max(0, len(list)-maxEarlier):], []api.Period{p})
}

// successorOf returns the verdict on a service whose name no longer exists. Its resources may have joined another service, as in a group.
func (v *Reviewer) successorOf(old api.ServiceVerdict) api.ServiceVerdict {
	for _, s := range v.order {
		if slices.ContainsFunc(old.Resources, func(id string) bool { return slices.Contains(s.Resources, id) }) {
			s.Name, s.Test, s.Takeover, s.BlockedSinceMS = old.Name, nil, nil, 0
			return s
		}
	}
	return api.ServiceVerdict{Name: old.Name, Resources: old.Resources, State: api.ServiceStopped, Reason: "it has been deleted or renamed"}
}

func isSameState(a, b api.IncidentService) bool { return a.Name == b.Name && a.State == b.State }

// awaitsServices reports whether an incident must stay open for its services. An older incident that is open takes care of the services
// that it lists. recoveredMS is when the last of the services became free of faults.
func awaitsServices(i *api.Incident, older []history.Record, now time.Time) (isWaiting bool, recoveredMS int64) {
	for _, s := range i.Services {
		if !slices.ContainsFunc(older, func(r history.Record) bool { return isOpenFor(r, s.Name) }) {
			isWaiting = isWaiting || s.IsFault || s.IsRecovering || s.State == api.ServiceDown || now.Sub(time.UnixMilli(s.SinceMS)).Abs() < QuietTime
			recoveredMS = max(recoveredMS, s.SinceMS)
		}
	}
	return isWaiting, recoveredMS
}

func isOpenFor(r history.Record, service string) bool {
	return r.Incident.State.EndedMS == 0 && listsService(r.Incident.State, service)
}

// mostRelevant returns a maximum of maxServices services, the most urgent first. It prefers those that are down or have been, so that
// their recovery is reported.
func mostRelevant(services []api.IncidentService) []api.IncidentService {
	if len(services) == 0 {
		return nil
	}
	relevance := func(s api.IncidentService) int {
		if s.State != api.ServiceDown && s.DownReason != "" {
			return 2*api.ServiceDown.Urgency() - 1
		}
		return 2 * s.State.Urgency()
	}
	slices.SortStableFunc(services, func(a, b api.IncidentService) int { return relevance(b) - relevance(a) })
	services = services[:min(len(services), maxServices)]
	slices.SortStableFunc(services, func(a, b api.IncidentService) int { return b.State.Urgency() - a.State.Urgency() })
	return services
}

// Outages returns the services that an open incident lists as down, or with a failed client test. The newest incident comes first.
func (l *Log) Outages() (list []api.IncidentService) {
	if !l.HasOpen() {
		return nil
	}
	for _, r := range slices.Backward(l.sorted()) {
		for _, s := range r.Incident.State.Services {
			if r.Incident.State.EndedMS == 0 && (s.State == api.ServiceDown || s.FailedTest != nil) && !l.isDuplicate(r) {
				list = append(list, s)
			}
		}
	}
	return list
}

// OutagesBetween returns the outages of the incidents' services, limited to a period in Unix ms.
func OutagesBetween(records []history.Record, fromMS, toMS int64) (list []api.ServiceOutage) {
	for _, r := range records {
		if r.Incident == nil || r.Incident.State == nil {
			continue
		}
		for _, s := range r.Incident.State.Services {
			periods := s.Outages
			if s.State == api.ServiceDown {
				periods = append(slices.Clip(periods), api.Period{FromMS: s.SinceMS, ToMS: cmp.Or(r.Incident.State.EndedMS, toMS)})
			}
			for _, p := range periods {
				if p = (api.Period{FromMS: max(p.FromMS, fromMS), ToMS: min(p.ToMS, toMS)}); p.FromMS < p.ToMS {
					list = append(list, api.ServiceOutage{Period: p, Service: s.Name, Resources: s.Resources})
				}
			}
		}
	}
	return list
}
