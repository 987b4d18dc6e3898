package link

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"gpcs/internal/cluster/membership"
)

const (
	writeTimeout = 10 * time.Second
	// queueLength is the number of frames that may wait for a stream's writer.
	queueLength = 4096
	// batchSize is the size at which the writer stops adding frames to one write.
	batchSize = 16 << 10
)

// stream is the single ordered connection with a peer.
type stream struct {
	peer membership.Peer
	conn net.Conn
	link int // link that this node dialled on; -1 if the peer dialled; see also noLink
	done chan struct{}
	once sync.Once

	mu     sync.Mutex    // guards queue
	queue  [][]byte      // frames that the writer has not taken yet
	limit  int           // maximum length of queue
	queued chan struct{} // wakes the writer

	transport transport
	wrote     chan struct{} // wakes watchProgress
	// stalled is set by watchProgress while this node's data is not being acknowledged. peerStalled is set by the
	// peer's stall notice and never cleared.
	stalled, peerStalled atomic.Bool
}

// close ends the stream. It returns false if this end had already done so. Closing a connection can block, so close
// only interrupts the reader, which then closes the connection.
func (s *stream) close() bool {
	first := false
	s.once.Do(func() {
		first = true
		close(s.done)
		_ = s.conn.SetReadDeadline(time.Unix(1, 0))
	})
	return first
}

func (s *stream) isClosed() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}

// put queues a frame without blocking. If the queue is full, it closes the stream.
func (s *stream) put(frame []byte) {
	s.mu.Lock()
	full := len(s.queue) >= s.limit
	if !full {
		s.queue = append(s.queue, frame)
	}
	s.mu.Unlock()
	if full {
		s.close()
	}
	poke(s.queued)
}

// pending returns the number of frames that wait for the writer.
func (s *stream) pending() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.queue)
}

// nextBatch removes frames from the queue and returns them encoded. It returns nil if the queue is empty. A stream keeps
// no buffers while it is idle, because a node in a large cluster has many streams.
func (s *stream) nextBatch() (batch []byte) {
	s.mu.Lock()
	n := 0
	for size := 0; n < len(s.queue) && size < batchSize; n++ {
		size += len(s.queue[n])
	}
	frames := s.queue[:n]
	if s.queue = s.queue[n:]; len(s.queue) == 0 {
		s.queue = nil
	}
	s.mu.Unlock()
	for _, frame := range frames {
		batch = appendFrame(batch, frame)
	}
	clear(frames)
	return batch
}

// write sends the queued frames until the stream is closed.
func (s *stream) write() {
	for {
		select {
		case <-s.done:
			return
		case <-s.queued:
		}
		for batch := s.nextBatch(); batch != nil && !s.isClosed(); batch = s.nextBatch() {
			_ = s.conn.SetWriteDeadline(time.Now().Add(writeTimeout))
			poke(s.wrote) // wake watchProgress before the write too, because the write may block
			if _, err := s.conn.Write(batch); err != nil {
				s.abandon(err)
				return
			}
			poke(s.wrote)
		}
	}
}

// abandon ends a stream after a write error. If the peer has closed the connection, it leaves the close to the reader,
// which reports it to the detector as a possible exit of the peer's daemon.
func (s *stream) abandon(err error) {
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
		_ = s.conn.SetReadDeadline(time.Now().Add(time.Second))
		return
	}
	s.close()
}
