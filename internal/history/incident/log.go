// Package incident turns the faults in the history into incidents, and decides which messages are due. The DC writes an incident's
// state to the history, and the members exchange it like any other record. Acknowledgements and deliveries are records too, so
// a new DC continues where the last one stopped. The package is pure. Package incident/incidentd runs it.
package incident

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/history"
)

// Log holds what the records of kind history.Incident say. The zero value is ready to use.
type Log struct {
	states       map[string]history.Record // by incident ID
	acknowledged map[string]history.Record // by incident ID
	delivered    map[string]history.Record // by Message.ID
}

// maxIncidents is the maximum number of incidents that a Log remembers. It forgets the oldest ones that have ended.
const maxIncidents = 1000

// Add applies records. It ignores records that are not about incidents.
func (l *Log) Add(records ...history.Record) {
	if l.states == nil {
		l.states, l.acknowledged, l.delivered = map[string]history.Record{}, map[string]history.Record{}, map[string]history.Record{}
	}
	for _, r := range records {
		switch e := r.Incident; {
		case r.Kind != history.Incident || e == nil:
		case e.State != nil:
			if old, known := l.states[e.ID]; known {
				r = history.Merge([]history.Record{old, r})[0]
			}
			l.states[e.ID] = r
		case e.AcknowledgedBy != "":
			l.acknowledged[e.ID] = r
		case e.Delivered != "":
			l.delivered[r.ID] = r
		}
	}
	if len(l.states) <= maxIncidents {
		return
	}
	for _, r := range l.sorted()[:len(l.states)-maxIncidents*9/10] { // some more, because sorting is slow
		if r.Incident.State.EndedMS != 0 {
			delete(l.states, r.ID)
			delete(l.acknowledged, r.ID)
		}
	}
	maps.DeleteFunc(l.delivered, func(_ string, r history.Record) bool { return l.states[r.Incident.ID].ID == "" })
}

// Clone returns an independent copy of the log.
func (l *Log) Clone() *Log {
	return &Log{maps.Clone(l.states), maps.Clone(l.acknowledged), maps.Clone(l.delivered)}
}

// sorted returns the records of the incidents' states, oldest first.
func (l *Log) sorted() []history.Record {
	list := make([]history.Record, 0, len(l.states))
	for _, r := range l.states {
		list = append(list, r)
	}
	slices.SortFunc(list, func(a, b history.Record) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.ID, b.ID)) })
	return list
}

// splitWindow is the maximum time between the incidents that two partitions open for the same split.
const splitWindow = 2 * time.Minute

// isDuplicate reports whether r is one partition's account of a split that another partition has described too. The account
// of the partition that went on counts.
func (l *Log) isDuplicate(r history.Record) bool {
	rank := func(r history.Record) string { return fmt.Sprint(r.Incident.HasFenced, r.Incident.HadQuorum, r.ID) } // "true" sorts last
	if r.Incident.Split == "" {
		return false
	}
	for _, other := range l.states {
		if other.Incident.Split == r.Incident.Split && slices.Contains(other.Incident.State.Nodes, r.Node) && slices.Contains(r.Incident.State.Nodes, other.Node) && other.Node != r.Node &&
			max(other.At-r.At, r.At-other.At) <= splitWindow.Milliseconds() && rank(other) > rank(r) {
			return true
		}
	}
	return false
}

// incident returns the state in a record, with its acknowledgement.
func (l *Log) incident(r history.Record) api.Incident {
	i := *r.Incident.State
	if ack, found := l.acknowledged[r.ID]; found {
		i.AcknowledgedBy = ack.Incident.AcknowledgedBy
	}
	return i
}

// Incidents returns all incidents, oldest first.
func (l *Log) Incidents() (list []api.Incident) {
	for _, r := range l.sorted() {
		if !l.isDuplicate(r) {
			list = append(list, l.incident(r))
		}
	}
	return list
}

// HasOpen reports whether an incident has not ended.
func (l *Log) HasOpen() bool {
	for _, r := range l.states {
		if r.Incident.State.EndedMS == 0 {
			return true
		}
	}
	return false
}

// Acknowledge returns the records that acknowledge incidents on the given node. It omits those that are acknowledged already.
func (l *Log) Acknowledge(request api.AcknowledgeRequest, node string, now time.Time) (records []history.Record, err error) {
	all := l.Incidents()
	for _, id := range request.IDs {
		if !slices.ContainsFunc(all, func(i api.Incident) bool { return i.ID == id }) {
			return nil, fmt.Errorf("there is no incident '%s'. Run 'pcs incident' to list the incidents", id)
		}
	}
	for _, i := range all {
		if i.AcknowledgedBy == "" && (request.All && i.NeedsAttention() || slices.Contains(request.IDs, i.ID)) {
			records = append(records, history.Record{ID: i.ID + ".ack", At: now.UnixMilli(), Kind: history.Incident, Node: node,
				Text: request.User + " acknowledged incident " + i.ID, Incident: &history.IncidentEntry{ID: i.ID, AcknowledgedBy: request.User}})
		}
	}
	return records, nil
}
