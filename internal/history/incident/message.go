package incident

import (
	"crypto/sha256"
	"fmt"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/history"
)

// maxMessageAge is how long after the end of an incident its messages are still retried.
const maxMessageAge = 24 * time.Hour

// Message tells one recipient that an incident has begun or ended.
type Message struct {
	// ID is the same for each attempt, on every node.
	ID        string
	Incident  api.Incident
	IsEnd     bool
	Recipient string
}

func newMessage(i api.Incident, recipient string, isEnd bool) Message {
	sum, phase := sha256.Sum256([]byte(recipient)), "began"
	if isEnd {
		phase = "ended"
	}
	return Message{ID: fmt.Sprintf("%s.%s.%x", i.ID, phase, sum[:3]), Incident: i, IsEnd: isEnd, Recipient: recipient}
}

// Unsent returns the messages that no recipient has accepted yet, oldest first. The end of an incident is listed only once its
// beginning has been delivered. next is when another message becomes due without a new record, or the zero time.
func (l *Log) Unsent(now time.Time) (due []Message, next time.Time) {
	for _, r := range l.sorted() {
		i := l.incident(r)
		if len(r.Incident.Recipients) == 0 || i.EndedMS != 0 && now.Sub(time.UnixMilli(i.EndedMS)) > maxMessageAge {
			continue
		}
		// A clock that was set back must not delay the message.
		if at := time.UnixMilli(i.BeganMS).Add(gatherTime); now.Before(at) && at.Sub(now) <= 2*gatherTime {
			if next.IsZero() {
				next = at
			}
			continue
		}
		for _, recipient := range r.Incident.Recipients {
			began, ended := newMessage(i, recipient, false), newMessage(i, recipient, true)
			switch {
			case !l.delivered[began.ID] && !l.isDuplicate(r):
				due = append(due, began)
			case l.delivered[began.ID] && i.EndedMS != 0 && !l.delivered[ended.ID]:
				due = append(due, ended)
			}
		}
	}
	return due, next
}

// Delivered returns the record of the message's delivery by a node.
func (m Message) Delivered(node string, now time.Time) history.Record {
	return history.Record{ID: m.ID, At: now.UnixMilli(), Kind: history.Incident, Node: node, Text: "message " + m.ID + " was sent to " + m.Recipient,
		Incident: &history.IncidentEntry{ID: m.Incident.ID, Delivered: m.Recipient}}
}
