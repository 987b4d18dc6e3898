package incident

import (
	"crypto/sha256"
	"fmt"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/history"
)

const (
	// maxMessageAge is how long after the end of an incident its messages are still retried.
	maxMessageAge = 24 * time.Hour
	// minMessageGap is the minimum time between the two messages of an incident. By default, Alertmanager waits for 30 s, and tells nobody
	// about an alert that has been resolved by then.
	minMessageGap = time.Minute
)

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

// Unsent returns the messages that are due, oldest first. The end of an incident is listed only once its beginning has been
// delivered. hasLater is true if another message becomes due without a new record.
func (l *Log) Unsent(now time.Time) (due []Message, hasLater bool) {
	isWithin := func(ms int64, d time.Duration) bool { return now.Sub(time.UnixMilli(ms)).Abs() < d } // the clock may have been set back
	for _, r := range l.sorted() {
		i := l.incident(r)
		if len(r.Incident.Recipients) == 0 || i.EndedMS != 0 && now.Sub(time.UnixMilli(i.EndedMS)) > maxMessageAge {
			continue
		}
		if isWithin(i.BeganMS, gatherTime) {
			hasLater = true
			continue
		}
		for _, recipient := range r.Incident.Recipients {
			began, ended := newMessage(i, recipient, false), newMessage(i, recipient, true)
			first, hasBegun := l.delivered[began.ID]
			switch _, hasEnded := l.delivered[ended.ID]; {
			case !hasBegun && !l.isDuplicate(r):
				due = append(due, began)
			case !hasBegun || hasEnded || i.EndedMS == 0:
			case isWithin(first.At, minMessageGap):
				hasLater = true
			default:
				due = append(due, ended)
			}
		}
	}
	return due, hasLater
}

// Delivered returns the record of the message's delivery by a node.
func (m Message) Delivered(node string, now time.Time) history.Record {
	return history.Record{ID: m.ID, At: now.UnixMilli(), Kind: history.Incident, Node: node, Text: "message " + m.ID + " was sent to " + m.Recipient,
		Incident: &history.IncidentEntry{ID: m.Incident.ID, Delivered: m.Recipient}}
}
