package incident

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/history"
)

const (
	// maxMessageAge is how long after the end of an incident its messages are still retried.
	maxMessageAge = 24 * time.Hour
	// minMessageGap is the minimum time between the first and the last message of an incident. By default, Alertmanager waits for 30 s,
	// and tells nobody about an alert that has been resolved by then.
	minMessageGap = time.Minute
	// flappingChanges is the number of messages about its changes after which a service counts as flapping.
	flappingChanges = 4
	// calmTime is how long a change must last if it is not urgent. The end of the incident usually reports it before then.
	calmTime = 90 * time.Second
)

// Phase says what a message announces.
type Phase string

// The phases of an incident.
const (
	Began   Phase = "began"
	Changed Phase = "changed" // a service is no longer in the state that the recipient knows
	Ended   Phase = "ended"
)

// Message tells one recipient about an incident.
type Message struct {
	// ID is the same for each attempt, on every node.
	ID        string
	Incident  api.Incident
	Phase     Phase
	Recipient string
	// Flapping lists the services whose further improvements are reported only once they have lasted.
	Flapping []string
	// Told holds the states that the recipient knows from earlier messages, by service. It is set only for the phase Changed.
	Told map[string]api.ServiceState
}

func newMessage(i api.Incident, recipient string, phase Phase, number int) Message {
	sum, name := sha256.Sum256([]byte(recipient)), string(phase)
	if phase == Changed {
		name += fmt.Sprint(number)
	}
	return Message{ID: fmt.Sprintf("%s.%s.%x", i.ID, name, sum[:3]), Incident: i, Phase: phase, Recipient: recipient}
}

// Unsent returns the messages that are due, oldest first. The later messages of an incident are listed only once its beginning has been
// delivered.
func (l *Log) Unsent(now time.Time) (due []Message) {
	isWithin := func(ms int64, d time.Duration) bool { return now.Sub(time.UnixMilli(ms)).Abs() < d } // the clock may have been set back
	records := slices.DeleteFunc(l.sorted(), func(r history.Record) bool {
		ended := r.Incident.State.EndedMS
		return len(r.Incident.Recipients) == 0 || ended != 0 && now.Sub(time.UnixMilli(ended)) > maxMessageAge
	})
	latest := l.latestServices(records)
	for _, r := range records {
		i := l.incident(r)
		mayRecover := func(s api.IncidentService) bool {
			return s.State == api.ServiceDown && isWithin(s.SinceMS, holdTime(s.State))
		}
		if isWithin(i.BeganMS, gatherTime) || isWithin(i.BeganMS, 2*gatherTime) && slices.ContainsFunc(i.Services, mayRecover) {
			continue
		}
		i.Services = withLatestStates(i.Services, latest)
		for _, recipient := range r.Incident.Recipients {
			began, ended := newMessage(i, recipient, Began, 0), newMessage(i, recipient, Ended, 0)
			first, hasBegun := l.delivered[began.ID]
			switch _, hasEnded := l.delivered[ended.ID]; {
			case !hasBegun && !l.isDuplicate(r):
				due = append(due, began)
			case !hasBegun || hasEnded:
			case i.EndedMS == 0:
				if m, isDue := l.change(i, recipient, latest, now); isDue {
					due = append(due, m)
				}
			case !isWithin(first.At, minMessageGap):
				due = append(due, ended)
			}
		}
	}
	return due
}

// listing is a service in the incident that knows its present state.
type listing struct {
	api.IncidentService
	incident string
}

// latestServices returns each service as its newest open incident lists it, or else its newest incident.
func (l *Log) latestServices(records []history.Record) map[string]listing {
	latest := map[string]listing{}
	for _, isOpen := range []bool{false, true} {
		for _, r := range records {
			if i := r.Incident.State; (i.EndedMS == 0) == isOpen && len(i.Services) > 0 && !l.isDuplicate(r) {
				for _, s := range i.Services {
					latest[s.Name] = listing{s, i.ID}
				}
			}
		}
	}
	return latest
}

// withLatestStates returns a copy of services with their present states, so that a delayed message is not false.
func withLatestStates(services []api.IncidentService, latest map[string]listing) []api.IncidentService {
	services = slices.Clone(services)
	for at, s := range services {
		if now, isListed := latest[s.Name]; isListed {
			services[at].ServiceVerdict, services[at].SinceMS = now.ServiceVerdict, now.SinceMS
		}
	}
	slices.SortStableFunc(services, func(a, b api.IncidentService) int { return b.State.Urgency() - a.State.Urgency() })
	return services
}

