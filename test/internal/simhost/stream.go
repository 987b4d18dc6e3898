package simhost

import (
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"gpcs/internal/base/machine"
)

// stream is one end of a TCP or local connection. Its writes never block.
type stream struct {
	owner    *Process
	address  net.Addr
	peer     *stream
	incoming []segment
	changed  signal
	deadline time.Time // for reads
	closed   bool
}

// segment is data in flight, or the end of the stream if err is set.
type segment struct {
	data    []byte
	err     error
	arrival time.Time
}

func (s *stream) Read(buf []byte) (int, error) {
	w := s.owner.w
	w.mu.Lock()
	defer w.mu.Unlock()
	for {
		now, next := time.Now(), s.deadline
		switch {
		case s.closed:
			return 0, s.readError(net.ErrClosed)
		case !s.deadline.IsZero() && !now.Before(s.deadline):
			return 0, s.readError(os.ErrDeadlineExceeded)
		case len(s.incoming) == 0 || !w.reachable(s.owner.Host, s.peer.owner.Host):
		case s.incoming[0].arrival.After(now):
			if arrival := s.incoming[0].arrival; next.IsZero() || arrival.Before(next) {
				next = arrival
			}
		case s.incoming[0].err != nil:
			return 0, s.incoming[0].err
		default:
			n := copy(buf, s.incoming[0].data)
			if s.incoming[0].data = s.incoming[0].data[n:]; len(s.incoming[0].data) == 0 {
				s.incoming = s.incoming[1:]
			}
			return n, nil
		}
		w.wait(&s.changed, next)
	}
}

func (s *stream) readError(err error) error {
	return &net.OpError{Op: "read", Net: s.address.Network(), Err: err}
}

func (s *stream) Write(b []byte) (int, error) {
	s.owner.w.mu.Lock()
	defer s.owner.w.mu.Unlock()
	switch {
	case s.closed:
		return 0, &net.OpError{Op: "write", Net: s.address.Network(), Err: net.ErrClosed}
	case s.peer.closed: // after a power loss, the reset arrives when the host is back
		s.deliver(segment{err: s.readError(syscall.ECONNRESET)})
	case len(b) > 0:
		s.peer.deliver(segment{data: slices.Clone(b)})
	}
	return len(b), nil
}

func (s *stream) deliver(next segment) {
	next.arrival = time.Now().Add(latency)
	s.incoming = append(s.incoming, next)
	s.changed.raise()
}

func (s *stream) Close() error {
	s.owner.w.mu.Lock()
	defer s.owner.w.mu.Unlock()
	s.closeLocked()
	return nil
}

func (s *stream) closeLocked() {
	switch {
	case s.closed:
	case s.owner.Host.isRunning():
		s.peer.deliver(segment{err: io.EOF})
	default: // the data that a cut has delayed is lost with the power
		s.peer.incoming = nil
	}
	s.closed = true
	delete(s.owner.open, s)
	s.changed.raise()
}

func (s *stream) LocalAddr() net.Addr              { return s.address }
func (s *stream) RemoteAddr() net.Addr             { return s.peer.address }
func (s *stream) SetDeadline(t time.Time) error    { return s.SetReadDeadline(t) }
func (s *stream) SetWriteDeadline(time.Time) error { return nil }

func (s *stream) SetReadDeadline(t time.Time) error {
	s.owner.w.mu.Lock()
	defer s.owner.w.mu.Unlock()
	s.deadline = t
	s.changed.raise()
	return nil
}

// SimulatedPeer serves machine.PeerOf. All processes belong to root.
func (s *stream) SimulatedPeer() (machine.Peer, bool) {
	process := func() (machine.Process, bool) { return s.owner.Process(s.peer.owner.info.PID) }
	return machine.Peer{Process: process}, s.address.Network() == "unix"
}
