package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"slices"
	"sync"
	"time"

	"gpcs/internal/history"
)

// minRecent is the minimum number of events kept in memory for readers that reconnect. maxWaiting is the maximum number
// of events that may be queued for a slow reader.
const (
	minRecent  = 1000
	maxWaiting = 1000
)

// Notification is one item that a Reader receives. Exactly one of its fields is set.
type Notification struct {
	Record  *history.Record
	Gap     *history.Gap // events are missing at this point
	Version string       // the new CIB version
}

// ErrSlow is returned by a Reader that was disconnected because it did not keep up.
var ErrSlow = errors.New("too many unread events: the reader is too slow")

// ErrEnded is returned once cluster services have stopped.
var ErrEnded = errors.New("cluster services on this node were stopped")

// stream distributes new records to readers. It never waits for a reader.
type stream struct {
	mu      sync.Mutex
	recent  []history.Record // the latest records, in order of arrival
	readers map[*Reader]bool
	ended   bool
}

// Reader receives new records as they are added. It is not safe for concurrent use.
type Reader struct {
	stream *stream
	ready  chan struct{}
	// stream.mu guards the following fields. Next clears all of them except err.
	missed  []Notification // events from before the reader was created
	list    []Notification // events that have not been read yet
	version string
	err     error
}

func (s *stream) publish(list []history.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recent = append(s.recent, list...)
	if len(s.recent) > 2*minRecent { // trim only occasionally, because trimming copies the records
		s.recent = slices.Clone(s.recent[len(s.recent)-minRecent:])
	}
	for r := range s.readers {
		if len(r.list)+len(list) > maxWaiting {
			r.end(ErrSlow)
			continue
		}
		for i := range list {
			r.list = append(r.list, Notification{Record: &list[i]})
		}
		r.wake()
	}
}

// PublishVersion notifies readers of a new CIB version. A reader that is behind receives only the latest version.
func (b *Writer) PublishVersion(text string) {
	s := &b.stream
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.readers {
		r.version = text
		r.wake()
	}
}

func (s *stream) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	for r := range s.readers {
		r.end(ErrEnded)
	}
}

func (r *Reader) wake() {
	select {
	case r.ready <- struct{}{}:
	default: // a wakeup is already pending
	}
}

// end disconnects the reader, so that Next returns err. The caller must hold r.stream.mu.
func (r *Reader) end(err error) {
	r.err, r.list = err, nil
	delete(r.stream.readers, r)
	r.wake()
}

