// Package dbclient writes to PostgreSQL, MariaDB and Redis as an application would, and records which writes were
// acknowledged. Tests and benchmarks use it to find lost writes and to measure outages.
package dbclient

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// Interval is the time between the starts of two writes, unless a write takes longer.
	Interval = 50 * time.Millisecond
	// writeTimeout is how long a write, including its login, may take before it counts as failed.
	writeTimeout = 2 * time.Second
	// dialTimeout is short, so that TCP's retransmission delay of one second does not lengthen a measured outage.
	dialTimeout = 100 * time.Millisecond
)

// Dial opens a network connection.
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// Session is a connection to a database server.
type Session interface {
	// Write stores a number. It returns nil only if the server has acknowledged the write.
	Write(ctx context.Context, number int) error
	Close() error
}

// Connect logs in to a database server.
type Connect func(ctx context.Context, dial Dial) (Session, error)

// Write is an acknowledged write.
type Write struct {
	Number int
	At     time.Time // when the acknowledgement arrived
}

// Writer stores consecutive numbers, one at a time. It keeps its session until a write fails, and never repeats a number.
type Writer struct {
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	writes  []Write
	lastErr error
}

// Start starts a writer, which runs until Stop is called.
func Start(dial Dial, connect Connect) *Writer {
	ctx, cancel := context.WithCancel(context.Background())
	w := &Writer{cancel: cancel}
	quickDial := func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		return dial(ctx, network, address)
	}
	w.running.Go(func() { w.run(ctx, quickDial, connect) })
	return w
}

func (w *Writer) run(ctx context.Context, dial Dial, connect Connect) {
	var session Session
	disconnect := func() {
		if session != nil {
			_ = session.Close() // the server may be gone
			session = nil
		}
	}
	defer disconnect()
	write := func(number int) (err error) {
		ctx, cancel := context.WithTimeout(ctx, writeTimeout)
		defer cancel()
		if session == nil {
			if session, err = connect(ctx, dial); err != nil {
				return err
			}
		}
		return session.Write(ctx, number)
	}
	ticks := time.Tick(Interval)
	for number := 1; ctx.Err() == nil; number++ {
		err := write(number)
		w.record(number, err)
		if err != nil {
			disconnect()
		}
		<-ticks
	}
}

func (w *Writer) record(number int, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.lastErr = err; err == nil {
		w.writes = append(w.writes, Write{number, time.Now()})
	}
}

// Stop ends the writing and closes the session.
func (w *Writer) Stop() {
	w.cancel()
	w.running.Wait()
}

// Acknowledged returns the acknowledged writes so far, in order.
func (w *Writer) Acknowledged() []Write {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.writes)
}

// LastError returns the result of the latest write.
func (w *Writer) LastError() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lastErr
}
