package history

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"gpcs/test/safety/oracle"
)

// WriteLog turns the lines of the shared file into events. A line is "NODE TENURE SECONDS.MICROSECONDS".
//
// The order of the lines decides whether two writers overlap. A writer that is paused after it has read the clock
// appends a line with an old time, so each line is treated as later than the previous line.
type WriteLog struct {
	at      func(time.Time) time.Duration
	partial []byte // the start of a line whose end has not been written yet
	latest  time.Duration
	tenures []tenure
}

// tenure holds the times of the first and the last write of one promotion.
type tenure struct {
	node, id    string
	first, last time.Duration
}

// NewWriteLog returns an empty WriteLog. The function at converts a wall-clock time to the time of the history.
func NewWriteLog(at func(time.Time) time.Duration) *WriteLog { return &WriteLog{at: at} }

// Write parses the next part of the shared file.
func (l *WriteLog) Write(data []byte) (int, error) {
	l.partial = append(l.partial, data...)
	for {
		line, rest, complete := bytes.Cut(l.partial, []byte("\n"))
		if !complete {
			return len(data), nil
		}
		if err := l.addLine(string(line)); err != nil {
			return 0, err
		}
		l.partial = rest
	}
}

func (l *WriteLog) addLine(line string) error {
	var node, id string
	var seconds, micros int64
	if _, err := fmt.Sscanf(line, "%s %s %d.%d", &node, &id, &seconds, &micros); err != nil {
		return fmt.Errorf("parse line %q of the shared file: %w", line, err)
	}
	l.latest = max(l.latest+1, l.at(time.Unix(seconds, micros*1000)))
	for i, t := range slices.Backward(l.tenures) {
		if t.node == node && t.id == id {
			l.tenures[i].last = l.latest
			return nil
		}
	}
	l.tenures = append(l.tenures, tenure{node, id, l.latest, l.latest})
	return nil
}

// Events returns an Active and an Inactive event for each promotion during which the instance has written to the shared file.
func (l *WriteLog) Events() (events []oracle.Event) {
	for _, t := range l.tenures {
		events = append(events, oracle.Event{At: t.first, Kind: oracle.Active, Node: t.node, Resource: Writer},
			oracle.Event{At: t.last, Kind: oracle.Inactive, Node: t.node, Resource: Writer})
	}
	return events
}

// WritersSince returns the nodes that have written at or after the given time.
func (l *WriteLog) WritersSince(since time.Duration) []string {
	var nodes []string
	for _, t := range l.tenures {
		if t.last >= since && !slices.Contains(nodes, t.node) {
			nodes = append(nodes, t.node)
		}
	}
	return nodes
}
