package history

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// IncidentEntry is the content of a record of kind Incident. Package history/incident creates these records. Exactly one of State,
// AcknowledgedBy and Delivered is set.
type IncidentEntry struct {
	ID string `json:"id"` // of the incident
	// State is the DC's description. Its record has the ID of the incident, and is replaced by each later Revision.
	State    *api.Incident `json:"state,omitempty"`
	Revision int           `json:"revision,omitempty"`
	// Root is the ID of the root of the first fault's event group.
	Root string `json:"root,omitempty"`
	// Split is the result of History.SplitOf for the first fault.
	Split string `json:"split,omitempty"`
	// RecoveredMS holds the time from which a new fault of a resource or node begins another incident, because it has recovered.
	RecoveredMS map[string]int64 `json:"recovered,omitempty"`
	// Recipients lists the built-in alerts' recipients at the beginning of the incident.
	Recipients []string `json:"recipients,omitempty"`
	// HadQuorum and HasFenced describe the partition that has opened the incident.
	HadQuorum bool `json:"had_quorum,omitempty"`
	HasFenced bool `json:"has_fenced,omitempty"`

	AcknowledgedBy string `json:"acknowledged_by,omitempty"`
	// Delivered is the recipient that has accepted a message about the incident.
	Delivered string `json:"delivered,omitempty"`
	// States holds the state that the delivered message has given for each service.
	States map[string]api.ServiceState `json:"states,omitempty"`
}

// IsPartOfIncident reports whether the record shows a fault, a resource that is active twice, or a notification that has not
// completed. The cluster ignores the last of these, but agents use notifications to set up their replication.
func (r *Record) IsPartOfIncident() bool {
	return r.IsFault() || r.Kind == Action && r.Operation == ophistory.Notify && !r.OK || r.multipleActive() != nil
}

// multipleActive returns the first cause of a transition's moves that names a resource on several nodes, or nil.
func (r *Record) multipleActive() *cause.Cause {
	if r.Kind == Transition {
		if at := slices.IndexFunc(r.Moves, func(m Move) bool { return m.Because.Is(cause.MultipleActive) }); at >= 0 {
			return r.Moves[at].Because
		}
	}
	return nil
}

// FaultSubjects returns the resource or the nodes whose fault the record shows; see IsPartOfIncident.
func (r *Record) FaultSubjects() (resources, nodes []string) {
	switch {
	case !r.IsPartOfIncident():
		return nil, nil
	case r.Kind == Action && r.Vanished:
		return nil, []string{r.Node}
	case r.Kind == Action:
		return []string{baseID(r.Resource)}, nil
	case r.Kind == Transition:
		return []string{r.multipleActive().Resource}, nil
	case r.Kind == View:
		return nil, r.lost()
	}
	return nil, []string{r.Target}
}

// SplitOf returns the ID of the view from which a view descends by departures alone. It is the same in all partitions of one split
// brain. The result is "" for other records.
func (h *History) SplitOf(r *Record) string {
	if r.Kind != View {
		return ""
	}
	id := r.Previous
	for i := range slices.Backward(h.Records) {
		if v := &h.Records[i]; v.ID == id && v.Kind == View && len(v.Joined) == 0 && v.Previous != "" {
			id = v.Previous
		}
	}
	return id
}

// precedingChangeMS is how long before a failure a change of its resource is mentioned.
const precedingChangeMS = 10 * 60_000

// Describe fills in the cause, the command, the actions and the outage of an incident whose first fault is in the group.
func (s *EventGroup) Describe(i *api.Incident, fault *Record, now time.Time) {
	i.Cause, i.Actions = (&EventGroup{Root: fault, all: s.all}).Title(), s.Outcome(now)
	switch twice := fault.multipleActive(); {
	case fault.Kind == Action && !fault.Vanished && !fault.Disconnected:
		i.Output, i.Summary = fault.Output, fault.Resource+" failed on "+fault.Node
	case fault.Kind == View && len(fault.lost()) > 0:
		i.Summary = abbreviate(fault.lost(), "nodes") + wasOrWere(len(fault.lost())) + " lost"
	case fault.Kind == Fencing && fault.State == fence.Failed && fault.Act == fence.On:
		i.Summary = "the unfencing of " + fault.Target + " failed"
	case fault.Kind == Fencing && fault.State == fence.Failed:
		i.Summary = "the fencing of " + fault.Target + " failed"
	case fault.Kind == Fencing:
		i.Summary = fault.Target + " was fenced"
	case twice != nil:
		i.Cause, i.Summary = twice.String(), twice.String()
	default:
		i.Summary = i.Cause
	}
	i.WasHeard = fault.Kind == View && len(fault.Heard) > 0
	i.UnfencingFailed = fault.Kind == Fencing && fault.Act == fence.On
	s.RaiseOutage(i, now)
	change := s.Root
	if !change.byUser() {
		change = s.all.changeBefore(fault)
	}
	if change != nil {
		if i.Command, i.Undo = s.all.DescribeChange(change, now), ""; change.Undoable() && !s.all.Reverted()[change.ID] && !s.all.wasTemporary(change) {
			i.Undo = s.all.Name(change.ID)
		}
	}
}

