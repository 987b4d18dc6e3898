package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"gpcs/test/testutil/wait"
)

// This file measures an outage as an application with a connection pool sees it.

const (
	poolSize = 4
	// connectTimeout limits a connection and its login. It is the only timeout of a client.
	connectTimeout = time.Second
	// steadyTime is how long a client must get replies to count as working.
	steadyTime = 2 * time.Second
	// hangTime is the time after the first client works again at which any other counts as hanging. It covers a TCP
	// retransmission that has just missed the takeover.
	hangTime = 30 * time.Second
)

// client sends one request at a time, and keeps its connection until that fails.
type client interface {
	// request returns a name of the server that has replied.
	request(ctx context.Context) (server string, err error)
	// duration returns the time that the server needs for a request. That time is not part of an outage.
	duration() time.Duration
	close()
}

type reply struct {
	at     time.Time
	server string
}

// trace holds the replies of one client, in order.
type trace struct {
	replies  []reply
	duration time.Duration // see client
}

// pool runs clients until stop is called.
type pool struct {
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	traces  []trace
	lastErr error
}

// startPool starts poolSize clients. Each begins a request at every interval, unless its last one is still open.
func startPool(interval time.Duration, newClient func(index int) client) *pool {
	ctx, cancel := context.WithCancel(context.Background())
	p := &pool{cancel: cancel, traces: make([]trace, poolSize)}
	for index := range poolSize {
		c := newClient(index)
		p.traces[index].duration = c.duration()
		p.running.Go(func() {
			defer c.close()
			time.Sleep(interval * time.Duration(index) / poolSize)
			for ticks := time.Tick(interval); ctx.Err() == nil; <-ticks {
				server, err := c.request(ctx)
				p.record(index, server, err)
			}
		})
	}
	return p
}

func (p *pool) record(index int, server string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lastErr = err; err == nil {
		p.traces[index].replies = append(p.traces[index].replies, reply{time.Now(), server})
	}
}

func (p *pool) stop() {
	p.cancel()
	p.running.Wait()
}

// snapshot returns the traces so far, and the result of the latest request.
func (p *pool) snapshot() ([]trace, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.traces), p.lastErr
}

// awaitSteady waits until all clients work, and returns their server.
func (p *pool) awaitSteady() (server string, err error) {
	err = wait.Poll(timeout, 100*time.Millisecond, func() error {
		traces, lastErr := p.snapshot()
		for _, t := range traces {
			if !t.worksSince(time.Time{}, "") {
				return errors.Join(errors.New("a client does not work before the fault"), lastErr)
			}
			server = t.replies[len(t.replies)-1].server
		}
		return nil
	})
	return server, err
}

// outage is the effect of a fault on a pool.
type outage struct {
	begin time.Time // just before the fault
	// end is the time at which the last client that does not hang had worked again for steadyTime.
	end time.Time
	// working holds the traces of the clients that do not hang.
	working []trace
}

// measure calls fault, and waits until each client works again or hangs. old is the server that the clients must have
// left by then, or "" if it stays. The clients must be steady before.
func (p *pool) measure(old string, fault func() error) (outage, error) {
	o := outage{begin: time.Now()}
	if err := fault(); err != nil {
		return o, err
	}
	injected := time.Now()
	var firstBack time.Time
	err := wait.Poll(timeout+hangTime, 100*time.Millisecond, func() error {
		traces, lastErr := p.snapshot()
		working := slices.DeleteFunc(traces, func(t trace) bool { return !t.worksSince(injected, old) })
		if len(working) > len(o.working) {
			o.end = time.Now()
		}
		if o.working = working; firstBack.IsZero() {
			firstBack = o.end
		}
		if len(working) == poolSize || len(working) > 0 && time.Since(firstBack) > hangTime {
			return nil
		}
		return errors.Join(errors.New("no client works again"), lastErr)
	})
	if err != nil {
		return o, err
	}
	return o, o.checkExclusive(old)
}

// worksSince reports whether servers other than old have replied for steadyTime after a time, without a long pause.
func (t trace) worksSince(since time.Time, old string) bool {
	if len(t.replies) == 0 {
		return false
	}
	last := t.replies[len(t.replies)-1].at
	for i, r := range slices.Backward(t.replies) {
		hasPaused := i+1 < len(t.replies) && t.replies[i+1].at.Sub(r.at) > steadyTime/2
		if r.at.Before(since) || r.server == old || hasPaused {
			return false
		}
		if last.Sub(r.at) >= steadyTime {
			return true
		}
	}
	return false
}

// checkExclusive returns an error if the server old has replied after another one.
func (o outage) checkExclusive(old string) error {
	var lastOld time.Time
	firstOther := o.end
	for _, t := range o.working {
		for _, r := range t.replies {
			if r.server == old && r.at.After(lastOld) {
				lastOld = r.at
			} else if r.server != old && r.at.Before(firstOther) {
				firstOther = r.at
			}
		}
	}
	if firstOther.Before(lastOld) {
		return fmt.Errorf("%s still replied after another server had taken over", old)
	}
	return nil
}

// hasHung reports whether a client has not worked again.
func (o outage) hasHung() bool { return len(o.working) < poolSize }

// duration returns the longest time for which a client that does not hang got no reply.
func (o outage) duration() time.Duration { return longestGap(o.working, o.begin, o.end) }

// untilMoved returns the time from the fault until each client that does not hang had a reply from another server than old.
func (o outage) untilMoved(old string) (longest time.Duration) {
	for _, t := range o.working {
		first := slices.IndexFunc(t.replies, func(r reply) bool { return r.server != old })
		longest = max(longest, t.replies[first].at.Sub(o.begin))
	}
	return longest
}

// longestGap returns the longest time between two replies to one client, of which the second came in a period.
func longestGap(traces []trace, from, to time.Time) (longest time.Duration) {
	for _, t := range traces {
		for i := 1; i < len(t.replies); i++ {
			if at := t.replies[i].at; at.After(from) && !at.After(to) {
				longest = max(longest, at.Sub(t.replies[i-1].at)-t.duration)
			}
		}
	}
	return longest
}
