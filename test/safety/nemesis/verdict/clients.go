package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/engine/alert/send"
	"gpcs/test/internal/dbclient"
)

const (
	attemptInterval = 200 * time.Millisecond
	attemptTimeout  = 3 * time.Second
	// dialTimeout is short, so that TCP's retransmission delay does not lengthen an outage.
	dialTimeout = 300 * time.Millisecond
)

// dial connects from the clients' network.
func (c *cluster) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return c.Client.Dial(ctx, network, address)
}

// getPage requests the site's front page on a new connection.
func (c *cluster) getPage(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+webIP+"/", nil)
	if err != nil {
		return err
	}
	request.Host = siteName
	response, err := (&http.Transport{DialContext: c.dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", response.StatusCode)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// commit logs in to the database, and commits a row.
func (c *cluster) commit(ctx context.Context) error {
	session, err := dbclient.PostgreSQL(dbIP)(ctx, c.dial)
	if err != nil {
		return err
	}
	defer session.Close()
	return session.Write(ctx, 1)
}

// client uses a service again and again.
type client struct {
	mu sync.Mutex
	timeline
}

func startClient(ctx context.Context, name string, use func(context.Context) error) *client {
	c := &client{timeline: timeline{lastSuccess: time.Now()}}
	go func() {
		for ticks := time.Tick(attemptInterval); ctx.Err() == nil; <-ticks {
			began := time.Now()
			attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
			err := use(attempt)
			cancel()
			c.mu.Lock()
			c.lastAttempt = began
			if hasChanged := c.record(time.Now(), err == nil); hasChanged && ctx.Err() == nil {
				logf("  client of %s: error %.150v", name, err)
			}
			c.mu.Unlock()
		}
	}()
	return c
}

func (c *client) snapshot() timeline {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.timeline
	t.outages = slices.Clone(t.outages)
	return t
}

// inbox is the recipient of the cluster's webhook.
type inbox struct {
	isVerbose bool

	mu       sync.Mutex
	messages []send.Message
}

func startInbox(ctx context.Context, c *cluster) (*inbox, error) {
	listener, err := c.Client.Listen("tcp", webhookAddress)
	if err != nil {
		return nil, err
	}
	b := &inbox{isVerbose: c.isVerbose}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	go func() { _ = http.Serve(listener, b) }() // returns once the listener is closed
	return b, nil
}

func (b *inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var m send.Message
	if err := json.NewDecoder(r.Body).Decode(&m); err != nil || m.Incident == nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	text := m.Title
	if b.isVerbose {
		text = m.Text
	}
	logf("  message %s from %s: %s", m.ID, m.Node, text)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.messages = append(b.messages, m)
}

// lastState returns the state of a service in the last message that names it. Without a message, a recipient assumes that it is up.
func (b *inbox) lastState(service string) api.ServiceState {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range slices.Backward(b.messages) {
		if at := slices.IndexFunc(m.Incident.Services, func(s api.IncidentService) bool { return s.Name == service }); at >= 0 {
			return m.Incident.Services[at].State
		}
	}
	return api.ServiceUp
}

// titlesSince returns the titles of the messages about the incidents that began after a time.
func (b *inbox) titlesSince(t time.Time) (titles []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.messages {
		if m.Incident.BeganMS >= t.UnixMilli() {
			titles = append(titles, m.Title)
		}
	}
	return titles
}