// RaiseOutage sets the outage of an incident to the longest one of the group, if that is longer. An outage that began in the group
// counts even if a later event has ended it.
func (s *EventGroup) RaiseOutage(i *api.Incident, now time.Time) {
	if h := s.Headline(now); h.DowntimeMS > i.OutageMS {
		i.OutageMS, i.OutageAtMost = h.DowntimeMS, h.AtMost
	}
	for _, o := range s.outages {
		if s.endsLater(o) && o.Length(0) > i.OutageMS {
			i.OutageMS, i.OutageAtMost = o.Length(0), o.AtMost
		}
	}
	for _, o := range s.CommitWaits() {
		if o.Length(0) > i.OutageMS {
			i.OutageMS, i.OutageAtMost = o.Length(0), false
		}
	}
}

// Interrupted returns the primitives whose outages began or ended in the group.
func (s *EventGroup) Interrupted() (ids []string) {
	for _, o := range s.outages {
		if !o.fences {
			ids = append(ids, baseID(o.Resource))
		}
	}
	return ids
}

// wasTemporary reports whether a later change has restored the configuration from before a change, as "pcs resource restart" does.
func (h *History) wasTemporary(change *Record) bool {
	return change.Before != "" && slices.ContainsFunc(h.Records, func(r Record) bool {
		return r.Kind == Change && r.At >= change.At && r.ID != change.ID && r.Before == change.After && r.After == change.Before
	})
}

// changeBefore returns the last change of a failed resource by a user shortly before the fault, or nil.
func (h *History) changeBefore(fault *Record) *Record {
	if fault.Kind != Action || fault.Vanished {
		return nil
	}
	for i := range slices.Backward(h.Records) {
		if r := &h.Records[i]; r.At <= fault.At && fault.At-r.At <= precedingChangeMS && r.Undoable() && r.Touches(baseID(fault.Resource)) {
			if r.creates(baseID(fault.Resource)) { // it has worked since, and an undo would delete it
				return nil
			}
			if r.mayHaveCaused(fault.Result) {
				return r
			}
		}
	}
	return nil
}

// mayHaveCaused reports whether the change has altered anything on which the failed operation depends.
func (e *Edit) mayHaveCaused(failure *Result) bool {
	return e.More > 0 || slices.ContainsFunc(e.Parts, func(p Part) bool { return p.mayHaveCaused(failure) })
}

func (p Part) mayHaveCaused(failure *Result) bool {
	_, operation, isOperation := strings.Cut(p.Path, "/operations")
	switch {
	case !strings.Contains(p.Path, "/resources/"):
		return false
	case strings.Contains(p.Path, "/meta_attributes"), strings.Contains(p.Path, "/utilization"): // only the cluster reads these
		return false
	case !isOperation:
		return p.Name != "description"
	case p.Name == "timeout" && cib.ExecStatus(failure.Status) != cib.ExecTimeout:
		return false
	}
	// The path has only the operation's ID, in which pcs and crmsh include its name.
	return strings.Contains(operation+p.Old+p.New, failure.Operation)
}

// creates reports whether the change adds the given primitive.
func (e *Edit) creates(id string) bool {
	return slices.ContainsFunc(e.Parts, func(p Part) bool {
		return p.Old == "" && slices.ContainsFunc(primitiveID().FindAllStringSubmatch(p.New, -1), func(m []string) bool { return m[1] == id })
	})
}

// createsAnew is like creates, but excludes a primitive that has only moved, for example into a group.
func (e *Edit) createsAnew(id string) bool {
	return e.creates(id) && !slices.ContainsFunc(e.Parts, func(p Part) bool { return strings.Contains(p.Old, ` id="`+id+`"`) })
}

// HasFenced reports whether the group has a successful fencing of a lost node.
func (s *EventGroup) HasFenced() bool {
	return s.Has(func(r *Record) bool {
		return r.Kind == Fencing && r.State == fence.Success && r.Because.Is(cause.NodeLost)
	})
}

// ServiceIncidentLines describes an incident that no event has caused, as EventGroup.Lines would. It returns nil for any other record.
func (r *Record) ServiceIncidentLines(now time.Time, columns int) []string {
	if r.Incident == nil || r.Incident.State == nil || r.Incident.State.Event != "" {
		return nil
	}
	i := r.Incident.State
	lines := aligned(formatTime(i.BeganMS, now)+"  ", i.Cause, i.ID, columns)
	if i.OutageMS > 0 {
		lines = append(lines, outcomeIndent+"down for "+FormatDuration(i.OutageMS))
	}
	return lines
}
