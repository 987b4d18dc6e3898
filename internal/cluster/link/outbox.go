package link

import (
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/cluster/membership"
)

// The first byte of a frame on a peer stream is its kind.
const (
	frameMessage = 1
	frameApp     = 2 // sequence u64, length of kind u8, kind, payload
	frameSeen    = 3 // sequence u64 of the last App message that was received
)

// maxUnconfirmed limits the App messages that a peer has not confirmed. It is far above the number of actions that a
// transition has in flight.
const maxUnconfirmed = 16 * queueLength

// A confirmation only frees the sender's memory, because the greeting of a new stream also confirms messages. A node
// therefore confirms only every confirmEvery messages, and each message of at least confirmBytes.
const (
	confirmEvery = 32
	confirmBytes = 8 << 10
)

// outbox holds the App messages for one incarnation of a peer until the peer confirms them. A broken stream therefore
// neither loses nor duplicates messages. It has its own lock, so that messages do not delay the heartbeat thread.
type outbox struct {
	// stream is a copy of peer.stream. Only attachLocked sets it to a stream, and the reader of that stream clears it.
	stream atomic.Pointer[stream]

	mu sync.Mutex // guards the following fields; must be locked before Mesh.mu
	// inc is the peer's incarnation. setIncarnationLocked resets the following fields when it changes.
	inc uint64
	// lastSent is the sequence number of the last message that was queued.
	lastSent uint64
	// waiting holds the unconfirmed frames, which have consecutive sequence numbers that end at lastSent. Each new stream
	// retransmits them.
	waiting [][]byte
	// seen is the sequence number of the last message from the peer. Messages up to that number are duplicates.
	seen uint64
}

func (o *outbox) setIncarnationLocked(inc uint64) {
	if o.inc != inc {
		o.inc, o.lastSent, o.waiting, o.seen = inc, 0, nil, 0
	}
}

// attachLocked makes s the current stream, and queues the messages after the sequence number confirmed on it. The
// writer of s must not be running yet.
func (o *outbox) attachLocked(s *stream, confirmed uint64) {
	o.setIncarnationLocked(s.peer.Incarnation)
	o.confirmLocked(confirmed)
	// The queue must have space for all unconfirmed messages. An overflow here would close this stream and every later
	// one.
	s.limit = queueLength + len(o.waiting)
	for _, frame := range o.waiting {
		s.put(frame)
	}
	o.stream.Store(s)
}

func (o *outbox) confirmLocked(seq uint64) {
	if first := o.lastSent - uint64(len(o.waiting)) + 1; seq >= first && seq <= o.lastSent {
		o.waiting = o.waiting[seq-first+1:]
	}
}

// confirm discards the messages up to seq, if s is the current stream.
func (o *outbox) confirm(s *stream, seq uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.stream.Load() == s {
		o.confirmLocked(seq)
	}
}

// accept reports whether a message that arrived on s is new, and records it as seen.
func (o *outbox) accept(s *stream, seq uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.stream.Load() != s || seq <= o.seen {
		return false
	}
	o.seen = seq
	return true
}

// lastSeen returns the sequence number of the last message from the peer.
func (o *outbox) lastSeen() uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.seen
}

// drop discards the unconfirmed messages, so that they cannot be delivered late.
func (o *outbox) drop() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.waiting = nil
}

func (m *Mesh) handleFrame(p *peer, s *stream, frame []byte) {
	body := frame[1:]
	switch frame[0] {
	case frameMessage:
		m.opt.Deliver(Frame{s.peer, body})
	case frameApp:
		m.handleAppFrame(p, s, body)
	case frameSeen:
		if len(body) == 8 {
			p.app.confirm(s, binary.BigEndian.Uint64(body))
		}
	}
}

func (m *Mesh) handleAppFrame(p *peer, s *stream, body []byte) {
	if len(body) < 9 || len(body) < 9+int(body[8]) {
		return
	}
	seq := binary.BigEndian.Uint64(body)
	if p.app.accept(s, seq) {
		m.opt.Deliver(App{s.peer, string(body[9 : 9+int(body[8])]), body[9+int(body[8]):]})
	}
	if seq%confirmEvery == 0 || len(body) >= confirmBytes {
		s.put(binary.BigEndian.AppendUint64([]byte{frameSeen}, seq))
	}
}

// Send queues a message on the stream with a peer's incarnation. The message is lost if the stream is missing or
// breaks, so the caller must retransmit if necessary.
func (m *Mesh) Send(to membership.Peer, payload []byte) {
	if p := m.published.Load().peers[to.ID]; p != nil {
		if s := p.app.stream.Load(); s != nil && s.peer == to {
			s.put(append([]byte{frameMessage}, payload...))
		}
	}
}

// SendApp queues a message for a reachable peer. The message is delivered exactly once and in order, unless Forget is
// called or the peer restarts. SendApp returns an error if the peer is currently unreachable or has too many
// unconfirmed messages.
func (m *Mesh) SendApp(to uint32, kind string, payload []byte) error {
	if len(kind) > 255 {
		return fmt.Errorf("message kind is too long (%d bytes)", len(kind))
	}
	p := m.published.Load().peers[to]
	if p == nil {
		return fmt.Errorf("node %d is not in corosync.conf", to)
	}
	o := &p.app
	o.mu.Lock()
	defer o.mu.Unlock()
	m.mu.Lock()
	incarnation, up := m.detector.IsUp(to)
	m.mu.Unlock()
	if !up || incarnation != o.inc {
		return fmt.Errorf("node %s cannot be reached", p.Name)
	}
	if len(o.waiting) >= maxUnconfirmed {
		return fmt.Errorf("node %s has not acknowledged the last %d messages", p.Name, maxUnconfirmed)
	}
	o.lastSent++
	frame := binary.BigEndian.AppendUint64([]byte{frameApp}, o.lastSent)
	frame = append(append(append(frame, byte(len(kind))), kind...), payload...)
	o.waiting = append(o.waiting, frame)
	if s := o.stream.Load(); s != nil {
		s.put(frame)
	}
	return nil
}

// Forget discards the messages that a peer has not confirmed. Call it when a view without the peer is installed, not
// when the peer goes down. A peer that only this node considers down can return without a view change, and the loss of
// messages would then go unnoticed.
func (m *Mesh) Forget(id uint32) {
	if p := m.published.Load().peers[id]; p != nil {
		p.app.drop()
	}
}

// Flush waits until all queued frames are written, for a maximum of d.
func (m *Mesh) Flush(d time.Duration) {
	for deadline := time.Now().Add(d); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		left := 0
		for _, p := range m.published.Load().peers {
			if s := p.app.stream.Load(); s != nil {
				left += s.pending()
			}
		}
		if left == 0 {
			time.Sleep(5 * time.Millisecond) // give the writer goroutines time for their last flush
			return
		}
	}
}
