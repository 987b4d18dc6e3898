package failover

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/sandbox"
)

const (
	// RequestInterval is the time between two requests of a watched site.
	RequestInterval = 10 * time.Millisecond
	// requestTimeout is how long a request may take before it counts as lost.
	requestTimeout = 250 * time.Millisecond
	// LongRequestTimeout tolerates a busy machine. A request whose SYN is dropped still counts as lost.
	LongRequestTimeout = 900 * time.Millisecond
)

// Request is the result of one HTTP GET on a new connection.
type Request struct {
	At, End time.Time
	Body    string // first line; the sandbox's pages name the node
	Err     error  // nil for a response with status 200
}

// Site polls a web site as a client would.
type Site struct {
	network *sandbox.Network
	address string
	timeout time.Duration

	cancel context.CancelFunc
	wg     sync.WaitGroup
	mu     sync.Mutex
	done   []Request
}

// WatchSite polls http://ADDRESS/ from a network until Stop is called.
func WatchSite(network *sandbox.Network, address string) *Site {
	return WatchSiteWithTimeout(network, address, requestTimeout)
}

// WatchSiteWithTimeout is like WatchSite, with another timeout for each request.
func WatchSiteWithTimeout(network *sandbox.Network, address string, timeout time.Duration) *Site {
	ctx, cancel := context.WithCancel(context.Background())
	s := &Site{network: network, address: address, timeout: timeout, cancel: cancel}
	s.wg.Go(func() {
		ticker := time.NewTicker(RequestInterval)
		defer ticker.Stop()
		for {
			s.wg.Go(s.request)
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
		}
	})
	return s
}

func (s *Site) request() {
	r := timedGet(s.network, s.address, s.timeout)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.done = append(s.done, r)
}

// Requests returns the requests that have finished so far, sorted by start time.
func (s *Site) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	requests := slices.Clone(s.done)
	slices.SortFunc(requests, func(a, b Request) int { return a.At.Compare(b.At) })
	return requests
}

// Stop ends the polling and returns all requests.
func (s *Site) Stop() []Request {
	s.cancel()
	s.wg.Wait()
	return s.Requests()
}

// Get requests the front page of a web server once.
func Get(network *sandbox.Network, address string) Request {
	return timedGet(network, address, requestTimeout)
}

func timedGet(network *sandbox.Network, address string, timeout time.Duration) Request {
	r := Request{At: time.Now()}
	r.Body, r.Err = get(network, address, timeout)
	r.End = time.Now()
	return r
}

func get(network *sandbox.Network, address string, timeout time.Duration) (string, error) {
	ctx, cancel := withRunningTimeout(timeout, time.Sleep)
	defer cancel()
	conn, err := network.Dial(ctx, "tcp", address+":80")
	if err != nil {
		return "", err
	}
	defer conn.Close()
	context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) }) // fails once the connection is closed
	if err := checkFirstAttempt(conn.(*net.TCPConn)); err != nil {
		return "", err
	}
	if _, err := fmt.Fprintf(conn, "GET / HTTP/1.0\r\nHost: %s\r\n\r\n", address); err != nil {
		return "", err
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %d", resp.StatusCode)
	}
	body, err := io.ReadAll(resp.Body)
	line, _, _ := strings.Cut(string(body), "\n")
	return line, err
}

// Outage describes one failure as the clients of a site saw it.
type Outage struct {
	Last      Request // the last successful request before the outage
	First     Request // the first successful request after the last lost one
	Lost      int
	Recovered bool // the site has recovered
}

// Gap returns the time during which no request succeeded.
func (o Outage) Gap() time.Duration { return o.First.End.Sub(o.Last.End) }

// FindOutage finds the outage in requests, which must be sorted by start time. If no request was lost, only Recovered
// is set.
func FindOutage(requests []Request) Outage {
	lost := func(r Request) bool { return r.Err != nil }
	first := slices.IndexFunc(requests, lost)
	if first < 0 {
		return Outage{Recovered: true}
	}
	var o Outage
	if first > 0 {
		o.Last = requests[first-1]
	}
	for i, r := range requests {
		if lost(r) {
			o.Lost++
			o.Recovered = i+1 < len(requests)
			if o.Recovered {
				o.First = requests[i+1]
			}
		}
	}
	return o
}