// Follow returns a reader for the events after the event with the ID since, or for new events only if since is empty.
// The reader may receive a record more than once, for example after information was added to it.
func (b *Writer) Follow(since string) (*Reader, error) {
	s := &b.stream
	r := &Reader{stream: s, ready: make(chan struct{}, 1)}
	s.mu.Lock()
	if s.ended {
		s.mu.Unlock()
		return nil, ErrEnded
	}
	if s.readers == nil {
		s.readers = map[*Reader]bool{}
	}
	s.readers[r] = true
	recent := slices.Clone(s.recent)
	s.mu.Unlock()
	if since == "" {
		return r, nil
	}
	missed, found := recordsAfter(since, recent)
	if !found {
		missed = b.readMissed(since, recent)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.missed = missed; len(missed) > 0 {
		r.wake()
	}
	return r, nil
}

// recordsAfter returns the records that follow the record with the given ID in list, which is in order of arrival. It
// also returns records that arrived earlier but have a later time, because another member may have received them in a
// different order.
func recordsAfter(id string, list []history.Record) (missed []Notification, found bool) {
	at := slices.IndexFunc(list, func(r history.Record) bool { return r.ID == id || history.Short(r.ID) == id })
	if at < 0 {
		return nil, false
	}
	for i := range list {
		if i > at || list[i].At > list[at].At {
			missed = append(missed, Notification{Record: &list[i]})
		}
	}
	return missed, true
}

// maxReplay limits how many bytes of recent records are searched for the last event that a reconnecting reader saw.
const maxReplay = 2 << 20

// readMissed reads the events after the event with the ID since from the disk. recent holds the latest records, which
// may not have been written yet.
func (b *Writer) readMissed(since string, recent []history.Record) []Notification {
	var list []history.Record
	var gaps []history.Gap
	size, foundOn := 0, ""
	for day, text := range b.newestLines() {
		if size += len(text); foundOn != "" && day != foundOn || size > maxReplay && len(list) > 0 {
			break
		}
		records, blockGaps := parse(text)
		list, gaps = append(records, list...), append(blockGaps, gaps...)
		if _, found := recordsAfter(since, records); found {
			foundOn = day
		}
	}
	stored := map[string]bool{}
	for i := range list {
		stored[string(list[i].Line())] = true
	}
	for _, r := range recent {
		if !stored[string(r.Line())] {
			list = append(list, r)
		}
	}
	missed, found := recordsAfter(since, list)
	if !found { // the event is too old or unknown to this node, so the client must reload everything
		now := time.Now().UnixMilli()
		gap := history.Gap{From: now, To: now, Why: "the event " + since + " is not among the recent events of this node"}
		return []Notification{{Gap: &gap}}
	}
	var out []Notification
	for i := range gaps {
		out = append(out, Notification{Gap: &gaps[i]})
	}
	return append(out, missed...)
}

// newestLines returns the day and the text of each block, newest first. It skips blocks that cannot be read.
func (s Archive) newestLines() iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		q := s.Query(time.UnixMilli(0), time.Now().AddDate(100, 0, 0))
		for _, name := range slices.Backward(q.files) {
			blocks := q.blocksOf(name)
			for i := range slices.Backward(blocks) {
				if !yield(name[:len(DayFormat)], q.text(&blocks[i])) {
					return
				}
			}
		}
	}
}

// LastID returns the ID of the record that was written last, or "" if there is none.
func (s Archive) LastID() string {
	for _, text := range s.newestLines() {
		if list, _ := parse(text); len(list) > 0 {
			return list[len(list)-1].ID
		}
	}
	return ""
}

// Next waits for at least one notification and returns all that are pending.
func (r *Reader) Next(ctx context.Context) ([]Notification, error) {
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-r.ready:
		}
		r.stream.mu.Lock()
		list, version, err := append(r.missed, r.list...), r.version, r.err
		r.missed, r.list, r.version = nil, nil, ""
		r.stream.mu.Unlock()
		if err != nil {
			return nil, err
		}
		if version != "" {
			list = append(list, Notification{Version: version})
		}
		if len(list) > 0 {
			return list, nil
		}
	}
}

// Close unsubscribes the reader.
func (r *Reader) Close() {
	r.stream.mu.Lock()
	defer r.stream.mu.Unlock()
	delete(r.stream.readers, r)
}

// Cause describes the root cause of a recent event; see history.History.Cause. If the event has not been added yet,
// Cause waits for it until ctx ends.
func (b *Writer) Cause(ctx context.Context, id string) string {
	r, err := b.Follow("")
	if err != nil {
		return ""
	}
	defer r.Close()
	for {
		b.stream.mu.Lock()
		recent := b.stream.recent
		b.stream.mu.Unlock()
		if slices.ContainsFunc(recent, func(r history.Record) bool { return r.ID == id }) {
			h := history.History{Records: history.Merge(recent)}
			text, _ := h.Cause(id)
			return text
		}
		if _, err := r.Next(ctx); err != nil {
			return ""
		}
	}
}

// JSON returns the event type and the JSON data of the notification for an event stream.
func (n Notification) JSON() (kind string, data []byte) {
	var what any
	switch {
	case n.Record != nil:
		return string(n.Record.Kind), bytes.TrimSpace(n.Record.Line())
	case n.Gap != nil:
		kind, what = "gap", n.Gap
	default:
		kind, what = "status", map[string]string{"version": n.Version}
	}
	data, err := json.Marshal(what)
	if err != nil {
		panic(err) // strings and numbers can always be encoded
	}
	return kind, data
}
