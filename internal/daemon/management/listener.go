package management

import (
	"net"
	"sync"
	"time"
)

// listenRetryInterval is the delay between attempts to open a listener.
const listenRetryInterval = time.Second

// RetryListener is a listener whose Accept waits until the address can be bound.
type RetryListener struct {
	listen func() (net.Listener, error)
	report func(error) // gets the result of each attempt
	closed chan struct{}

	mu    sync.Mutex
	inner net.Listener // nil until an attempt has succeeded
}

// NewRetryListener tries once to open the listener. It returns a usable RetryListener even if it also returns an error.
func NewRetryListener(listen func() (net.Listener, error), report func(error)) (*RetryListener, error) {
	l := &RetryListener{listen: listen, report: report, closed: make(chan struct{})}
	_, err := l.Open()
	return l, err
}

// Open returns the underlying listener. If the listener is not open yet, Open tries again to open it.
func (l *RetryListener) Open() (net.Listener, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isClosed() {
		return nil, net.ErrClosed
	}
	var err error
	if l.inner == nil {
		l.inner, err = l.listen()
		l.report(err)
	}
	return l.inner, err
}

func (l *RetryListener) isClosed() bool {
	select {
	case <-l.closed:
		return true
	default:
		return false
	}
}

// Accept waits for the next connection.
func (l *RetryListener) Accept() (net.Conn, error) {
	for {
		if inner, err := l.Open(); err == nil {
			return inner.Accept()
		}
		select {
		case <-l.closed:
			return nil, net.ErrClosed
		case <-time.After(listenRetryInterval):
		}
	}
}

// Close closes the listener and stops further attempts.
func (l *RetryListener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isClosed() {
		return net.ErrClosed
	}
	close(l.closed)
	if l.inner == nil {
		return nil
	}
	return l.inner.Close()
}

// Addr returns the listener's address, or an empty address before an attempt has succeeded.
func (l *RetryListener) Addr() net.Addr {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inner == nil {
		return &net.TCPAddr{}
	}
	return l.inner.Addr()
}