// change returns the next message about the changes of an open incident's services, and whether it is due. The recipient must have
// accepted the incident's first message.
func (l *Log) change(i api.Incident, recipient string, latest map[string]listing, now time.Time) (m Message, isDue bool) {
	number, changes := l.countChanges(i, recipient)
	m = newMessage(i, recipient, Changed, number+1)
	m.Told = l.toldStates(recipient)
	for _, s := range i.Services {
		isFlapping := changes[s.Name] >= flappingChanges
		known, wasTold := m.Told[s.Name]
		if isFlapping || changes[s.Name] == flappingChanges-1 && known != s.State { // the last prompt message announces the delay
			m.Flapping = append(m.Flapping, s.Name)
		}
		if latest[s.Name].incident == i.ID && known != s.State && (wasTold || s.State.Urgency() > 0) {
			isDue = isDue || now.Sub(time.UnixMilli(s.SinceMS)).Abs() >= changeDelay(known, s.ServiceVerdict, isFlapping)
		}
	}
	return m, isDue
}

// changeDelay returns how long the state of a service must last before a recipient who knows another state is told.
func changeDelay(known api.ServiceState, s api.ServiceVerdict, isFlapping bool) time.Duration {
	switch isWorse := s.State.Urgency() > known.Urgency(); {
	case isWorse && s.IsFault:
		return holdTime(s.State)
	case isWorse, isFlapping, known.Works() && !s.State.Works(): // planned work that goes well is over by then
		return calmTime
	case known == api.ServiceAtRisk:
		return holdTime(known)
	}
	return holdTime(api.ServiceUp)
}

// countChanges returns how many messages about the changes in an incident a recipient has accepted, and how many of them have
// changed the state of each service.
func (l *Log) countChanges(i api.Incident, recipient string) (messages int, byService map[string]int) {
	byService = map[string]int{}
	for last := l.delivered[newMessage(i, recipient, Began, 0).ID]; ; messages++ {
		next, isDelivered := l.delivered[newMessage(i, recipient, Changed, messages+1).ID]
		if !isDelivered {
			return messages, byService
		}
		for name, state := range next.Incident.States {
			if state != last.Incident.States[name] {
				byService[name]++
			}
		}
		last = next
	}
}

// toldStates returns the state of each service according to the last message about it that a recipient has accepted.
func (l *Log) toldStates(recipient string) map[string]api.ServiceState {
	told, at := map[string]api.ServiceState{}, map[string]history.Record{}
	for _, r := range l.delivered {
		for name, state := range r.Incident.States {
			if last := at[name]; r.Incident.Delivered == recipient && (r.At > last.At || r.At == last.At && r.ID > last.ID) {
				told[name], at[name] = state, r
			}
		}
	}
	return told
}

// Delivered returns the record of the message's delivery by a node.
func (m Message) Delivered(node string, now time.Time) history.Record {
	entry := &history.IncidentEntry{ID: m.Incident.ID, Delivered: m.Recipient}
	for _, s := range m.Incident.Services {
		if entry.States == nil {
			entry.States = map[string]api.ServiceState{}
		}
		entry.States[s.Name] = s.State
	}
	return history.Record{ID: m.ID, At: now.UnixMilli(), Kind: history.Incident, Node: node, Text: "message " + m.ID + " was sent to " + m.Recipient,
		Incident: entry}
}

// Reminders returns the first message of each open incident that a recipient has accepted, with the services whose state the
// recipient knows. They restore the alerts of a recipient that forgets them when it restarts.
func (l *Log) Reminders(recipient string) (list []Message) {
	told := l.toldStates(recipient)
	for _, r := range l.sorted() {
		m := newMessage(l.incident(r), recipient, Began, 0)
		if _, hasBegun := l.delivered[m.ID]; hasBegun && m.Incident.EndedMS == 0 {
			m.Incident.Services = slices.DeleteFunc(slices.Clone(m.Incident.Services), func(s api.IncidentService) bool { return told[s.Name] != s.State })
			list = append(list, m)
		}
	}
	return list
}
